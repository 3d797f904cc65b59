"""The Python readers decode every example of the protocol and the slot format as documented.

Also checks that the code's references to the docs resolve.
"""

from __future__ import annotations

import json
import re
from collections.abc import Iterator
from pathlib import Path

import pytest

from questdb_sf import frames, slots
from questdb_sf.slots import _side_files
from tests.harness.slotfiles import witness_file

REPO = Path(__file__).resolve().parents[2]
PROTOCOL = (REPO / "docs/internals/protocol.md").read_text(encoding="utf-8")
SLOT_FORMAT = (REPO / "docs/internals/slot-format.md").read_text(encoding="utf-8")
LINE = re.compile(r" *(\d+) {2}([0-9a-f]{2}(?: [0-9a-f]{2})*)(?: {2,}\S.*)?")


def listing(page: str, name: str) -> bytes:
    """Returns the bytes of the block marked ``<!-- decode: name -->`` and verifies its offsets."""
    (block,) = re.findall(rf"^<!-- decode: {name} -->\n```text\n(.*?)^```$", page, re.M | re.S)
    data = b""
    for line in block.splitlines():
        match = LINE.fullmatch(line)
        assert match, line
        assert int(match[1]) == len(data), line
        data += bytes.fromhex(match[2])
    return data


def rows(page: str, head: str) -> Iterator[list[str]]:
    """Yields the rows of the table with this header, without backticks."""
    (table,) = re.findall(rf"^{re.escape(head)}\n\|[-|]+\n((?:\|.*\n)+)", page, re.M)
    for line in table.splitlines():
        yield [cell.strip().strip("`") for cell in line.strip("|").split(" | ")]


def test_the_message_decodes_to_its_rows() -> None:
    message = frames.decode(listing(PROTOCOL, "message"))
    assert (message.delta_start, message.delta) == (0, ["Oslo", "Paris"])
    (table,) = message.tables
    assert table.name == "trips"
    assert table.data == [
        {"city": "Oslo", "fare": 12.5, frames.DESIGNATED: 1_767_261_600_000_000},
        {"city": "Paris", "fare": None, frames.DESIGNATED: 1_767_261_660_000_000},
    ]


COLUMNS = list(rows(PROTOCOL, "| type | flags | values | bytes |"))


@pytest.mark.parametrize("column", COLUMNS, ids=lambda column: f"{column[0]} {column[2]}")
def test_a_column_decodes_to_its_values(column: list[str]) -> None:
    kind, flags, values, data = column
    expected = json.loads(values)
    code = next(code for code, name in frames.TYPE_NAMES.items() if name == kind)
    body = b"\x00\x00" if int(flags, 16) & frames.FLAG_DELTA_SYMBOLS else b""
    body += b"\x01t" + bytes([len(expected)]) + b"\x01\x01c" + bytes([code]) + bytes.fromhex(data)
    head = b"QWP1\x01" + bytes.fromhex(flags) + b"\x01\x00" + len(body).to_bytes(4, "little")
    decoded = frames.decode(head + body, ["Oslo", "Paris"]).to_json()
    assert [row["c"] for row in decoded["tables"][0]["data"]] == expected


def test_every_type_is_listed_and_has_an_example() -> None:
    head = "| code | type | a value | bytes | null without a bitmap |"
    listed = {int(row[0], 16): row[1] for row in rows(PROTOCOL, head)}
    assert listed == frames.TYPE_NAMES
    assert {column[0] for column in COLUMNS} == set(frames.TYPE_NAMES.values())


def test_replies_are_those_that_the_engine_is_tested_with() -> None:
    (tested,) = (REPO / "jvm/engine/src/test/java").rglob("ReplyDecoderTest.java")
    examples = [row[0].replace(" ", "") for row in rows(PROTOCOL, "| example | means |")]
    assert len(examples) == 3
    assert all(f'"{example}"' in tested.read_text(encoding="utf-8") for example in examples)


def example_slot(root: Path) -> Path:
    slot = root / "app-0"
    slot.mkdir()
    (slot / ".lock").touch()
    (slot / "sf-0000000000000000.sfa").write_bytes(listing(SLOT_FORMAT, "segment"))
    (slot / slots.WATERMARK).write_bytes(listing(SLOT_FORMAT, "watermark"))
    (slot / slots.WITNESS).write_bytes(listing(SLOT_FORMAT, "witness"))
    return slot


def test_the_slot_is_torn_behind_frame_7(tmp_path: Path) -> None:
    slot = example_slot(tmp_path)
    assert _side_files.witness(slot) == _side_files.Witness(6, 7, 7, 7)
    report = slots.inspect(slot)
    assert report.verdict == slots.TORN
    assert (report.base_fsn, report.published_fsn, report.acked_fsn) == (7, 7, 6)
    assert report.segments[0].valid_end == 109
    assert report.torn_bytes == 51
    assert slots.scan(slot / report.segments[0].file).content[0].payload == listing(
        PROTOCOL, "message"
    )


def test_the_slot_is_refused_where_frame_8_was_forced(tmp_path: Path) -> None:
    slot = example_slot(tmp_path)
    (slot / slots.WITNESS).write_bytes(witness_file((6, 7, 8, 8)))
    report = slots.inspect(slot)
    assert report.verdict == slots.REFUSED
    assert report.reason is not None
    assert report.reason.startswith("frames 8 to 8 are missing at the end")


def test_headings_that_the_code_names_are_on_their_pages() -> None:
    named = set()
    for folder, suffix in (("jvm/*/src", "java"), ("python/src", "py")):
        for path in REPO.glob(f"{folder}/**/*.{suffix}"):
            text = re.sub(r"\n\s*(?:\*|//|#)? *", " ", path.read_text(encoding="utf-8"))
            named |= set(re.findall(r"docs/([\w/-]+\.md)(?:, \"([^\"]+)\")?", text))
    assert named
    for page, heading in sorted(named):
        text = (REPO / "docs" / page).read_text(encoding="utf-8").replace("`", "")
        assert re.search(rf"^#+ {re.escape(heading)}$", text, re.MULTILINE) or not heading, heading

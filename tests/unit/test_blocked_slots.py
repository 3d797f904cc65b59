"""A slot that is not sent is never clean, and the tools read a slot one segment at a time."""

import io
import os
import struct
import sys
import tracemalloc

import google_crc32c
import pytest

from questdb_sf import doctor, frames, slot_commands, slots
from tests.harness.slotfiles import make_slot, message, segment
from tests.unit.slot_tools import answer, findings, run

NOBODY = 65534
TARGET = "format=1\nuser=none\nhosts=h:9000\ntables=0\n"


def qwp(body):
    return struct.pack("<4sBBHI", b"QWP1", 1, 0x08, 1, len(body)) + body


def symbol_row(dictionary, symbol):
    return qwp(dictionary + b"\x01t\x01\x01\x01s\x09\x00" + symbol)


def write_segment(slot, payloads, number=0):
    data = segment(number * len(payloads), 0)[: slots.HEADER_BYTES]
    for payload in payloads:
        covered = struct.pack("<I", len(payload)) + payload
        data += struct.pack("<I", google_crc32c.value(covered)) + covered
    (slot / f"sf-{number:016x}.sfa").write_bytes(data)


def assert_blocked(capsys, slot, cause):
    status, shown = answer(capsys, "slots", "show", slot)
    assert (status, shown["verdict"]) == (1, slots.BLOCKED)
    assert cause in shown["reason"]
    assert run("slots", "list", slot.parent) == 1
    status, verified = answer(capsys, "slots", "verify", slot.parent)
    assert (status, [*verified["blocked"]]) == (1, [slot.name])
    assert run("slots", "extract", slot, "-") == 0


@pytest.mark.parametrize(
    ("payload", "cause"),
    [
        (b"not a message at all", "magic"),
        (qwp(message(1)[frames.HEADER_BYTES : -1]), "8 bytes needed"),
        (symbol_row(b"\x00\x01\x01a", b"\x01"), "symbol id 1"),
        (symbol_row(b"\x00\x01\x01a", b"\x80\x01"), "symbol id 128"),
        (symbol_row(b"\x00\x01\x01a", b"\x80"), "bytes needed"),
    ],
)
def test_a_frame_that_no_server_takes_blocks_until_it_is_acknowledged(
    tmp_path, capsys, payload, cause
):
    payloads = [message(0), payload, symbol_row(b"\x00\x01\x01a", b"\x00")]
    slot = make_slot(tmp_path / "before", acked=0)
    (slot / ".target").write_text(TARGET)
    write_segment(slot, payloads)
    assert_blocked(capsys, slot, cause)
    (finding,) = findings(slot.parent)
    assert (finding.level, cause in finding.what) == (doctor.ACTION, True)
    slot = make_slot(tmp_path / "after", acked=1)
    write_segment(slot, payloads)
    assert slots.inspect(slot).verdict == slots.CLEAN


@pytest.mark.parametrize(
    ("name", "text", "cause"),
    [
        (".failed", "too large", "too large"),
        (".last_error", "TABLE_MISMATCH", "TABLE_MISMATCH"),
        (".last_error", "VALUE_INVALID: more than max_dead_letter_rows=2", "max_dead_letter_rows"),
        (".target", "", "format"),
        (".target", TARGET.replace("format=1", "format=9"), "format"),
        (".target", TARGET.replace("\n", "\r\n"), "line ends"),
        (".target", TARGET.replace("h:9000", ""), "hosts"),
        (".target", TARGET.replace("tables=0", "tables=x"), "tables"),
        (".target", TARGET.replace("tables=0", "tables=1"), "table.0.name"),
    ],
)
def test_a_side_file_blocks_only_pending_frames(tmp_path, capsys, name, text, cause):
    slot = make_slot(tmp_path / "pending", (0, 3))
    (slot / ".target").write_text(TARGET)
    assert slots.inspect(slot).verdict == slots.CLEAN
    (slot / name).write_text(text)
    assert_blocked(capsys, slot, cause)
    slot = make_slot(tmp_path / "sent", (0, 3), acked=2)
    (slot / name).write_text(text)
    assert slots.inspect(slot).verdict == slots.CLEAN


@pytest.mark.parametrize("text", ["", "connection refused", "OUTAGE_BUDGET_EXHAUSTED: 5 minutes"])
def test_an_error_that_passes_blocks_nothing(tmp_path, text):
    slot = make_slot(tmp_path, (0, 3))
    (slot / ".last_error").write_text(text)
    assert slots.inspect(slot).verdict == slots.CLEAN
    assert text in findings(tmp_path)[0].what


def test_a_name_that_no_sender_takes_blocks(tmp_path, capsys):
    quarantined = slot_commands.quarantine(make_slot(tmp_path, (0, 3)))
    assert_blocked(capsys, quarantined, "quarantined")
    assert slots.inspect(quarantined.rename(tmp_path / "app-0 copy")).verdict == slots.BLOCKED


@pytest.mark.parametrize("name", ["", ".lock", ".ack-watermark", "sf-0000000000000000.sfa"])
def test_what_the_owner_cannot_write_blocks(tmp_path, capsys, name):
    slot = make_slot(tmp_path, (0, 3), acked=0)
    for path in (slot, *slot.iterdir()) if os.geteuid() == 0 else ():
        os.chown(path, NOBODY, -1)
    (slot / name).chmod(0o500)
    assert_blocked(capsys, slot, str(slot / name))
    (slot / name).chmod(0o700)
    assert slots.inspect(slot).verdict == slots.CLEAN


@pytest.mark.skipif(os.geteuid() != 0, reason="only root can give a file to another user")
def test_files_of_two_users_block(tmp_path, capsys):
    slot = make_slot(tmp_path, (0, 3))
    for path in (slot, slot / ".lock"):
        os.chown(path, NOBODY, -1)
    assert_blocked(capsys, slot, str(NOBODY))


@pytest.mark.parametrize("damaged", [False, True])
@pytest.mark.parametrize("command", [["dump"], ["extract", "-"], ["repair"]], ids=str)
def test_memory_does_not_grow_with_the_slot(tmp_path, monkeypatch, command, damaged):
    size, count = 100_000, 100
    row = qwp(b"\x00\x00\x01t\x01\x01\x01v\x0f\x00" + struct.pack("<II", 0, size) + b"x" * size)
    slot = make_slot(tmp_path)
    for number in range(count):
        write_segment(slot, [row], number)
    for file in slot.glob("*.sfa") if damaged else ():
        file.write_bytes(b"?" + file.read_bytes()[1:])
    with (tmp_path / "out").open("w") as out:
        monkeypatch.setattr(sys, "stdout", out)
        tracemalloc.start()
        try:
            assert run("slots", command[0], slot, *command[1:]) == int(damaged)
            _, peak = tracemalloc.get_traced_memory()
        finally:
            tracemalloc.stop()
            monkeypatch.undo()
    assert peak < size * count / 3
    assert slot_commands.extract(slot, io.StringIO()) == (count, count)


@pytest.mark.parametrize("encoding", ["utf-8", "utf-8-sig"])
def test_a_frame_is_read_from_a_file_saved_on_windows(monkeypatch, capsys, encoding):
    content = f"{message(7).hex()}\r\n".encode(encoding)
    monkeypatch.setattr(sys, "stdin", io.TextIOWrapper(io.BytesIO(content)))
    status, decoded = answer(capsys, "frame", "decode", "-")
    assert (status, decoded["tables"][0]["data"]) == (0, [{"n": 7}])


def test_a_target_of_megabytes_is_no_obstacle(tmp_path, capsys):
    slot = make_slot(tmp_path, (0, 1), acked=-1)
    (slot / ".target").write_text(f"application={'x' * (2 << 20)}\n{TARGET}")
    status, shown = answer(capsys, "slots", "show", slot)
    assert (status, shown["verdict"]) == (0, slots.CLEAN)

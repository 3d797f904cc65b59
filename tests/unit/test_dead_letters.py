"""Files of dead letters stay readable after a user has corrected them in an editor."""

import json

import pytest

from questdb_sf import dead_letters
from questdb_sf.errors import DataError, ErrorCode

ROWS = [{"city": "Zürich"}, {"city": "Oslo"}]
LINES = [json.dumps({"table": "t", "row": row}, ensure_ascii=False) for row in ROWS]


@pytest.mark.parametrize("encoding", ["utf-8", "utf-8-sig", "utf-16", "utf-16-le", "utf-16-be"])
@pytest.mark.parametrize("between", ["\n", "\r\n", "\r", "\n\ufeff", "\n\n", "\n  \n"])
def test_encodings_and_blank_lines(tmp_path, encoding, between):
    (tmp_path / "rows.jsonl").write_bytes(between.join(LINES).encode(encoding))
    (letter,) = dead_letters.find(tmp_path)
    assert [line["row"] for line in dead_letters.show(letter)] == ROWS


def test_a_file_whose_rows_were_all_deleted(tmp_path):
    (tmp_path / "rows.jsonl").write_text("\n")
    assert [letter.rows for letter in dead_letters.find(tmp_path)] == [0]


@pytest.mark.parametrize(
    ("content", "cause"),
    [
        (f"\n{LINES[0]}".encode("cp1252"), "line 2.*Windows-1252"),
        (LINES[0].encode("utf-32"), "NUL"),
        (LINES[0].encode("utf-16")[:-1], "UTF-16"),
        (json.dumps({"table": "t", "row": {}}, indent=2).encode(), "one line"),
        (b'{"table": 1, "row": {}}', "table"),
        (b'[{"table": "t", "row": {}}]', "row"),
        (b"[" * 100_000, "line 1"),
    ],
    ids=range(7),
)
def test_what_cannot_be_read_is_refused_by_name(tmp_path, content, cause):
    (tmp_path / "rows.jsonl").write_bytes(content)
    with pytest.raises(DataError, match=rf"rows\.jsonl.*{cause}") as refused:
        dead_letters.find(tmp_path)
    assert refused.value.code is ErrorCode.MESSAGE_MALFORMED

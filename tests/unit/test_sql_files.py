"""A file of SQL gives the same statements however an editor saved it, or an error that names the encoding."""

from __future__ import annotations

from pathlib import Path

import pytest

from questdb_sf import cli
from questdb_sf.cli import _sql

SQL = "-- cities\nSELECT 'Zürich';\nSELECT 2;\n"


@pytest.mark.parametrize("encoding", ["utf-8", "utf-8-sig"])
@pytest.mark.parametrize("newline", ["\n", "\r\n", "\r"])
@pytest.mark.parametrize("end", ["", "\x1a"])
def test_utf8_is_read_with_any_line_ending(
    tmp_path: Path, encoding: str, newline: str, end: str
) -> None:
    file = tmp_path / "a.sql"
    file.write_text(SQL + end, encoding, newline=newline)
    assert _sql._request(None, str(file))["sql"] == SQL


@pytest.mark.parametrize(
    ("text", "encoding", "cause"),
    [
        (SQL, "cp1252", "Windows-1252"),
        (SQL, "utf-16", "UTF-16"),
        ("SELECT 1;", "utf-16-le", "UTF-16"),
        ("SELECT 1;", "utf-16-be", "UTF-16"),
    ],
)
def test_another_encoding_is_rejected_before_a_statement_runs(
    tmp_path: Path, capsys: pytest.CaptureFixture[str], text: str, encoding: str, cause: str
) -> None:
    file = tmp_path / "a.sql"
    file.write_text(text, encoding)
    assert cli.main(["sql", "127.0.0.1:1", "-f", str(file)]) == 2
    said = capsys.readouterr().err
    assert all(part in said for part in ("a.sql", cause, "save it as UTF-8")), said

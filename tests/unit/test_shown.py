"""Users' text stays text in exceptions and on the terminal."""

from __future__ import annotations

import json
from pathlib import Path

import pytest

from questdb_sf import cli
from questdb_sf._text import shown
from questdb_sf.errors import error_of

ODD = "a\n\x1b[2J\x85\u2028\u202e\ud800é"
ESCAPED = "a\\n\\u001b[2J\\u0085\\u2028\\u202e\\ud800é"


def test_an_error_is_one_bounded_line_however_often_it_is_wrapped() -> None:
    error = error_of("VALUE_INVALID", ODD + "x" * 100_000 + " the remedy")
    assert error.message.startswith(ESCAPED) and error.message.endswith(" the remedy")
    assert len(error.message) <= 8000
    assert error_of(error.code, str(error)).message == error.message


def test_quoted_text_is_cut_but_places_and_sentences_are_not() -> None:
    long = "x y " * 100
    assert shown.message(f"name '{long}' is bad") == f"name '{long[:98]}...{long[-98:]}' is bad"
    for whole in (f"'hdfs://h/{long}'", f"'a' {long} 'b'", f"the table's {long} executors' disks"):
        assert shown.message(whole) == whole


def test_values_are_cut() -> None:
    assert shown.value("x" * 60) == "x" * 60
    assert shown.value("x" * 61) == "x" * 57 + "..."


@pytest.mark.parametrize("command", ["list", "show"])
def test_dead_letters_cannot_control_the_terminal(
    tmp_path: Path, capsys: pytest.CaptureFixture[str], command: str
) -> None:
    letter = {
        "at": "2024-01-01T00:00:00Z",
        "table": ODD,
        "column": ODD,
        "code": "VALUE_INVALID",
        "reason": ODD,
        "row": {ODD: ODD + "x" * 5000},
    }
    (tmp_path / "rows.jsonl").write_text(json.dumps(letter) + "\n")
    assert cli.main(["dlq", command, str(tmp_path)]) == 0
    out = capsys.readouterr().out.splitlines()
    assert len(out) == 2
    assert all(line.isprintable() and len(line) < 500 for line in out)
    assert ESCAPED in out[-1]

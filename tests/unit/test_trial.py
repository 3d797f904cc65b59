"""What `server` refuses, and the demo's verdict."""

from __future__ import annotations

import json
import os
import re
import socket
import sys
from pathlib import Path

import pytest

from questdb_sf import cli
from questdb_sf._text.output import aligned
from questdb_sf._trial import demo, progress, rows, server

REPO = Path(__file__).resolve().parents[2]


def answer(capsys, *arguments: str) -> tuple[int, dict]:
    status = cli.main([*arguments, "--json"])
    return status, json.loads(capsys.readouterr().out)


def test_what_keeps_the_server_from_starting(capsys, tmp_path: Path, monkeypatch) -> None:
    def code(*arguments: str) -> str:
        status, said = answer(capsys, "server", "--dir", str(tmp_path / "data"), *arguments)
        assert status == 2
        return said["error"]["code"]

    with socket.create_server(("127.0.0.1", 0)) as taken:
        port = str(taken.getsockname()[1])
        assert code("--port", port) == code("--port", "0", "--pg-port", port) == "CONFIG_CONFLICT"
    assert code("--port", "65536") == "USAGE"
    monkeypatch.delenv("JAVA_HOME", raising=False)
    monkeypatch.setenv("PATH", str(tmp_path))
    assert code("--port", "0") == "JAVA_MISSING"
    assert list(tmp_path.iterdir()) == []


def test_the_server_names_the_questdb_that_it_has() -> None:
    (version,) = re.findall(r"questdbVersion=(\S+)", (REPO / "gradle.properties").read_text())
    assert f"QuestDB {version} " in server.DESCRIPTION


def test_the_comparison_finds_each_kind_of_difference() -> None:
    source = rows.readings(5)
    same = [list(row) for row in source.rows]
    assert source.compare(reversed(same)) == rows.Difference(0, 0, 0, 0)
    changed = [*same[1][:2], "elsewhere", *same[1][3:]]
    stranger = [same[2][0], 99, *same[2][2:]]
    assert source.compare([*same[1:], changed, stranger]) == rows.Difference(1, 1, 1, 1)


WITHOUT_KEYS = {"rows_in_questdb": 2, "missing": 0, "differing": 0, "duplicates": 0}


@pytest.mark.parametrize(
    "fault",
    [
        *({name: 1} for name in ("duplicates", "differing", "rows_in_questdb", "rows_received")),
        *({name: 0} for name in ("unacked_at_kill", "reconnects", "frames_replayed")),
        *({"without_keys": WITHOUT_KEYS | {name: 3}} for name in WITHOUT_KEYS),
    ],
    ids=str,
)
def test_the_demo_fails_if_a_promise_is_broken(fault: dict) -> None:
    good = {
        **{"rows_read": 2, "rows_in_questdb": 2, "rows_received": 3, "duplicates": 0},
        **{"differing": 0, "unacked_at_kill": 1, "reconnects": 1, "frames_replayed": 1},
        "without_keys": WITHOUT_KEYS,
    }
    assert demo.promises_held(good, killed=True)
    assert not demo.promises_held(good | fault, killed=True)


def test_columns_line_up_with_wide_and_combining_characters() -> None:
    table = aligned([["city", "n"], ["東京", 10], ["Zu\u0308rich", 5]], numbers=True)
    assert table == ["city     n", "東京    10", "Zu\u0308rich   5"]


def test_a_terminal_shows_a_clock_that_lines_replace(monkeypatch) -> None:
    screen, device = os.openpty()
    with (
        os.fdopen(screen, "rb", buffering=0) as shown,
        os.fdopen(device, "w", encoding="utf-8") as terminal,
    ):
        monkeypatch.setattr(sys, "stderr", terminal)
        with progress.clock():
            seen = b""
            while b"working" not in seen:
                seen += shown.read(100)
            progress.say("next")
            while b"next\r\n" not in seen:
                seen += shown.read(100)
    assert re.search(rb"working, \d+ s\r +\rnext", seen)

"""``doctor`` without a directory, its count of rows, and the recognition of QuestDB's other ports."""

from __future__ import annotations

import json
import os
import struct
from datetime import datetime, timezone
from pathlib import Path
from typing import Any

import pytest

from questdb_sf import _extras, cli, doctor, frames
from questdb_sf.errors import ErrorCode, QuestDBSfError
from questdb_sf.sender import Sender
from tests.harness.ports import free_port
from tests.harness.server import ServerProcess
from tests.harness.servers import new_server
from tests.harness.slotfiles import make_slot, message
from tests.harness.waiting import eventually


@pytest.fixture(autouse=True)
def no_address(monkeypatch: pytest.MonkeyPatch) -> None:
    for name in ("QDB_CLIENT_CONF", "QUESTDB_ADDR"):
        monkeypatch.delenv(name, raising=False)


def about(name: str, capsys: pytest.CaptureFixture[str], *arguments: str) -> tuple[int, list[Any]]:
    status = cli.main([*arguments, "--json"])
    found = json.loads(capsys.readouterr().out)["findings"]
    return status, [one for one in found if one["about"] == name]


def test_says_that_it_checked_no_server(
    capsys: pytest.CaptureFixture[str], monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(doctor, "outages", list)  # other tests may be in an outage
    monkeypatch.setattr(_extras, "findings", list)  # starts a Spark, which test_extras.py covers
    status, (finding,) = about("server", capsys, "doctor")
    assert (status, finding["level"], "--addr" in finding["todo"]) == (0, doctor.WARNING, True)


@pytest.mark.parametrize("way", ["flag", "argument", "QUESTDB_ADDR", "QDB_CLIENT_CONF"])
def test_a_server_that_is_down_needs_action(
    way: str, capsys: pytest.CaptureFixture[str], monkeypatch: pytest.MonkeyPatch
) -> None:
    addr = f"127.0.0.1:{free_port()}"
    arguments = {"flag": ["--addr", addr], "argument": [addr]}.get(way, [])
    if not arguments:
        monkeypatch.setenv(way, addr if way == "QUESTDB_ADDR" else f"ws::addr={addr};")
    status, (finding,) = about(f"server {addr}", capsys, "doctor", *arguments)
    assert (status, finding["level"]) == (1, doctor.ACTION)


def test_a_server_that_is_up_is_ok(server: ServerProcess) -> None:
    assert {one.level for one in doctor.server(server.addr)} == {doctor.OK}


def test_finds_a_sender_that_waits_in_memory() -> None:
    addr = f"127.0.0.1:{free_port()}"

    def found() -> list[doctor.Finding]:
        return [one for one in doctor.outages() if addr in one.what]

    conf = f"ws::addr={addr};initial_connect_retry=async;close_flush_timeout_millis=0;"
    # The note must not wait for the next attempt, which is an hour away.
    conf += "reconnect_initial_backoff_millis=3600000;reconnect_max_backoff_millis=3600000;"
    with Sender(conf) as sender:
        assert sender.state.kind.name == "RECONNECTING"
        for n in range(7):
            sender.row("t", columns={"n": n}, at=datetime.now(timezone.utc))
        sender.flush()
        (finding,) = eventually("the note", found)
        assert (finding.level, finding.about) == (doctor.ACTION, f"PID {os.getpid()}")
        assert finding.what.startswith("7 rows")
        assert "1 attempt: cannot connect" in finding.what
    assert not found()


def test_ignores_the_note_of_a_process_that_has_ended(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setenv("TMPDIR", str(tmp_path))
    for name, pid in (("alive", os.getpid()), ("old", os.getpid()), ("gone", 2**31 - 1), ("x", "")):
        (tmp_path / f"questdb-sf-{name}.outage").write_text(
            f"pid={pid}\nwaiting={name}\nhost=h:1\n"
        )
    os.utime(tmp_path / "questdb-sf-old.outage", (0, 0))
    assert [one.what.split()[0] for one in doctor.outages() if "h:1" in one.what] == ["alive"]


def test_counts_pending_rows(tmp_path: Path) -> None:
    make_slot(tmp_path, (0, 3), (3, 4), acked=1)
    assert doctor.examine(tmp_path).unacked_rows == 5


@pytest.mark.parametrize("tables", [0, 1, 2])
def test_counts_the_rows_of_a_frame(tables: int) -> None:
    body = b"\x00\x01\x01s" + tables * (b"\x01t\x03\x01\x01n\x05\x00" + bytes(24))
    frame = message(0)[:6] + struct.pack("<HI", tables, len(body)) + body
    assert frames.count_rows(frame) == 3 * tables


def test_the_other_ports_of_a_real_questdb(
    tmp_path: Path, capsys: pytest.CaptureFixture[str]
) -> None:
    if os.environ.get("SERVER") != "real" or not os.environ.get("QUESTDB_JAR"):
        pytest.skip("needs SERVER=real and QUESTDB_JAR; PortProbeTest plays both ports")
    ports = {"PostgreSQL": f"127.0.0.1:{free_port()}", "ILP": f"127.0.0.1:{free_port()}"}
    settings = {"QDB_PG_ENABLED": "true", "QDB_PG_NET_BIND_TO": ports["PostgreSQL"]}
    settings |= {"QDB_LINE_TCP_ENABLED": "true", "QDB_LINE_TCP_NET_BIND_TO": ports["ILP"]}
    with new_server(tmp_path / "root", environment=settings) as real:
        for name, addr in ports.items():
            for scheme in ("ws", "wss"):
                with pytest.raises(QuestDBSfError, match=f"{name}.*9000") as raised:
                    Sender(f"{scheme}::addr={addr};initial_connect_retry=on;")
                assert raised.value.code is ErrorCode.CONNECT_FAILED
            status, (finding,) = about(f"server {addr}", capsys, "check", addr)
            assert (status, name in finding["what"]) == (1, True)
        assert real.sql("SELECT table_name FROM tables()") == []

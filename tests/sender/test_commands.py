"""CLI commands that use a server (check, dlq replay), doctor during an outage, and usage errors."""

from __future__ import annotations

import fcntl
import json
import os
import subprocess
import sys
import time
from datetime import datetime, timedelta, timezone
from pathlib import Path
from typing import Any

import pytest

from questdb_sf import cli, dead_letters, slot_commands
from tests.harness.imitation import Imitation
from tests.harness.ports import free_port
from tests.harness.server import ServerProcess
from tests.harness.slotfiles import damage, locked, make_delta_slot, make_slot, message

ROW = {
    "at": "2026-01-01T00:00:00Z",
    "column": "v",
    "code": "VALUE_INVALID",
    "reason": "table 'letters', column 'v': no",
    "query_id": "q",
    "batch": 4,
    "partition": 2,
    "timestamp": "time",
    "table_column": None,
}


def run(*arguments: object) -> int:
    return cli.main([str(a) for a in arguments])


def checked(capsys: pytest.CaptureFixture[str], *arguments: object) -> tuple[int, list[str]]:
    """Returns the exit status of ``check`` and one line per finding."""
    status = run("check", "--json", *arguments)
    report = json.loads(capsys.readouterr().out)
    return status, [f"{f['level']} {f['about']}: {f['what']}" for f in report["findings"]]


@pytest.mark.parametrize(("release", "warns"), [("10.4.7", False), ("10.5.0", True)])
def test_check_says_when_a_server_is_newer_than_any_it_knows(server, capsys, release, warns):
    with Imitation(server, release, lambda statement, run: run(statement)) as relay:
        status, said = checked(capsys, relay.addr)
    assert (status, any("newer than any" in line for line in said)) == (0, warns)


def test_check_looks_at_server_table_and_columns(
    server: ServerProcess, tmp_path: Path, capsys: pytest.CaptureFixture[str]
) -> None:
    server.sql(
        "CREATE TABLE checked (ts TIMESTAMP, city SYMBOL, fare DOUBLE) TIMESTAMP(ts) PARTITION BY DAY WAL"
    )
    status, said = checked(capsys, server.addr, "checked")
    assert status == 0
    assert any("speaks QWP" in line for line in said)
    assert "ok table checked: exists: ts TIMESTAMP, city SYMBOL, fare DOUBLE" in said
    assert "ok table checked: its designated timestamp is ts" in said
    assert any(line.startswith("warning table checked: has no DEDUP UPSERT KEYS") for line in said)
    assert "ok table checked: is not suspended" in said

    server.sql("ALTER TABLE checked DEDUP ENABLE UPSERT KEYS(ts, city)")
    server.await_applied("checked")
    server.sql("ALTER TABLE checked SUSPEND WAL")
    fields = [("ts", "timestamp"), ("city", "string"), ("fare", "binary"), ("tip", "double")]
    schema = tmp_path / "schema.json"
    schema.write_text(
        json.dumps(
            {
                "type": "struct",
                "fields": [
                    {"name": name, "type": kind, "nullable": True, "metadata": {}}
                    for name, kind in fields
                ],
            }
        )
    )
    status, said = checked(
        capsys, server.addr, "checked", "--schema", schema, "--option", "timestamp=ts"
    )
    server.sql("ALTER TABLE checked RESUME WAL")
    assert status == 1
    assert "ok table checked: has DEDUP UPSERT KEYS ts, city" in said
    assert any(line.startswith("error table checked: is suspended") for line in said)
    assert "ok column city: STRING becomes SYMBOL" in said
    assert (
        "ok column tip: DOUBLE becomes DOUBLE, a column that the server adds to the table" in said
    )
    assert any(line.startswith("error column fare:") and "cast it" in line for line in said)


def test_check_says_what_keeps_rows_away(
    server: ServerProcess, capsys: pytest.CaptureFixture[str]
) -> None:
    status, said = checked(capsys, f"ws::addr=127.0.0.1:{free_port()},{server.addr};", "checkd")
    assert status == 1
    assert "Connection refused" in said[0]
    assert said[-1].startswith("error table checkd: does not exist")
    status, (finding,) = checked(capsys, "http://h")
    assert (status, "CONFIG_INVALID_VALUE" in finding, "port" in finding) == (2, True, True)
    assert run("check", "-") == 2
    assert "QDB_CLIENT_CONF is not set" in capsys.readouterr().err


def letters_of(place: Path, rows: list[dict[str, Any]]) -> Path:
    file = place / "rows-q-4-2-1.jsonl"
    lines = [
        json.dumps({**ROW, "table": "letters", "row_number": n, "row": row})
        for n, row in enumerate(rows, 1)
    ]
    file.write_text("\n".join(lines) + "\n")
    (place / f".{file.name}.crc").write_text("")
    return file


def test_rows_are_sent_again_and_those_that_cannot_be_stay(
    server: ServerProcess, tmp_path: Path, capsys: pytest.CaptureFixture[str]
) -> None:
    good = {
        **{"time": "2024-05-01T10:00:00.123456Z", "v": 1.25, "n": 9007199254740993},
        **{"s": "it's\nß", "d": 0.125, "a": [[1.5, 2.0], [3.0, -4.5]], "b": None},
    }
    rows = [
        good,
        {**good, "time": None},
        {**good, "v": "Infinity"},
        {**good, "n": -(2**63)},
        {**good, "x": 1},
    ]
    file = letters_of(tmp_path, rows)
    file.write_text(file.read_text().replace("0.125", "12345678901234.5671"))
    assert run("dlq", "list", tmp_path) == 0
    listed = capsys.readouterr().out
    assert "rows-q-4-2-1.jsonl  rows  5     letters" in listed
    assert " UTC  VALUE_INVALID: table 'letters', column 'v': no" in listed
    assert run("dlq", "show", tmp_path) == 0
    assert "row 3: letters.v: table 'letters', column 'v': no" in capsys.readouterr().out

    assert run("dlq", "replay", tmp_path, "--to", server.addr) == 1
    assert "table letters does not exist; create it" in capsys.readouterr().out
    server.sql(
        "CREATE TABLE letters (ts TIMESTAMP, v DOUBLE, n LONG, s VARCHAR, d DECIMAL(20,4), a DOUBLE[][], b BINARY)"
        " TIMESTAMP(ts) PARTITION BY DAY WAL"
    )
    assert run("dlq", "replay", "--json", tmp_path, "--to", server.addr) == 1
    (told,) = json.loads(capsys.readouterr().out)
    assert told["sent"] == 1
    assert [line.split(":")[0] for line in told["left"]] == [
        f"row {n} of partition 2" for n in (2, 3, 4, 5)
    ]
    for word, line in zip(
        ("imestamp", "Infinity", "9223372036854775808", "column x"), told["left"], strict=True
    ):
        assert word in line
    server.assert_count("letters", 1)
    assert server.sql("SELECT ts, v, n, s, a, b FROM letters") == [
        [
            "2024-05-01T10:00:00.123456Z",
            1.25,
            9007199254740993,
            "it's\nß",
            [[1.5, 2.0], [3.0, -4.5]],
            [],
        ]
    ]
    assert "12345678901234.5671" in str(server.sql("SELECT d FROM letters"))
    left = [json.loads(line)["row_number"] for line in file.read_text().splitlines()]
    assert left == [2, 3, 4, 5]
    assert len((tmp_path / f"{file.name}.replayed").read_text().splitlines()) == 5
    assert not (tmp_path / f".{file.name}.crc").exists()
    assert run("dlq", "replay", tmp_path, "--to", f"127.0.0.1:{free_port()}") == 2
    assert "nothing was sent" in capsys.readouterr().err


def test_frames_are_sent_again_and_those_that_are_refused_stay(
    server: ServerProcess, tmp_path: Path, capsys: pytest.CaptureFixture[str]
) -> None:
    rejected = tmp_path / ".rejected"
    rejected.mkdir()
    wrong = message(8).replace(b"\x01t\x01\x01", b"\x01u\x01\x01")
    for name, frame in (("app-0-7", message(7)), ("app-0-8", wrong), ("app-0-9", message(9))):
        (rejected / f"{name}.qwp").write_bytes(frame)
        (rejected / f"{name}.txt").write_text("SCHEMA_MISMATCH: no")
    server.sql(
        "CREATE TABLE t (n LONG, timestamp TIMESTAMP) TIMESTAMP(timestamp) PARTITION BY DAY WAL"
    )
    server.sql(
        "CREATE TABLE u (n BOOLEAN, timestamp TIMESTAMP) TIMESTAMP(timestamp) PARTITION BY DAY WAL"
    )
    assert [letter.tables for letter in dead_letters.find(tmp_path)] == [["t"], ["u"], ["t"]]
    assert (
        run("dlq", "replay", tmp_path, "--to", f"ws::addr={server.addr};sf_min_free_bytes=0;") == 1
    )
    told = capsys.readouterr().out
    assert "app-0-7.qwp: 1 rows sent" in told
    assert "app-0-8.qwp: 0 rows sent\n    not sent: " in told
    server.assert_rows("t", "n", [[7], [9]])
    assert sorted(p.name for p in rejected.iterdir() if p.suffix != ".txt") == [
        "app-0-7.qwp.replayed",
        "app-0-8.qwp",
        "app-0-9.qwp.replayed",
    ]


def test_doctor_says_why_frames_wait(tmp_path: Path, capsys: pytest.CaptureFixture[str]) -> None:
    slot = make_slot(tmp_path, (0, 3))
    tmp_path.chmod(0o700)
    now = datetime.now(timezone.utc)
    (slot / ".outage").write_text(
        "attempts=31\ncause=cannot connect to qdb:9000: Connection refused\\ntwice\nhost=qdb:9000\n"
        f"noted_at={now.isoformat().replace('+00:00', 'Z')}\nsince=2026-01-01T10:00:00.5Z\nstate=RECONNECTING\n"
        f"waiting_since={(now - timedelta(hours=2, minutes=5)).isoformat().replace('+00:00', 'Z')}\n"
    )
    with locked(slot):
        assert run("doctor", tmp_path) == 1
        said = capsys.readouterr().out
        assert (
            f"action   app-0: is in use by PID {os.getpid()}; 3 rows in 3 frames pending, the oldest for 2 h 5 min"
            in said
        )
        assert (
            "reconnecting, server qdb:9000, since 2026-01-01 10:00:00 UTC, 31 attempts: cannot connect to qdb:9000: "
            "Connection refused\\ntwice (as of "
        ) in said
        assert "questdb-sf check qdb:9000" in said
        (slot / ".outage").unlink()
        assert run("doctor", "--json", tmp_path) == 0
    about = {f["about"]: f["level"] for f in json.loads(capsys.readouterr().out)["findings"]}
    assert about["Java"] == about["pyspark"] == about["jar of the engine"] == about["app-0"] == "ok"


@pytest.mark.parametrize("held", [True, False])
def test_list_and_show_report_an_outage(
    tmp_path: Path, capsys: pytest.CaptureFixture[str], held: bool
) -> None:
    slot = make_slot(tmp_path, (0, 3))
    line = f"app-0 recorded an outage of qdb:9000; run questdb-sf doctor {tmp_path}\n"
    assert run("slots", "list", tmp_path) == 0
    assert "doctor" not in capsys.readouterr().out
    (slot / ".outage").write_text("host=qdb:9000\n")
    with (slot / ".lock").open() as lock:
        if held:
            fcntl.flock(lock, fcntl.LOCK_EX)
        for arguments in (("list", tmp_path), ("show", slot)):
            assert run("slots", *arguments) == 0
            assert line in capsys.readouterr().out
            assert run("slots", *arguments, "--json") == 0
            assert json.loads(capsys.readouterr().out)


def test_a_drained_slot_has_no_outage(tmp_path: Path, capsys: pytest.CaptureFixture[str]) -> None:
    (make_slot(tmp_path, (0, 3), acked=2) / ".outage").write_text("host=qdb:9000\n")
    assert run("slots", "list", tmp_path) == 0
    assert "doctor" not in capsys.readouterr().out


@pytest.mark.parametrize(
    ("count", "acked", "text"),
    [
        (3, None, "FSN 0 to 2, none acknowledged, 3 pending"),
        (3, 0, "FSN 0 to 2, acknowledged to 0, 2 pending"),
        (0, None, "none that recovery would send"),
    ],
)
def test_show_says_what_is_acknowledged(
    tmp_path: Path, capsys: pytest.CaptureFixture[str], count: int, acked: int | None, text: str
) -> None:
    assert run("slots", "show", make_slot(tmp_path, (0, count), acked=acked)) == 0
    assert f"frames     {text}\n" in capsys.readouterr().out


def test_a_sender_notes_an_outage_and_leaves_the_note(tmp_path: Path) -> None:
    pytest.importorskip("jpype")
    from questdb_sf.sender import Sender

    keys = f"ws::addr=127.0.0.1:{free_port()};sf_dir={tmp_path};initial_connect_retry=async;sf_min_free_bytes=0;"
    note = tmp_path / "default/.outage"
    with Sender(keys + "close_flush_timeout_millis=0;") as sender:
        sender.row("t", columns={"n": 1}, at=datetime.now(timezone.utc))
        sender.flush()
        deadline = time.monotonic() + 120
        while not note.exists() and time.monotonic() < deadline:
            time.sleep(0.2)
        assert note.stat().st_mode & 0o777 == 0o600
        told = dict(line.split("=", 1) for line in note.read_text().splitlines())
        assert told["state"] == "RECONNECTING"
        assert "Connection refused" in told["cause"]
        assert run("doctor", tmp_path) == 1
    assert note.exists(), "the cause is there for the operator who finds the slot"


def test_a_shell_can_complete_commands() -> None:
    """Calls the command like argcomplete's bash hook does. Completions arrive on descriptor 8."""
    line = "questdb-sf slots li"
    asked = {"_ARGCOMPLETE": "1", "_ARGCOMPLETE_IFS": "\n", "COMP_LINE": line}
    done = subprocess.run(
        ["bash", "-c", '"$0" -m questdb_sf.cli 8>&1 9>/dev/null', sys.executable],
        env={**os.environ, **asked, "COMP_POINT": str(len(line)), "COMP_TYPE": "9"},
        capture_output=True,
        text=True,
        timeout=120,
        check=False,
    )
    assert done.stdout.split() == ["list"], done


def test_mistakes_are_named(tmp_path: Path, capsys: pytest.CaptureFixture[str]) -> None:
    assert run("doctr") == 2
    assert "did you mean doctor?" in capsys.readouterr().err
    assert run("slots", "shw", tmp_path) == 2
    assert "did you mean show?" in capsys.readouterr().err
    for arguments in (("slots", "show"), ("slots", "list", tmp_path / "nothing")):
        assert run(*arguments, "--json") == 2
        assert json.loads(capsys.readouterr().out)["error"].keys() == {"code", "message"}
    assert run("check", "h", "--schema", "x") == 2
    assert "--schema needs a table" in capsys.readouterr().err


def test_drain_sends_the_symbols_of_trimmed_frames_once_the_manifest_is_repaired(
    tmp_path: Path, server: ServerProcess
) -> None:
    slot = make_delta_slot(tmp_path, (3, 3), (6, 2), acked=3, ours=False)
    (slot / "sf-manifest.bin").unlink()
    connect_string = f"ws::addr={server.addr};sf_min_free_bytes=0;"
    assert slot_commands.drain(slot, connect_string, any_target=True) == 1
    slot_commands.repair(slot)
    assert slot_commands.drain(slot, connect_string, any_target=True) == 0
    server.assert_rows("t", "n, s", [[4, "s2"], [5, "s2"], [6, "s3"], [7, "s3"]])


def test_drain_sends_a_repaired_slot_and_refuses_it_before(
    tmp_path: Path,
    server: ServerProcess,
    capfd: pytest.CaptureFixture[str],
    monkeypatch: pytest.MonkeyPatch,
) -> None:
    slot = make_slot(tmp_path, (0, 3))
    damage(slot, 0, 1)
    connect_string = f"ws::addr={server.addr};sf_min_free_bytes=0;"
    monkeypatch.setenv("QDB_CLIENT_CONF", connect_string)

    def drain(*more: str) -> tuple[int, dict]:
        status = run("slots", "drain", slot, *more)
        out, err = capfd.readouterr()
        answer = json.loads(out)
        assert answer["error"] is None or err.count(answer["error"]) == 1, "told once"
        return status, answer

    status, answer = drain("--json")
    assert (status, answer["code"]) == (1, "SLOT_REFUSED")  # no .target
    status, answer = drain("--json", "--any-target")
    assert (status, answer["code"]) == (1, "SLOT_REFUSED")
    assert "slots repair" in answer["error"]
    slot_commands.repair(slot)
    status, answer = drain("--json", "--any-target")
    assert (status, answer["drained"]) == (0, True)
    server.assert_rows("t", "n", [[0]])
    assert not list(slot.glob("*.sfa"))

"""``questdb-sf verify`` on imitations of QuestDB 10.1 to 10.4, and on servers that lack a feature."""

from __future__ import annotations

import json
import os
import signal
import subprocess
import threading
from collections.abc import Callable
from typing import Any

import pytest

from tests.harness import servers
from tests.harness.alterations import (
    VERIFY,
    calling_itself,
    combined,
    denied,
    refused,
    tables_of,
    verify,
)
from tests.harness.altered import Alteration, AlteredServer
from tests.harness.releases import RELEASES, Release
from tests.harness.waiting import eventually

MISSING = {"10.1": {"skip-keys", "minute-partitions"}, "10.2": {"minute-partitions"}}
"""The features that each release lacks. Durable acknowledgements also depend on a setting."""
DENIES_WRITES = "cairo.wal.apply.suspended.write.denied"


@pytest.mark.parametrize("release", RELEASES)
def test_verify_passes(server: Any, release: str) -> None:
    before = tables_of(server)
    with Release(server, release) as imitation:
        status, report = verify(imitation.addr)
    missing = MISSING.get(release, set())
    if release == "10.1" or not servers.scriptable():
        missing = missing | {"durable-acknowledgements"}
    others = {name: one for name, one in report["features"].items() if one["status"] != "works"}
    assert [one for name, one in others.items() if name not in missing] == []
    assert (status, report["server"]) == (0, f"QuestDB {release}.0")
    assert all(one["server_reason"] for one in others.values())
    assert tables_of(server) == before
    # Only on 10.4 does a view keep rows that the connector must drop.
    drops = [sql for sql in imitation.statements if "VIEW" in sql and "DROP PARTITION" in sql]
    assert bool(drops) == (release == "10.4")


@pytest.mark.parametrize("release", ["10.2.0", "10.3.0-SNAPSHOT", "[DEVELOPMENT]"])
def test_a_skipped_feature_shows_the_reason_of_the_server(server: Any, release: str) -> None:
    rejects = refused("5 MINUTES", 400, "'HOUR' expected by db.corp.example")
    with AlteredServer(server, combined(rejects, calling_itself(release))) as altered:
        command = [*VERIFY, altered.addr, "--only=minute-partitions", "--json"]
        done = subprocess.run(command, capture_output=True, text=True, check=False)
    feature = json.loads(done.stdout)["features"][-1]
    assert (done.returncode, feature["status"]) == (0, "not tried")
    assert feature["server_reason"] == "HTTP 400, 'HOUR' expected by ***"
    assert "server: HTTP 400, 'HOUR' expected" in done.stderr


@pytest.mark.real
@pytest.mark.parametrize("shown", [True, False])
def test_a_server_that_denies_writes_to_suspended_tables_passes(
    start_server: Callable[..., Any], shown: bool
) -> None:
    server = start_server(environment={"QDB_" + DENIES_WRITES.upper().replace(".", "_"): "true"})
    with AlteredServer(server, Alteration() if shown else denied("SHOW PARAMETERS")) as altered:
        status, report = verify(altered.addr, "pending-changes")
    feature = report["features"]["pending-changes"]
    assert (status, feature["status"], report["left"]) == (0, "not tried", [])
    assert DENIES_WRITES in feature["reason"] if shown else "suspended" in feature["server_reason"]
    assert any("SUSPEND WAL" in sql for sql in altered.statements) != shown


@pytest.mark.parametrize("stop", [signal.SIGINT, signal.SIGTERM])
def test_a_stopped_run_resumes_its_table(server: Any, stop: signal.Signals) -> None:
    before, reached, ended = tables_of(server), threading.Event(), threading.Event()

    def stall(sql: str) -> str:
        if "ADD COLUMN" in sql:
            reached.set()
            ended.wait()
        return sql

    with AlteredServer(server, Alteration(stall)) as altered:
        command = [*VERIFY, altered.addr, "--only=pending-changes"]
        with subprocess.Popen(command, stdout=subprocess.DEVNULL, start_new_session=True) as run:
            assert reached.wait(60)
            [[directory]] = server.sql("SELECT directoryName FROM tables() WHERE table_suspended")
            os.killpg(run.pid, stop)
    ended.set()
    assert run.returncode == 128 + stop
    assert tables_of(server) == before
    resume, drop = [sql for sql in altered.statements if sql.startswith(("ALTER", "DROP"))][-2:]
    assert resume.endswith("RESUME WAL")
    assert drop.startswith("DROP TABLE")
    if servers.kind() != "image":
        partitions = server.root / "db" / directory
        eventually("the deletion of the table's rows", lambda: not any(partitions.glob("2024-*")))

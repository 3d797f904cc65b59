"""``questdb-sf verify``. The altered servers are in ``integration/proofs/conformance/test_alterations.py``."""

from __future__ import annotations

import os
import re
import signal
import subprocess
import threading
from pathlib import Path
from typing import Any

import pytest

from tests.harness.alterations import VERIFY, denied, refused, tables_of, verify
from tests.harness.altered import Alteration, AlteredServer
from tests.harness.ports import free_port
from tests.harness.server import REPOSITORY

COMMENT_OR_TEXT = re.compile(
    r"""/\*.*?\*/|//[^\n]*|'\\?.'|"{3}(.*?)"{3}|"((?:[^"\\\n]|\\.)*)\"""", re.S
)
CALL = re.compile(r"\b([a-z_][a-z_0-9]+)\(|\b(SHOW [A-Z]+)")
OF_VALUES = re.compile(
    "abs|approx_count_distinct|avg|base64|cast|coalesce|concat|count|dim_length|first|greatest|last|left|length|"
    "length_bytes|lower|max|md5|min|rank|replace|round|row_number|sha256|sign|starts_with|strpos|substring|sum|"
    "count_distinct|date_trunc|timestamp_floor|rnd_uuid4|split_part"
)
"""The functions that only compute with their arguments. Any other one that the server has counts as metadata."""
NOT_OF_SERVER = {
    "await_drainers",
    "count_if",
    "current_timestamp",
    "format_string",
    "from_json",
    "mode",
    "timestamp_micros",
    "timestamp_millis",
    "timestamp_seconds",
    "to_date",
    "to_json",
    "to_timestamp",
    "try_cast",
    "unix_micros",
    "unix_millis",
    "SHOW PARTITIONS",
    "SHOW TABLES",
}
"""The product names these for Spark, Python or the user, and sends none to the server."""


def calls_in(text: str) -> set[str]:
    return {function or show for function, show in CALL.findall(text)}


def calls_of_product() -> set[str]:
    found = set()
    for module in ("engine", "tables", "spark"):
        for source in (REPOSITORY / "jvm" / module / "src/main").rglob("*.java"):
            if source.parent.name != "trials":
                code = source.read_text(encoding="utf-8")
                found |= calls_in(" ".join(map("".join, COMMENT_OR_TEXT.findall(code))))
                found |= set(re.findall(r'\bcall\(\s*"(\w+_\w+)"', code))  # StagingSql.call
    return found


@pytest.fixture(scope="module")
def whole_run(module_server: Any, tmp_path_factory: pytest.TempPathFactory) -> dict[str, Any]:
    """The report, with what the run has done to its server and to a job's ``sf_dir``."""
    before, sf_dir = tables_of(module_server), tmp_path_factory.mktemp("sf")
    with AlteredServer(module_server, Alteration()) as watched:
        status, report = verify(f"ws::addr={watched.addr};sf_dir={sf_dir};drain_orphans=on;")
    changed = tables_of(module_server) ^ before | set(map(str, Path(sf_dir).iterdir()))
    return report | {"status": status, "statements": watched.statements, "changed": changed}


def test_each_feature_works_that_the_server_offers(
    whole_run: dict[str, Any], module_server: Any
) -> None:
    optional = {"skip-keys", "durable-acknowledgements", "minute-partitions", "covering-indexes"}
    others = [one for one in whole_run["features"].values() if one["status"] != "works"]
    assert [one for one in others if one["name"] not in optional] == []
    assert all(one["server_reason"] for one in others)
    assert whole_run["status"] == 0
    discards = bool(whole_run["features"]["dropped-table"]["known_faults"])
    assert discards == module_server.acknowledges_discarded_rows()


def test_a_run_changes_only_its_own_tables(whole_run: dict[str, Any]) -> None:
    query = re.compile("SELECT|SHOW|EXPLAIN|WITH")
    of_own_table = re.compile(f'[A-Z ]+"?{whole_run["table_prefix"]}')
    changes = [sql for sql in whole_run["statements"] if not query.match(sql)]
    assert changes
    assert [sql for sql in changes if not of_own_table.match(sql)] == []
    assert whole_run["changed"] == set()


def test_a_run_calls_each_metadata_function_of_the_product(
    whole_run: dict[str, Any], module_server: Any
) -> None:
    listed = {name.split(".")[-1] for (name,) in module_server.sql("SELECT name FROM functions()")}
    # A function of a newer server is not listed, so a name in the form of QuestDB's counts too.
    metadata = {
        name for name in calls_of_product() if name in listed or re.search("[a-z]_|SHOW", name)
    }
    metadata = {name for name in metadata - NOT_OF_SERVER if not OF_VALUES.fullmatch(name)}
    assert {"wal_transactions", "live_views", "build", "SHOW PARAMETERS"} <= metadata
    assert metadata - calls_in(" ".join(whole_run["statements"])) == set()


def test_the_manual_names_each_feature(whole_run: dict[str, Any]) -> None:
    page = (REPOSITORY / "docs/commands.md").read_text(encoding="utf-8")
    assert [name for name in whole_run["features"] if f"`{name}`" not in page] == []


def test_a_report_has_the_grant_the_failure_and_what_was_left_but_no_names(server: Any) -> None:
    left = "sf_verify_0123abcd_07_t"
    for table in (left, "sf_verify_mine"):
        server.sql(f"CREATE TABLE {table} (n INT)")
    private = ("alice", "hunter2", "db.corp.example", "10.1.2.3", "fe80::1", "/home/bob")
    deny = denied("SHOW PARAMETERS").statement
    refuse = refused(
        "current_data_id", 400, "unknown function name: " + " ".join(private)
    ).statement
    with AlteredServer(server, Alteration(lambda sql: deny(refuse(sql)))) as altered:
        status, report = verify(
            f"ws::addr={altered.addr};username=alice;password=hunter2;", "limits,audit"
        )
    limits, audit = report["features"]["limits"], report["features"]["audit"]
    assert (status, limits["status"], audit["status"]) == (1, "not tried", "fails")
    assert "SHOW PARAMETERS" in limits["grant"]
    assert "unknown function name" in audit["came"]
    assert [name for name in private if name in str(report)] == []
    assert report["left_by_other_runs"] == [f"DROP TABLE IF EXISTS {left}"]
    assert {left, "sf_verify_mine"} <= tables_of(server)


def test_ctrl_c_in_a_staged_write_leaves_no_table(server: Any) -> None:
    before, reached, ended = tables_of(server), threading.Event(), threading.Event()

    def stall(sql: str) -> str:
        if sql.startswith("INSERT ATOMIC"):
            reached.set()
            ended.wait()
        return sql

    with AlteredServer(server, Alteration(stall)) as altered:
        command = [*VERIFY, altered.addr, "--only=materialized-views"]
        with subprocess.Popen(
            command, stdout=subprocess.PIPE, text=True, start_new_session=True
        ) as run:
            assert reached.wait(60)
            os.killpg(run.pid, signal.SIGINT)
            shown = run.communicate()[0]
    ended.set()
    assert run.returncode == 130
    assert "not tried  materialized-views" in shown
    assert tables_of(server) == before


def test_without_a_server_the_command_cannot_run() -> None:
    status, report = verify(f"localhost:{free_port()}")
    assert (status, report["error"]["code"]) == (2, "CONNECT_FAILED")
    assert not re.search(r"localhost|127\.0", str(report))


@pytest.mark.parametrize("path", ["/home/first second/third fourth", "first/second"])
def test_a_report_hides_the_whole_path_of_a_missing_secret(path: str) -> None:
    status, report = verify(f"ws::addr=127.0.0.1:{free_port()};token=${{file:{path}}};")
    assert (status, report["error"]["code"]) == (2, "SECRET_UNRESOLVED")
    assert not re.search("first|second|third|fourth", str(report["error"]))

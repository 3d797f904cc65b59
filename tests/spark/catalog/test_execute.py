"""``execute`` and ``questdb-sf sql`` run QuestDB's own SQL. JUnit's ``StatementRunTest`` has the failures."""

from __future__ import annotations

import io
import json
from concurrent.futures import ThreadPoolExecutor
from decimal import Decimal
from pathlib import Path
from types import SimpleNamespace
from typing import Any

import pytest

from questdb_sf import cli
from questdb_sf.errors import ConfigError, DeliveryError
from questdb_sf.spark import _sql, execute
from tests.harness.gateway import Gateway
from tests.harness.server import ServerProcess
from tests.harness.waiting import eventually

pytestmark = pytest.mark.spark


def test_a_job_changes_its_table_with_the_options_of_its_write(
    spark: Any, server: ServerProcess, table: str
) -> None:
    options = {"addr": server.addr, "table": table, "timestamp": "ts", "new_columns": "error"}
    create = f"CREATE TABLE {table} (ts TIMESTAMP, n LONG) TIMESTAMP(ts) PARTITION BY DAY WAL"
    execute(spark, create, options)
    inserted = execute(spark, f"INSERT INTO {table} VALUES (1, 9007199254740993);", options)
    assert (inserted.collect(), inserted.count()) == ([], 0)
    execute(spark, f"ALTER TABLE {table} ADD COLUMN price DECIMAL(5,2)", options)
    row = spark.sql("SELECT timestamp_micros(2) AS ts, 1.50 AS price")
    row.write.format("questdb-sf").options(**options).mode("append").save()
    server.await_count(table, 2)

    session = spark.newSession()
    session.conf.set("spark.sql.session.timeZone", "Asia/Kolkata")
    session.conf.set("spark.sql.catalog.own", "org.questdbsf.spark.QuestDbCatalog")
    session.conf.set("spark.sql.catalog.own.addr", server.addr)
    found = execute(session, f"SELECT *, 5::TIMESTAMP_NS AS ns FROM {table}")
    execute(session, f"DROP TABLE {table}")
    assert [
        tuple(one) for one in found.selectExpr("unix_micros(ts)", "n", "price", "ns").collect()
    ] == [(1, 2**53 + 1, None, 5), (2, None, Decimal("1.50"), 5)]

    with pytest.raises(DeliveryError, match=r"QUERY_FAILED: .* line 2, column 1: "):
        execute(session, "SELECT\nnope FROM long_sequence(1)")
    with pytest.raises(ConfigError, match="CONFIG_UNKNOWN_KEY"):
        execute(spark, "SELECT 1", options, pasword="x")
    session.conf.set("spark.sql.catalog.other", "org.questdbsf.spark.QuestDbCatalog")
    session.conf.set("spark.sql.catalog.other.addr", f"localhost:{server.port}")
    with pytest.raises(ConfigError, match="CONFIG_CONFLICT"):
        execute(session, "SELECT 1")


def test_ctrl_c_ends_the_wait_for_the_server(
    spark: Any, server: ServerProcess, monkeypatch
) -> None:
    """A real signal would also cancel the jobs of the shared session, so Py4J's caller is left by hand."""
    runner, calls = _sql.connector(spark.sparkContext, "sql.CancellableSql")(), []

    def leave_the_call(*arguments: Any) -> None:
        calls.append(pool.submit(runner.execute, *arguments))
        eventually("the first request", lambda: gateway.requests)
        raise KeyboardInterrupt

    leaving = SimpleNamespace(execute=leave_the_call, cancel=runner.cancel)
    monkeypatch.setattr(_sql, "connector", lambda *_: lambda: leaving)
    with ThreadPoolExecutor(1) as pool, Gateway(server) as gateway:
        gateway.status = lambda request: 503
        with pytest.raises(KeyboardInterrupt):
            execute(spark, "SELECT 1", addr=gateway.addr, reconnect_max_duration_millis=60_000)
        assert "interrupted" in str(calls[0].exception(30))


def test_the_command(
    server: ServerProcess, capsys: pytest.CaptureFixture[str], monkeypatch: pytest.MonkeyPatch
) -> None:
    long = "x" * 300
    saved = f"SELECT 'é\x1b[2J' AS a, '''{long}''' AS b;\r\n".encode("utf-8-sig")
    monkeypatch.setattr("sys.stdin", io.TextIOWrapper(io.BytesIO(saved)))
    assert cli.main(["sql", server.addr]) == 0
    assert capsys.readouterr().out.split() == ["a", "b", "é\\u001b[2J", f"'{long}'"]

    query = "SELECT 9007199254740993 AS n, 1.50m AS d, 1::TIMESTAMP_NS AS ts"
    assert cli.main(["sql", server.addr, "--json", query]) == 0
    rows = json.loads(capsys.readouterr().out)["rows"]
    assert rows == [[2**53 + 1, "1.50", "1970-01-01T00:00:00.000000001Z"]]

    assert cli.main(["sql", server.addr, "DROP TABLE missing", "--json"]) == 1
    assert json.loads(capsys.readouterr().out)["error"]["code"] == "TABLE_MISSING"


def test_the_command_runs_a_file_up_to_its_first_error(
    spark: Any,
    server: ServerProcess,
    table: str,
    tmp_path: Path,
    capsys: pytest.CaptureFixture[str],
) -> None:
    dates = spark.sql("SELECT now() ts, current_date() day").write.option("create_table", "on")
    dates.save(f"{table}_dates", "questdb-sf", "append", addr=server.addr, timestamp="ts")
    file = tmp_path / "steps.sql"
    file.write_text(
        f"""-- it's the first; line
        CREATE TABLE {table} (ts TIMESTAMP, "a b" VARCHAR) TIMESTAMP(ts) PARTITION BY DAY WAL;
        INSERT INTO {table} VALUES (1, 'é;--'); SELECT "a b" FROM {table};
        CREATE TABLE {table}_copy AS (SELECT * FROM {table}_dates);
        SELECT
        nope FROM {table};
        DROP TABLE {table}""",
        encoding="utf-8-sig",
        newline="\r\n",
    )
    settings = f"ws::addr={server.addr};wait_for_wal=off;"
    assert cli.main(["sql", settings, "-f", str(file), "--json"]) == 1
    printed = capsys.readouterr()
    report = json.loads(printed.out)
    assert [one["line"] for one in report["results"]] == [2, 3, 3, 4]
    assert report["results"][2]["rows"] == [["é;--"]]
    assert report["error"]["line"] == 5
    assert "at line 6, column 9" in report["error"]["message"]
    [warning] = report["warnings"]
    assert "line 4" in warning
    assert warning in printed.err

    assert cli.main(["sql", server.addr, f"SHOW CREATE TABLE {table}"]) == 0
    again = f"DROP TABLE {table}; {capsys.readouterr().out}"
    file.write_text(again, "utf-8")
    assert cli.main(["sql", server.addr, "-f", str(file)]) == 0
    assert capsys.readouterr().out == "OK\nOK\n"

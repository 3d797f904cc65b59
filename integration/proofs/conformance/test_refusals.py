"""Real server refusals: each is reported with its code and table, nothing is written, and nothing hangs."""

from __future__ import annotations

from collections.abc import Callable
from pathlib import Path
from typing import Any

import numpy as np
import pyarrow as pa
import pytest

from integration.proofs.conformance.events import exists
from questdb_sf.errors import ErrorCode, QuestDBSfError
from questdb_sf.sender import Micros
from questdb_sf.spark import failure
from tests.harness.every_write import assert_each_is_rejected, create_tables, writes
from tests.harness.fixtures import NewServer
from tests.harness.sending import DRAIN_SECONDS, START, open_sender, times
from tests.harness.server import ServerProcess
from tests.harness.ways import save, table_name

Way = Callable[[Callable[[], Any], ServerProcess, str, dict[str, Any]], QuestDBSfError]
"""Writes a row that the table refuses and returns the error."""


def by_row(_: Any, server: ServerProcess, table: str, columns: dict[str, Any]) -> QuestDBSfError:
    cells = {n: np.array(v) if isinstance(v, list) else v for n, v in columns.items()}
    with pytest.raises(QuestDBSfError) as told, open_sender(server) as sender:
        sender.row(table, columns=cells, at=Micros(START))
        sender.drain(DRAIN_SECONDS)
    return told.value


def by_spark(
    session: Callable[[], Any],
    server: ServerProcess,
    table: str,
    columns: dict[str, Any],
) -> QuestDBSfError:
    frame = session().createDataFrame([(*columns.values(), START)], [*columns, "micros"])
    frame = frame.selectExpr(*columns, "timestamp_micros(micros) AS ts")
    with pytest.raises(Exception) as told:
        save(frame, server, table, create_table="off")
    error = failure(told.value)
    assert error is not None, told.value
    return error


WAYS: list[Way] = [by_row, by_spark]
BOTH_WAYS = pytest.mark.parametrize("way", WAYS)
BASE = "CREATE TABLE '{t}_base' (x LONG, ts TIMESTAMP) TIMESTAMP(ts) PARTITION BY DAY WAL"
NOT_TABLES = {
    "view": [BASE, "CREATE VIEW '{t}' AS (SELECT * FROM '{t}_base')"],
    "materialized view": [
        BASE,
        "CREATE MATERIALIZED VIEW '{t}' AS (SELECT ts, sum(x) x FROM '{t}_base' SAMPLE BY 1h)"
        " PARTITION BY DAY",
    ],
    "table without WAL": [
        "CREATE TABLE '{t}' (x LONG, ts TIMESTAMP) TIMESTAMP(ts) PARTITION BY DAY BYPASS WAL"
    ],
    "table without partitions": ["CREATE TABLE '{t}' (x LONG, ts TIMESTAMP) TIMESTAMP(ts)"],
    "table without a designated timestamp": ["CREATE TABLE '{t}' (x LONG)"],
}


@BOTH_WAYS
@pytest.mark.parametrize(
    "name",
    [
        pytest.param(name, marks=[pytest.mark.real] if name == "materialized view" else [])
        for name in NOT_TABLES
    ],
)
def test_what_takes_no_rows(session: Any, server: ServerProcess, name: str, way: Way) -> None:
    table = table_name("no_rows", way.__name__, name)
    for statement in NOT_TABLES[name]:
        server.sql(statement.format(t=table))
    error = way(session, server, table, {"x": 1})
    assert error.code in (ErrorCode.TABLE_MISMATCH, ErrorCode.SERVER_REJECTED), error
    assert f"'{table}'" in str(error)
    assert server.count(table) == 0


OTHER_TYPES = {
    "text for a number": ("LONG", "five"),
    "text for a time": ("TIMESTAMP", "now"),
    "number for a UUID": ("UUID", 5),
    "number for a BOOLEAN": ("BOOLEAN", 1),
    "floating number for a LONG": ("LONG", 1.5),
    "bytes for a text": ("VARCHAR", b"abc"),
    "array for a number": ("DOUBLE", [1.5]),
    "array of another depth": ("DOUBLE[][]", [1.5]),
}


@BOTH_WAYS
@pytest.mark.parametrize("name", OTHER_TYPES)
def test_a_column_of_another_type(session: Any, server: ServerProcess, name: str, way: Way) -> None:
    kind, value = OTHER_TYPES[name]
    table = table_name("other_type", way.__name__, name)
    server.sql(f"CREATE TABLE {table} (x {kind}, ts TIMESTAMP) TIMESTAMP(ts) PARTITION BY DAY WAL")
    error = way(session, server, table, {"x": value})
    assert error.code in (ErrorCode.TABLE_MISMATCH, ErrorCode.VALUE_INVALID), error
    assert f"'{table}'" in str(error) and "'x'" in str(error), error
    assert server.count(table) == 0


BAD_VALUES = {
    "BYTE": 128,
    "SHORT": -32_769,
    "INT": 2**31,
    "FLOAT": 0.1,
    "DOUBLE": 2**53 + 1,
    "CHAR": "xy",
    "UUID": "00112233",
    "IPv4": "1.2.3",
    "LONG256": "5",
    "GEOHASH(4c)": "u33dc1",
    "GEOHASH(5b)": "z9",
    "DECIMAL(4,2)": 100,
}


@pytest.mark.spark
@pytest.mark.parametrize("kind", BAD_VALUES)
def test_a_value_that_the_column_does_not_have(
    session: Any, server: ServerProcess, kind: str
) -> None:
    """If the Spark type is wider than the column, the error names the row and value that do not fit."""
    table = table_name("bad_value", kind)
    server.sql(f"CREATE TABLE {table} (x {kind}, ts TIMESTAMP) TIMESTAMP(ts) PARTITION BY DAY WAL")
    error = by_spark(session, server, table, {"x": BAD_VALUES[kind]})
    assert error.code == ErrorCode.VALUE_INVALID, error
    assert f"'{table}'" in str(error) and "'x'" in str(error), error
    assert server.count(table) == 0


@pytest.mark.parametrize("kind", ["BYTE", "SHORT", "INT", "FLOAT", "DOUBLE"])
def test_arrow_numbers_of_a_wider_type(server: ServerProcess, kind: str) -> None:
    table = table_name("wider", kind)
    server.sql(f"CREATE TABLE {table} (x {kind}, ts TIMESTAMP) TIMESTAMP(ts) PARTITION BY DAY WAL")
    data = pa.table({"x": pa.array([2**53 + 1], pa.int64()), "ts": times(1)})
    with pytest.raises(QuestDBSfError) as told, open_sender(server) as sender:
        sender.write(data, table=table, timestamp="ts")
        sender.drain(DRAIN_SECONDS)
    assert told.value.code == ErrorCode.VALUE_INVALID, told.value
    assert f"'{table}'" in str(told.value) and kind in str(told.value), told.value
    assert server.count(table) == 0


@BOTH_WAYS
@pytest.mark.parametrize("name", ["timestamp", "Timestamp", "TIMESTAMP"])
def test_a_second_timestamp_in_a_new_table(
    session: Any, server: ServerProcess, name: str, way: Way
) -> None:
    """The server would accept the rows into an unreadable table. The sink never relies on auto-creation."""
    table = table_name("second", way.__name__, name)
    error = way(session, server, table, {"x": 1, name: 2})
    if way is by_row:
        assert error.code == ErrorCode.TABLE_MISMATCH, error
        assert f"'{name}'" in str(error), error
    else:
        assert error.code == ErrorCode.TABLE_MISSING, error
    assert not exists(server, table)


@pytest.mark.parametrize("name", ["time", "TIME"])
def test_the_designated_timestamp_twice(server: ServerProcess, name: str) -> None:
    """Sending it twice would shift the timestamps of all later rows, including other senders' rows."""
    table = f"twice_{'small' if name.islower() else 'capital'}"
    server.sql(
        f"CREATE TABLE {table} (x LONG, time TIMESTAMP) TIMESTAMP(time) PARTITION BY DAY WAL"
    )
    with pytest.raises(QuestDBSfError) as told, open_sender(server) as sender:
        sender.row(table, columns={"x": 1, name: Micros(START + 1)}, at=Micros(START))
        sender.drain(DRAIN_SECONDS)
    assert told.value.code == ErrorCode.TABLE_MISMATCH
    with open_sender(server) as sender:
        for n in range(3):
            sender.row(table, columns={"x": n}, at=Micros(START + n))
            assert sender.drain(DRAIN_SECONDS)
    server.assert_count(table, 3)
    assert server.sql(f"SELECT x, time::long FROM {table} ORDER BY x") == [
        [n, START + n] for n in range(3)
    ]


@BOTH_WAYS
@pytest.mark.real
def test_a_server_that_is_read_only(session: Any, new_server: NewServer, way: Way) -> None:
    server = new_server().start()
    server.sql("CREATE TABLE t (x LONG, ts TIMESTAMP) TIMESTAMP(ts) PARTITION BY DAY WAL")
    server.stop()
    server = new_server(environment={"QDB_READONLY": "true"}).start()
    error = way(session, server, "t", {"x": 1})
    assert error.code == ErrorCode.SERVER_REJECTED, error
    assert "read-only" in str(error)
    assert server.count("t") == 0


@pytest.mark.real
@pytest.mark.parametrize("setting", ["QDB_READONLY", "QDB_HTTP_SECURITY_READONLY"])
def test_every_write_names_a_read_only_server(
    session: Any, new_server: NewServer, tmp_path: Path, setting: str
) -> None:
    server = new_server().start()
    create_tables(server, "t")
    # The marker tables now exist, so an append gets as far as its frames.
    writes(session(), f"{setting}_a", "t", tmp_path, addr=server.addr)["append"]()
    server.settle("t")
    server.stop()
    server = new_server(environment={setting: "true"}).start()
    each = writes(session(), f"{setting}_b", "t", tmp_path, addr=server.addr)
    assert_each_is_rejected(each, "The server is read-only")
    assert server.count("t") == 3


@pytest.mark.real
@pytest.mark.parametrize("tables", [4, 5, 20])
def test_an_append_to_more_tables_than_a_connection_takes(
    session: Any, new_server: NewServer, tables: int
) -> None:
    server = new_server(environment={"QDB_QWP_MAX_TABLES_PER_CONNECTION": "6"}).start()
    columns = ("timestamp_seconds(id) ts", "id", f"concat('t', id % {tables}) name")
    writer = session().range(3 * tables).selectExpr(*columns).write.format("questdb-sf")
    writer.mode("append").save(addr=server.addr, table_column="name", timestamp="ts")
    for number in range(tables):
        server.assert_count(f"t{number}", 3)


@BOTH_WAYS
@pytest.mark.real
def test_a_server_that_makes_no_tables(session: Any, new_server: NewServer, way: Way) -> None:
    setting = {"QDB_LINE_AUTO_CREATE_NEW_TABLES": "false"}
    server = new_server(environment=setting).start()
    error = way(session, server, "t", {"x": 1})
    # The sink checks for the table first.
    code = ErrorCode.SERVER_REJECTED if way is by_row else ErrorCode.TABLE_MISSING
    assert error.code == code, error
    assert "'t'" in str(error)
    assert not exists(server, "t")


@BOTH_WAYS
@pytest.mark.real
def test_a_server_that_makes_no_columns(session: Any, new_server: NewServer, way: Way) -> None:
    setting = {"QDB_LINE_AUTO_CREATE_NEW_COLUMNS": "false"}
    server = new_server(environment=setting).start()
    server.sql("CREATE TABLE t (x LONG, ts TIMESTAMP) TIMESTAMP(ts) PARTITION BY DAY WAL")
    error = way(session, server, "t", {"x": 1, "y": 2})
    assert error.code == ErrorCode.SERVER_REJECTED, error
    assert "new columns not allowed" in str(error)
    assert server.count("t") == 0

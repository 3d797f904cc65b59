"""The sink records the Spark types of the time columns that it creates, and writes to them by these types."""

from __future__ import annotations

from collections.abc import Callable, Iterator
from pathlib import Path
from typing import Any

import pytest

from questdb_sf import dead_letters
from questdb_sf.errors import ErrorCode
from questdb_sf.spark import failure
from tests.harness.relay import Relay
from tests.harness.server import ServerProcess
from tests.harness.spark import end_writes
from tests.harness.waiting import eventually
from tests.harness.warning_codes import logged

pytestmark = pytest.mark.spark

RECORD = "questdb_sf_types"
NANOS = "spark.sql.timestampNanosTypes.enabled"
TS = "TIMESTAMP '2024-01-01 00:00:00Z' AS ts"
DAY = "DATE '2024-07-01' AS day"
WALL = "TIMESTAMP_NTZ '2024-07-01 12:00:00' AS wall"
DATE = ["TIMESTAMP", "DATE", "UTC"]
NTZ = ["TIMESTAMP", "TIMESTAMP_NTZ", "UTC"]
PARIS = ["TIMESTAMP", "TIMESTAMP_NTZ", "Europe/Paris"]


@pytest.fixture(autouse=True)
def new_york(spark: Any) -> Iterator[None]:
    before = spark.conf.get("spark.sql.session.timeZone")
    spark.conf.set("spark.sql.session.timeZone", "America/New_York")
    yield
    spark.conf.set("spark.sql.session.timeZone", before)


@pytest.fixture
def write(spark: Any, server: ServerProcess, table: str) -> Callable[..., None]:
    def write(*columns: str, mode: str = "append", rows: int = 1, **options: Any) -> None:
        named = {} if "table_column" in options else {"table": table}
        options = {"addr": server.addr, "timestamp": "ts", "create_table": "on", **named, **options}
        frame = spark.range(rows).selectExpr(*columns)
        frame.write.format("questdb-sf").mode(mode).options(**options).save()

    return write


def has_record(server: ServerProcess) -> bool:
    return [RECORD] in server.sql("SELECT table_name FROM tables()")


def recorded(server: ServerProcess, table: str) -> dict[str, list[str]]:
    if not has_record(server):
        return {}
    rows = server.sql(
        f"SELECT column_name, column_type, spark_type, ntz_zone FROM {RECORD} r"
        " JOIN tables() t ON r.table_id = t.id"
        f" WHERE t.table_name = '{table}' AND spark_type IS NOT NULL"
    )
    return {name: rest for name, *rest in rows}


def recorded_ids(server: ServerProcess) -> int:
    return server.sql(f"SELECT count_distinct(table_id) FROM {RECORD}")[0][0]


@pytest.mark.parametrize("nanos", [False, True])
def test_types_come_back(spark, server, table, write, request, nanos) -> None:
    given = {"day": ("DATE", "2024-01-01"), "wall": ("TIMESTAMP_NTZ", "2024-03-10 02:30:00")}
    time = "2024-07-01 12:00:00.123456789"
    if nanos:
        if spark.version < "4.3":
            pytest.skip("Spark has nanosecond timestamps since 4.3")
        spark.conf.set(NANOS, "true")
        request.addfinalizer(lambda: spark.conf.unset(NANOS))
        given = {"day": ("TIMESTAMP_LTZ(9)", time), "wall": ("TIMESTAMP_NTZ(7)", time[:-2])}
    columns = [f"CAST('{text}' AS {kind}) AS {name}" for name, (kind, text) in given.items()]
    write(*columns, timestamp="day", ntz_zone="Europe/Paris")
    write(*columns, timestamp="day")
    if nanos:
        write(columns[0], f"CAST('{time[:-2]}' AS TIMESTAMP_LTZ(9)) AS wall", timestamp="day")
        with pytest.raises(Exception, match="too many digits"):
            write(columns[0], f"CAST('{time}' AS TIMESTAMP_NTZ(9)) AS wall", timestamp="day")
    frame = spark.read.format("questdb-sf").options(addr=server.addr, table=table).load()
    for name, expected in given.items():
        rows = frame.selectExpr(f"upper(typeof({name}))", f"string({name})").collect()
        assert [tuple(row) for row in rows] == [expected] * (3 if nanos else 2)


def test_only_new_time_columns_are_recorded(server, table, write) -> None:
    write(TS, "now() AS old", "id")
    write(TS, DAY, record_types="off")
    dates = (DAY, "DATE '2024-01-01' AS old", "current_date() AS text")
    write(TS, *dates, column_types="text VARCHAR", ntz_zone="UTC")
    assert not has_record(server)

    server.sql(f"ALTER TABLE {table} ADD COLUMN by_hand TIMESTAMP")
    write(
        TS,
        "current_date() AS by_hand",
        "current_date() AS Millis",
        "named_struct('due', current_date()) AS s",
        "localtimestamp() AS `max(t)`",
        column_types="millis DATE, by_hand TIMESTAMP",
        unsupported="flatten",
        column_names="clean",
    )
    kept = {"millis": ["DATE", "DATE", "UTC"], "max_t": NTZ}
    assert recorded(server, table) == {**kept, "s_due": DATE}

    server.sql(f"ALTER TABLE {table} DROP COLUMN s_due")
    server.await_applied(table)
    write(TS, "now() AS s_due")
    assert recorded(server, table) == kept


def test_each_new_table_is_recorded_and_its_predecessor_removed(server, table, write) -> None:
    tables = [f"{table}_{i}" for i in range(3)]
    for zone, entry in (("UTC", NTZ), ("Europe/Paris", PARIS)):
        name = f"concat('{table}_', id % 3) AS name"
        write(name, DAY, WALL, rows=30, table_column="name", timestamp="day", ntz_zone=zone)
        assert [recorded(server, one) for one in tables] == [{"day": DATE, "wall": entry}] * 3
        assert recorded_ids(server) == 3
        for one in tables:
            server.sql(f"DROP TABLE {one}")


def test_an_overwrite_carries_the_record_over(server, table, write) -> None:
    write(TS, DAY, WALL, ntz_zone="Europe/Paris")
    with pytest.raises(Exception, match="time of day"):
        write(TS, "ts AS day", mode="overwrite", allow_truncate="on")
    write(TS, WALL, "current_date() AS added", mode="overwrite", allow_truncate="on")
    assert recorded(server, table) == {"day": DATE, "wall": PARIS, "added": DATE}
    assert recorded_ids(server) == 1
    server.assert_rows(table, "wall", [["2024-07-01T10:00:00.000000Z"]])


@pytest.mark.parametrize("by_column", [False, True])
def test_values_are_cast_to_the_recorded_type(server, table, write, by_column) -> None:
    write(TS, "0 AS n", DAY, WALL, ntz_zone="Europe/Paris")
    where = {"table_column": "name"} if by_column else {}

    def add(n: int, day: str, wall: str, **options: str) -> None:
        name = [f"'{table}' AS name"] if by_column else []
        write(*name, TS, f"{n} AS n", f"{day} AS day", f"{wall} AS wall", **where, **options)

    add(1, "TIMESTAMP_NTZ '2024-07-01 00:00:00'", "TIMESTAMP_NTZ '2024-07-01 12:00:00'")
    add(2, "TIMESTAMP '2024-07-01 00:00:00'", "TIMESTAMP '2024-07-01 12:00:00'")
    add(3, "'2024-07-01T04:00:00Z'", "'2024-07-01T16:00:00Z'", ntz_zone="Europe/Paris")
    add(4, "DATE '2024-07-01'", "DATE '2024-07-02'")
    for code, day, wall, options in [
        (ErrorCode.VALUE_INVALID, "TIMESTAMP '2024-07-01 00:00:00Z'", "now()", {}),
        (ErrorCode.VALUE_INVALID, "current_date()", "TIMESTAMP '2024-03-31 02:30:00'", {}),
        (ErrorCode.CONFIG_CONFLICT, "current_date()", "localtimestamp()", {"ntz_zone": "UTC"}),
    ]:
        with pytest.raises(Exception) as refused:
            add(9, day, wall, **options)
        assert failure(refused.value).code == code
    midnight = "2024-07-01T00:00:00.000000Z"
    noons = [[n, midnight, "2024-07-01T10:00:00.000000Z"] for n in range(4)]
    server.assert_rows(
        table, "n, day, wall", [*noons, [4, midnight, "2024-07-01T22:00:00.000000Z"]]
    )


def test_the_designated_timestamp_is_cast_also_in_a_replay(server, table, write, tmp_path) -> None:
    write(WALL, "1 AS n", timestamp="wall", ntz_zone="Europe/Paris")
    at = "TIMESTAMP '2024-07-01 12:00:00' AS ts"
    write(at, "2 AS n", rows=3)
    write(at, "3.5D AS n", on_row_error="dead_letter", dead_letter_dir=str(tmp_path))
    (letter,) = tmp_path.glob("*.jsonl")
    letter.write_text(letter.read_text().replace('"n":3.5', '"n":3'))
    dead_letters.replay(tmp_path, f"ws::addr={server.addr};")
    noon = "2024-07-01T10:00:00.000000Z"
    server.assert_rows(table, "n, wall", [[n, noon] for n in (1, 2, 2, 2, 3)])


def test_a_stream_records_its_table_again_after_a_drop(spark, server, table, tmp_path) -> None:
    rows = spark.readStream.format("rate-micro-batch").option("rowsPerBatch", 1).load()
    rows.selectExpr(DAY, WALL).writeStream.format("questdb-sf").options(
        addr=server.addr,
        table=table,
        timestamp="wall",
        create_table="on",
        checkpointLocation=str(tmp_path),
    ).start()
    both = sorted([DATE, NTZ])  # the server may have named the designated timestamp
    for _ in range(2):
        eventually("the record", lambda: sorted(recorded(server, table).values()) == both)
        server.await_count(table, 1)
        server.sql(f"DROP TABLE {table}")


def test_a_slot_from_an_outage_is_recorded_by_whoever_sends_it(
    spark, server, table, write, tmp_path: Path
) -> None:
    with Relay(server) as relay:
        stored = {"commit_on": "store", "sf_dir": str(tmp_path), "sender_id": "outage"}
        write(DAY, WALL, timestamp="wall", ntz_zone="Europe/Paris", addr=relay.addr, **stored)
        end_writes(spark)
        relay.open()
        write(TS, table=table + "_other", addr=relay.addr, **stored)
        server.await_count(table, 1)
        assert recorded(server, table) == {"day": DATE, "wall": PARIS}
        end_writes(spark)


def test_a_write_goes_on_without_the_record(server, table, write, spark_log) -> None:
    server.sql(f"CREATE TABLE {RECORD} (other INT)")
    write(TS, DAY, rows=4)
    server.assert_count(table, 4)
    lines = logged(spark_log(), "SPARK_TYPE_NOT_RECORDED")
    assert sum("may not be recorded" in line for line in lines) == 1

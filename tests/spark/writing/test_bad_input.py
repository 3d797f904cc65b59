"""Bad input to the sink sends no rows and raises an error that says what is wrong, where, and what to do."""

from __future__ import annotations

from pathlib import Path
from typing import Any

import pytest

from questdb_sf.errors import QuestDBSfError
from questdb_sf.spark import plan
from tests.harness.server import ServerProcess
from tests.harness.spark import ROW, Feed, assert_refused, feed, finish, row, write_stream

PLAIN = ["id", "name", "value", "ts"]


def base(server: ServerProcess, table: str, **more: str | None) -> dict[str, str]:
    """Valid options with changes. None removes an option."""
    chosen = {"addr": server.addr, "table": table, "timestamp": "ts", "create_table": "on", **more}
    return {name: value for name, value in chosen.items() if value is not None}


def error_of(
    frame: Any, options: dict[str, str], tmp_path: Path, mode: str = "append"
) -> Exception:
    """Returns what a stream with these options raises."""
    with pytest.raises(Exception) as caught:
        finish(write_stream(frame, tmp_path / "checkpoint", options, mode, availableNow=True))
    return caught.value


# What only a query can judge; ``SfOptionsTest`` has the options that are wrong by themselves. Each case has changes of
# the options, more columns, the code, and the values that the error names.
WRONG_QUERIES: dict[str, tuple[dict[str, str | None], list[str], str, list[str]]] = {
    "a misspelt key in connect_string": (
        {"addr": None, "connect_string": "ws::addr=127.0.0.1:1;symbol=name;"},
        [],
        "CONFIG_UNKNOWN_KEY",
        ["symbols"],
    ),
    "token and password": (
        {"username": "me", "password": "p", "token": "t"},
        [],
        "CONFIG_CONFLICT",
        ["token", "username"],
    ),
    "no timestamp": (
        {"timestamp": None, "create_table": "off"},
        [],
        "CONFIG_MISSING",
        ["server_timestamp=on"],
    ),
    "a missing column": ({"symbols": "nam"}, [], "CONFIG_INVALID_VALUE", ["'nam'", "'name'"]),
    "a missing timestamp": ({"timestamp": "time"}, [], "CONFIG_INVALID_VALUE", ["'time'"]),
    "float as timestamp": (
        {"timestamp": "coarse"},
        ["float(value) AS coarse"],
        "TYPE_UNSUPPORTED",
        ["'coarse'", "FLOAT"],
    ),
    "a long table name": ({"table": "t" * 128}, [], "NAME_INVALID", ["128", "127"]),
    "a column name of 64 letters in 128 bytes": (
        {},
        [f"value AS `{'ü' * 64}`"],
        "NAME_INVALID",
        ["ü" * 64, "128", "127"],
    ),
    "a missing table": ({"create_table": "off"}, [], "TABLE_MISSING", ["create_table=on"]),
    "an unknown type": (
        {"column_types": "name UUIDD"},
        [],
        "CONFIG_INVALID_VALUE",
        ["'name'", "UUIDD"],
    ),
    "a struct": (
        {},
        ["named_struct('a', id) AS part"],
        "TYPE_UNSUPPORTED",
        ["'part'", "STRUCT", "unsupported=json", "unsupported=skip"],
    ),
}


@pytest.mark.spark
@pytest.mark.parametrize("case", WRONG_QUERIES)
def test_wrong_queries(
    spark: Any, server: ServerProcess, table: str, tmp_path: Path, case: str
) -> None:
    changes, columns, code, values = WRONG_QUERIES[case]
    frame = feed(tmp_path / "source", 1).stream(spark).selectExpr(*PLAIN, *columns)
    options = base(server, **{"table": table, **changes})
    assert_refused(error_of(frame, options, tmp_path), code, *values)
    assert server.sql("SELECT table_name FROM tables()") == []


@pytest.mark.parametrize(
    ("name", "options", "values"),
    [
        ("DOUBLE[]", {}, ["'name'", "DOUBLE[]", "STRING"]),
        ("VARCHAR", {"require_dedup": "on"}, ["DEDUP", "require_dedup"]),
    ],
)
def test_a_table_that_does_not_fit(spark, server, table, tmp_path, name, options, values):
    server.sql(
        f"CREATE TABLE {table} (name {name}, ts TIMESTAMP) TIMESTAMP(ts) PARTITION BY DAY WAL"
    )
    frame = feed(tmp_path / "source", 1).stream(spark)
    error = error_of(frame, base(server, table, **options), tmp_path)
    assert_refused(error, "TABLE_MISMATCH", table, *values)
    assert server.untouched(table)


@pytest.mark.spark
@pytest.mark.parametrize(
    ("mode", "options", "words"),
    [
        ("complete", {}, ["SPARK_UNSUPPORTED", 'outputMode("append")', "update_keys"]),
        ("update", {}, ["CONFIG_MISSING", "update_keys", 'outputMode("append")']),
        (
            "update",
            {"update_keys": "ts,name", "commit_on": "store", "sf_dir": "DIR"},
            ["CONFIG_CONFLICT", "commit_on=store", "commit_on=ack"],
        ),
    ],
)
def test_output_modes(
    spark: Any,
    server: ServerProcess,
    tmp_path: Path,
    mode: str,
    options: dict[str, str],
    words: list[str],
) -> None:
    """Refuses complete mode, and update mode without upsert keys."""
    source = Feed(tmp_path / "source", ROW)
    source.add([row(n) for n in range(5)])
    frame = source.stream(spark).groupBy("name", "ts").count()
    given = base(server, "bad_mode", **options)
    if "sf_dir" in given:
        given["sf_dir"] = str(tmp_path / "slots")
    assert_refused(error_of(frame, given, tmp_path, mode), *words)
    assert server.untouched("bad_mode")


@pytest.mark.spark
def test_overwrite(spark: Any, server: ServerProcess, tmp_path: Path) -> None:
    """mode("overwrite") replaces the rows unless allow_truncate=off. Columns keep the DataFrame's order."""
    options = base(server, "replaced")

    def write(first: int, mode: str, **more: str | None) -> None:
        frame = spark.range(first, first + 3).selectExpr(
            "id", "timestamp_micros(id) AS ts", "'n' AS name"
        )
        given = {k: v for k, v in {**options, **more}.items() if v is not None}
        frame.write.format("questdb").mode(mode).options(**given).save()

    write(0, "append")
    assert [column[0] for column in server.sql("SHOW COLUMNS FROM replaced")] == [
        "id",
        "ts",
        "name",
    ]
    slots = {"commit_on": "ack", "sf_dir": str(tmp_path), "sender_id": "replaced"}
    many = {"table": None, "table_column": "name"}
    for more, words in (
        ({"allow_truncate": "off"}, "allow_truncate=on"),
        (slots, "sf_dir"),
        (many, "table_column"),
    ):
        with pytest.raises(Exception, match=words):
            write(10, "overwrite", **more)
    server.assert_rows("replaced", "id", [[0], [1], [2]])
    write(20, "overwrite")
    server.assert_rows("replaced", "id", [[20], [21], [22]])


@pytest.mark.spark
@pytest.mark.parametrize("name", ["questdb-sf", "questdb"])
@pytest.mark.parametrize("mode", [None, "errorifexists", "ignore"])
def test_other_save_modes_get_one_sentence(
    spark: Any, server: ServerProcess, name: str, mode: str | None
) -> None:
    frame = spark.range(3).selectExpr("id", "timestamp_micros(id) AS ts")
    with pytest.raises(Exception, match="to replace all rows") as caught:
        frame.write.format(name).mode(mode).options(**base(server, "other_modes")).save()
    (line,) = str(caught.value).splitlines()
    assert line.startswith(f'SPARK_UNSUPPORTED: mode("{mode or "errorifexists"}")')
    assert server.untouched("other_modes")


@pytest.mark.spark
def test_overwrite_forgets_what_a_ttl_kept(spark: Any, server: ServerProcess) -> None:
    """Overwriting deletes the newest row, so the TTL no longer rules out older rows."""
    server.sql(
        "CREATE TABLE replaced_ttl (id LONG, ts TIMESTAMP) TIMESTAMP(ts) PARTITION BY DAY TTL 1 DAY WAL"
    )
    options = base(server, "replaced_ttl")
    for mode, day in (("append", 20), ("overwrite", 10)):
        frame = spark.sql(f"SELECT 1L AS id, TIMESTAMP '2026-01-{day} 00:00:00' AS ts")
        writer = frame.write.format("questdb-sf").mode(mode).options(**options)
        writer.option("allow_truncate", "on").save()
    server.assert_rows("replaced_ttl", "day(ts)", [[10]])


@pytest.mark.spark
def test_a_plan_says_types_and_creates_nothing(spark: Any, server: ServerProcess) -> None:
    frame = spark.range(3).selectExpr("id", "timestamp_micros(id) AS ts", "'n' AS name")
    options = base(server, "planned")
    missing = plan(frame, {**options, "symbols": "name"})
    assert [(column.name, column.questdb_type) for column in missing.columns] == [
        ("id", "LONG"),
        ("ts", "TIMESTAMP"),
        ("name", "SYMBOL"),
    ]
    assert missing.table == "missing"
    assert missing.create is not None
    with pytest.raises(RuntimeError, match="does not exist"):
        server.sql("SELECT * FROM planned")
    server.sql(missing.create)
    there = plan(frame, options)  # a string maps to the live table's SYMBOL
    assert (there.table, there.columns[2].questdb_type) == ("there", "SYMBOL")
    with pytest.raises(QuestDBSfError, match="TABLE_MISMATCH"):
        plan(frame.selectExpr("ts AS id", "ts"), options)


@pytest.mark.spark
def test_no_table_of_sparks_own_catalog(spark: Any) -> None:
    """Spark 3.5 does not ask the source before it creates a table, so there the first use fails."""
    words = "SPARK_UNSUPPORTED.*QuestDbCatalog" if spark.version >= "4" else "questdb|zombie"
    for statement in (
        "CREATE TABLE zombie (id LONG) USING `questdb-sf`",
        "CREATE TABLE zombie USING questdb OPTIONS (table 'x') AS SELECT 1 AS id",
    ):
        with pytest.raises(Exception, match=words):
            spark.sql(statement)
            spark.table("zombie").collect()
        spark.sql("DROP TABLE IF EXISTS zombie")


def test_continuous_trigger(spark: Any, server: ServerProcess, tmp_path: Path) -> None:
    """The error lists the supported triggers."""
    frame = spark.readStream.format("rate").load().selectExpr("value AS id", "timestamp AS ts")
    with pytest.raises(Exception, match="SPARK_UNSUPPORTED") as caught:
        write_stream(
            frame, tmp_path / "checkpoint", base(server, "bad_trigger"), continuous="1 second"
        ).awaitTermination(60)
    assert "availableNow" in str(caught.value)
    assert server.untouched("bad_trigger")


def test_a_value_that_questdb_cannot_hold(spark, server, table):
    """The task's earlier rows are not sent either. ``ConversionsTest`` has the other such values."""
    frame = spark.range(0, 5, 1, 1).selectExpr(
        "IF(id = 3, 300, 1) AS x", "timestamp_micros(id) AS ts"
    )
    options = base(server, table, column_types="x BYTE")
    with pytest.raises(Exception) as caught:
        frame.write.format("questdb-sf").mode("append").options(**options).save()
    assert_refused(
        caught.value, "VALUE_INVALID", f"'{table}'", "'x'", "row 4 of partition 0", "300", "BYTE"
    )
    assert server.untouched(table)


@pytest.mark.parametrize(("ts", "shown"), [(None, "null"), ("1969-12-31T23:59:59Z",) * 2])
def test_designated_timestamps_that_questdb_refuses(spark, server, table, tmp_path, ts, shown):
    """In a stream, the error names the batch too."""
    source = Feed(tmp_path / "source", ROW)
    source.add([row(n, ts=ts) if n == 3 else row(n) for n in range(5)])
    error = error_of(source.stream(spark), base(server, table), tmp_path)
    assert_refused(error, "VALUE_INVALID", f"'{table}'", "'ts'", "row 4", "batch 0", shown)
    assert server.untouched(table)

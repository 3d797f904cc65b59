"""Spark types and options that the sink converts or refuses.

JUnit runs on Spark 3.5, so the newer types and Python's own are tested here. ``ConversionsTest`` has the others, and
``test_edge_values`` the plain cases.
"""

from __future__ import annotations

import datetime
from collections.abc import Iterator
from dataclasses import dataclass, field
from typing import Any

import pytest

from tests.harness.points import Point
from tests.harness.server import ServerProcess
from tests.harness.spark import assert_refused


@dataclass
class Case:
    """The values of column ``x``, the expected column type and the expected SQL output."""

    spark_type: str
    values: list[Any]
    column: str
    shown: list[Any]
    options: dict[str, str] = field(default_factory=dict)
    made_by: str = "x"
    """An expression that converts the value, for types that pyspark cannot construct."""
    since: tuple[int, int] = (3, 5)
    """The first Spark version with this type."""


def named(target: str, **more: str) -> dict[str, str]:
    return {"column_types": f"x {target}", **more}


FINE = "2024-02-29T23:59:59.123456789Z"
CASES = {
    "timestamp_ntz in a zone": Case(
        "TIMESTAMP_NTZ",
        # The second value is ambiguous because of DST. The earlier instant wins.
        [datetime.datetime(2024, 7, 1, 12), datetime.datetime(2024, 10, 27, 2, 30)],
        "TIMESTAMP",
        ["2024-07-01T10:00:00.000000Z", "2024-10-27T00:30:00.000000Z"],
        {"ntz_zone": "Europe/Paris"},
    ),
    "timestamp of nanoseconds": Case(
        "STRING",
        [FINE, "1969-12-31T23:59:59.999999999Z", "1700-03-01T00:00:00.000000001Z", None],
        "TIMESTAMP_NS",
        [FINE, "1969-12-31T23:59:59.999999999Z", "1700-03-01T00:00:00.000000001Z", None],
        made_by="CAST(x AS TIMESTAMP_LTZ(9))",
        since=(4, 3),
    ),
    "timestamp of nanoseconds as TIMESTAMP": Case(
        "STRING",
        ["2500-01-01T00:00:00.000001Z", None],
        "TIMESTAMP",
        ["2500-01-01T00:00:00.000001Z", None],
        named("TIMESTAMP"),
        made_by="CAST(x AS TIMESTAMP_LTZ(7))",
        since=(4, 3),
    ),
    "timestamp_ntz of nanoseconds": Case(
        "STRING",
        ["2024-07-01T12:00:00.000000001", "2024-10-27T02:30:00.999999999", None],
        "TIMESTAMP_NS",
        ["2024-07-01T10:00:00.000000001Z", "2024-10-27T00:30:00.999999999Z", None],
        {"ntz_zone": "Europe/Paris"},
        made_by="CAST(x AS TIMESTAMP_NTZ(9))",
        since=(4, 3),
    ),
    "timestamp_ntz of nanoseconds as DATE": Case(
        "STRING",
        ["2500-01-01T00:00:00.001", None],
        "DATE",
        ["2500-01-01T00:00:00.001Z", None],
        named("DATE"),
        made_by="CAST(x AS TIMESTAMP_NTZ(9))",
        since=(4, 3),
    ),
    "timestamps of nanoseconds as JSON": Case(
        "STRING",
        [FINE],
        "VARCHAR",
        [f'{{"l":"{FINE}","n":"{FINE[:-1]}"}}'],
        {"unsupported": "json"},
        made_by="named_struct('l', CAST(x AS TIMESTAMP_LTZ(9)), 'n', CAST(x AS TIMESTAMP_NTZ(9)))",
        since=(4, 3),
    ),
    "intervals as JSON": Case(
        "INT",
        [14, None],
        "VARCHAR",
        ['{"m":14,"d":14000000}', '{"m":null,"d":null}'],
        {"unsupported": "json"},
        made_by="named_struct('m', make_ym_interval(0, x), 'd', make_dt_interval(0, 0, 0, x))",
    ),
    "char(n) and varchar(n)": Case(
        "STRING",
        ["ab", None],
        "VARCHAR",
        ["ab   ", None],
        made_by="CAST(x AS CHAR(5))",
        since=(4, 3),
    ),
    "collated string": Case(
        "STRING",
        ["Ab", None],
        "VARCHAR",
        ["Ab", None],
        made_by="x COLLATE UNICODE_CI",
        since=(4, 0),
    ),
    "variant as JSON": Case(
        "STRING",
        ['{"a":[1,2.5,null,"ü"]}', "null", None],
        "VARCHAR",
        ['{"a":[1,2.5,null,"ü"]}', "null", None],
        {"unsupported": "json"},
        made_by="parse_json(x)",
        since=(4, 0),
    ),
    "variants in an array as JSON": Case(
        "STRING",
        ['{"a":1}', None],
        "VARCHAR",
        ['[{"a":1}]', "[null]"],
        {"unsupported": "json"},
        made_by="array(parse_json(x))",
        since=(4, 0),
    ),
    "time as LONG": Case(
        "STRING",
        ["00:00:00", "23:59:59.123456", None],
        "LONG",
        [0, 86_399_123_456, None],
        named("LONG"),
        made_by="CAST(x AS TIME(6))",
        since=(4, 3),
    ),
    "time in a struct as JSON": Case(
        "STRING",
        ["00:00:01", None],
        "VARCHAR",
        ['{"t":1000000000}', '{"t":null}'],
        {"unsupported": "json"},
        made_by="named_struct('t', CAST(x AS TIME(6)))",
        since=(4, 3),
    ),
}

NEWER_TYPES = {
    "spark.sql.timeType.enabled": "true",
    "spark.sql.timestampNanosTypes.enabled": "true",
    # Otherwise Spark converts CHAR(n) to STRING before the sink sees it.
    "spark.sql.preserveCharVarcharTypeInfo": "true",
}


@pytest.fixture
def newer_types(spark: Any) -> Iterator[None]:
    """Enables the Spark types that are off by default."""
    for key, value in NEWER_TYPES.items():
        spark.conf.set(key, value)
    yield
    for key in NEWER_TYPES:
        spark.conf.unset(key)


def needs_spark(since: tuple[int, int]) -> None:
    """Skips the test on Spark versions before ``since``."""
    import pyspark

    if tuple(int(part) for part in pyspark.__version__.split(".")[:2]) < since:
        pytest.skip(f"Spark has it from {since[0]}.{since[1]} on")


@pytest.mark.oldest_spark
@pytest.mark.spark
@pytest.mark.parametrize("name", CASES)
@pytest.mark.usefixtures("newer_types")
def test_conversions(spark: Any, server: ServerProcess, table: str, name: str) -> None:
    """Checks the created column's type and every value."""
    case = CASES[name]
    needs_spark(case.since)
    frame = spark.createDataFrame(list(enumerate(case.values)), f"n INT, x {case.spark_type}")
    ts = "timestamp_micros(1704067200000000 + n) AS ts"
    frame = frame.selectExpr("n", f"{case.made_by} AS x", ts)
    options = {"addr": server.addr, "table": table, "timestamp": "ts", "create_table": "true"}
    writer = frame.coalesce(1).write.format("questdb-sf").mode("append")
    writer.options(**options, **case.options).save()
    server.assert_count(table, len(case.values))
    kind = server.sql(f"SELECT type FROM table_columns('{table}') WHERE \"column\" = 'x'")[0][0]
    rows = server.sql(f"SELECT x FROM {table} ORDER BY n")
    assert (kind, [row[0] for row in rows]) == (case.column, case.shown)


POINT = "tests.harness.points.PointType (user-defined, stored as ARRAY<DOUBLE>)"
REFUSED: dict[str, tuple[str, tuple[int, int], str, str]] = {
    "variant": ("parse_json('1')", (4, 0), "VARIANT", "unsupported=json"),
    "time": ("CAST('01:02:03' AS TIME(6))", (4, 3), "TIME(6)", "[LONG]"),
    "user-defined type": ("point", (3, 5), POINT, "UDF"),
    "user-defined type in an array": ("array(point)", (3, 5), "ARRAY<", POINT),
}


@pytest.mark.spark
@pytest.mark.parametrize("name", REFUSED)
@pytest.mark.usefixtures("newer_types")
def test_types_that_are_refused(spark: Any, server: ServerProcess, table: str, name: str) -> None:
    """The error names the column, its type and a remedy, and no table is created."""
    expression, since, kind, advice = REFUSED[name]
    needs_spark(since)
    frame = spark.createDataFrame([(Point(1.0, 2.0),)], ["point"])
    frame = frame.selectExpr(f"{expression} AS x", "timestamp_micros(1704067200000000) AS ts")
    writer = (
        frame.write.format("questdb-sf")
        .mode("append")
        .options(addr=server.addr, table=table, timestamp="ts", create_table="true")
    )
    with pytest.raises(Exception, match="TYPE_UNSUPPORTED") as caught:
        writer.save()
    assert_refused(caught.value, "TYPE_UNSUPPORTED", "'x'", kind, advice)
    assert server.sql(f"SELECT count() FROM tables() WHERE table_name = '{table}'") == [[0]]


REFUSED_BY_ROW = {
    "time": ("TIME'01:02:03.123456789'", "LONG", "microseconds"),
    "timestamp": (
        f"CAST('{FINE}' AS TIMESTAMP_LTZ(9))",
        "TIMESTAMP",
        FINE,
    ),
    "timestamp as DATE": (
        "CAST('2024-01-01T00:00:00.000001' AS TIMESTAMP_NTZ(9))",
        "DATE",
        "DATE",
    ),
    "late timestamp": ("CAST('2262-04-12' AS TIMESTAMP_LTZ(9))", "TIMESTAMP_NS", "2262-04-12"),
}
"""The value, the column type and an expected error fragment."""


@pytest.mark.parametrize("name", REFUSED_BY_ROW)
@pytest.mark.usefixtures("newer_types")
def test_times_that_the_column_cannot_hold_are_refused_by_row(
    spark: Any, server: ServerProcess, name: str
) -> None:
    needs_spark((4, 3))
    value, target, why = REFUSED_BY_ROW[name]
    frame = spark.sql(f"SELECT {value} AS x, timestamp_micros(1704067200000000) AS ts")
    writer = (
        frame.write.format("questdb-sf")
        .mode("append")
        .options(
            addr=server.addr,
            table="fine_" + name.replace(" ", "_"),
            timestamp="ts",
            create_table="true",
            **named(target),
        )
    )
    with pytest.raises(Exception, match="VALUE_INVALID") as caught:
        writer.save()
    assert_refused(caught.value, "VALUE_INVALID", "'x'", why)


@pytest.mark.usefixtures("newer_types")
def test_a_designated_timestamp_of_nanoseconds(spark: Any, server: ServerProcess) -> None:
    """Creates a TIMESTAMP_NS column. An existing column of either unit gets the exact value, or the write fails."""
    needs_spark((4, 3))
    kind = "SELECT type FROM table_columns('{}') WHERE designated"
    server.sql("CREATE TABLE fine_old (x INT, ts TIMESTAMP) TIMESTAMP(ts) PARTITION BY DAY WAL")

    def write(table: str, time: str, spark_type: str) -> None:
        frame = spark.sql(f"SELECT 1 AS x, CAST('{time}' AS {spark_type}) AS ts")
        options = {"addr": server.addr, "table": table, "timestamp": "ts", "create_table": "true"}
        frame.write.format("questdb-sf").options(**options).mode("append").save()

    write("fine_new", FINE, "TIMESTAMP_LTZ(9)")
    write("fine_new", "2024-03-01T00:00:00.000000001", "TIMESTAMP_NTZ(9)")
    assert server.sql(kind.format("fine_new")) == [["TIMESTAMP_NS"]]
    server.assert_count("fine_new", 2)
    assert server.sql("SELECT ts FROM fine_new") == [[FINE], ["2024-03-01T00:00:00.000000001Z"]]

    write("fine_old", "2024-03-01T00:00:00.000001", "TIMESTAMP_LTZ(9)")
    with pytest.raises(Exception, match="VALUE_INVALID") as caught:
        write("fine_old", FINE, "TIMESTAMP_LTZ(9)")
    assert_refused(caught.value, "VALUE_INVALID", "'ts'", FINE)
    server.assert_count("fine_old", 1)
    assert server.sql("SELECT ts FROM fine_old") == [["2024-03-01T00:00:00.000001Z"]]

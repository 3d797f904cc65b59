"""Results are the same with the extension, without it, and when any lookup of Spark's internals fails."""

from __future__ import annotations

import re

import pytest

from tests.harness.spark import feed, finish, time_zone, write_stream
from tests.harness.warning_codes import logged
from tests.spark.reading.test_isolation import DAY, append, create

pytestmark = pytest.mark.spark
SETTING = "spark.questdb.disabledHooks"
EXTENSION = ("plan", "pushdown")
LOOKUPS = ("statement", "stream", "lineage", "rows", "cache", "display")
SETUPS = {
    "extension": (),
    "no extension": EXTENSION,
    "only the extension": LOOKUPS,
    "nothing": EXTENSION + LOOKUPS,
}
NIGHTLY, OLDEST_SPARK = pytest.mark.nightly, pytest.mark.oldest_spark


def in_each_setup(marks):
    """Runs a test with each set of disabled hooks. ``marks`` has the markers of single setups."""
    cases = [pytest.param(SETUPS[name], id=name, marks=marks.get(name, ())) for name in SETUPS]
    cases += [pytest.param((*EXTENSION, hook), id=f"no {hook}", marks=NIGHTLY) for hook in LOOKUPS]
    return pytest.mark.parametrize("disabled", cases, indirect=True)


@pytest.fixture
def disabled(spark, request):
    spark.conf.set(SETTING, ",".join(request.param))
    yield set(request.param)
    spark.conf.unset(SETTING)
    # A hook that fails by itself changes no result, so only the log shows it.
    log = (spark.work / "spark.log").read_text(errors="replace")
    assert [line for line in logged(log, "SPARK_HOOK_FAILED") if SETTING not in line] == []


@pytest.fixture
def name(spark, server, table):
    """A table of 600 rows, by its name in a catalog."""
    create(server, table)
    key = "spark.sql.catalog.hooks"
    spark.conf.set(key, "org.questdbsf.spark.QuestDbCatalog")
    spark.conf.set(f"{key}.addr", server.addr)
    spark.conf.set(f"{key}.tasks", "6")
    return f"hooks.{table}"


def counts(spark, tmp_path):
    from pyspark.sql import functions as f

    rows = feed(tmp_path / "feed", batches=1, size=6).stream(spark)
    groups = f.window("ts", "1 hour"), (rows.id % 2).alias("two"), (rows.id % 3).alias("three")
    return rows.groupBy(*groups).agg(f.count("*").alias("n"), f.max("ts").alias("newest"))


def update(frame, checkpoint, server, table, **options):
    chosen = {"addr": server.addr, "table": table, "create_table": "on", **options}
    finish(write_stream(frame, checkpoint, chosen, "update", availableNow=True))


@in_each_setup({"no extension": [NIGHTLY, OLDEST_SPARK], "only the extension": NIGHTLY})
def test_no_write_reads_its_own_rows(spark, server, table, name, disabled, tmp_path):
    later = f"ts + {DAY} AS ts", "n"
    spark.sql(f"CREATE TABLE {name}_b (ts TIMESTAMP, n LONG)")
    spark.sql(
        f"FROM {name} INSERT INTO {name}_b SELECT * INSERT INTO {name} SELECT {', '.join(later)}"
    )
    server.assert_count(table, 1200)
    server.assert_count(f"{table}_b", 600)

    source = spark.table(name)
    of_rdd = spark._jsparkSession.createDataFrame(source._jdf.rdd(), source._jdf.schema())
    append(type(source)(of_rdd, spark).selectExpr(*later), server, table)
    server.assert_count(table, 2400)

    server.sql(f"ALTER TABLE {table}_b DEDUP ENABLE UPSERT KEYS(ts, n)")
    one = feed(tmp_path / "feed", batches=1, size=1).stream(spark).select("id")
    joined = spark.table(f"{name}_b").join(one.hint("broadcast"), one.id >= 0).selectExpr(*later)
    writer = joined.writeStream.option("checkpointLocation", str(tmp_path / "checkpoint"))
    writer.toTable(f"{name}_b").processAllAvailable()
    server.assert_count(f"{table}_b", 1200)


@in_each_setup({"extension": NIGHTLY, "only the extension": OLDEST_SPARK})
def test_update_mode_keeps_its_rules(spark, server, table, disabled, tmp_path):
    frame = counts(spark, tmp_path)
    words = ".*QuestDbExtensions" if {"plan", "stream"} <= disabled else "outputMode"
    with pytest.raises(Exception, match=f"CONFIG_MISSING: {words}.*needs update_keys"):
        update(frame, tmp_path / "a", server, table, timestamp="window.start")
    update(frame, tmp_path / "b", server, table, timestamp="window.start", update_keys="two,three")
    server.assert_count(table, 6)


@in_each_setup({"only the extension": NIGHTLY})
def test_pushdown_and_the_cache_keep_results(spark, name, disabled):
    with time_zone(spark, "Etc/GMT+6"):
        days = spark.sql(f"SELECT avg(n) FROM {name} GROUP BY date_trunc('day', ts)").collect()
    assert sorted(row[0] for row in days) == [13, 75.5, 175.5, 275.5, 375.5, 475.5, 563]
    assert spark.sql(f"SELECT sum(n) FROM {name} JOIN range(4) ON n = id").first()[0] == 6
    other = name.replace(".", ".public.")
    try:
        assert spark.table(other).cache().count() == 600
        spark.sql(f"INSERT INTO {name} SELECT timestamp_seconds(0) AS ts, 0L AS n")
        assert spark.table(other).count() == 601
    finally:
        spark.catalog.clearCache()


@in_each_setup({})
def test_columns_are_matched_or_the_insert_is_refused(spark, server, table, name, disabled):
    insert = f"INSERT INTO {name} BY NAME SELECT 0L AS n, timestamp_seconds(0) AS ts"
    if {"plan", "statement"} <= disabled:
        with pytest.raises(Exception, match=r"SPARK_UNSUPPORTED.*by name or by position"):
            spark.sql(insert)
    else:
        spark.sql(insert)
        server.assert_count(table, 601)


@pytest.mark.oldest_spark
def test_no_insert_reads_the_rows_of_another(spark, server, table, name):
    spark.sql(f"CREATE TABLE {name}_b (ts TIMESTAMP, n LONG)")
    own = f"INSERT INTO {name} SELECT ts + {DAY}, n"
    with pytest.raises(Exception, match=r"SPARK_UNSUPPORTED.*multi-insert"):
        spark.sql(f"FROM {name} {own} {own}")
    spark.sql(f"WITH w AS (TABLE {name}) FROM w {own} INSERT INTO {name}_b SELECT *")
    server.assert_count(table, 1200)
    server.assert_count(f"{table}_b", 600)


def test_refused_statements_are_named(spark, name):
    for statement in (
        f"UPDATE {name} SET n = 1 WHERE n = 2",
        f"MERGE INTO {name} t USING {name} s ON t.ts = s.ts WHEN MATCHED THEN UPDATE SET *",
    ):
        with pytest.raises(Exception, match=f"SPARK_UNSUPPORTED.*run {statement.split()[0]} on"):
            spark.sql(statement)


def test_a_column_may_be_qualified_by_the_namespace(spark, table, name):
    spark.sql("USE hooks")
    try:
        assert spark.sql(f"SELECT max(public.{table}.n) FROM {table}").first()[0] == 600
    finally:
        spark.sql("USE spark_catalog.default")


@pytest.mark.parametrize(
    ("disabled", "timestamp", "keys", "words"),
    [
        ((), "window.start", "TWO,three", None),
        ((), "window.end", "two", "differ only in [three]"),
        (EXTENSION, "newest", "two,three", "changes [newest]"),
    ],
    indirect=["disabled"],
)
def test_keys_that_are_not_the_grouping_are_rejected(
    spark, server, table, tmp_path, disabled, timestamp, keys, words
):
    options = {"timestamp": timestamp, "update_keys": keys, "unsupported": "flatten"}
    arguments = counts(spark, tmp_path), tmp_path / "checkpoint", server, table
    if words is None:
        update(*arguments, **options)
        server.assert_count(table, 6)
        return
    with pytest.raises(Exception, match=f"KEYS_DIFFER_FROM_GROUPING.*{re.escape(words)}"):
        update(*arguments, **options)
    assert server.sql(f"SELECT 1 FROM tables() WHERE table_name = '{table}'") == []


def test_the_table_column_keeps_groups_apart(spark, server, table, tmp_path):
    frame = counts(spark, tmp_path).selectExpr("window", "n", f"'{table}_' || three AS target")
    options = {"timestamp": "window.start", "update_keys": "n", "table_column": "target"}
    options |= {"addr": server.addr, "create_table": "on"}
    with pytest.raises(Exception, match=r"differ only in \[two\] "):
        finish(write_stream(frame, tmp_path / "checkpoint", options, "update", availableNow=True))


@pytest.mark.parametrize(
    ("disabled", "health"),
    [
        (("plan", "queries", "walk", "bytes", "hadoop"), "ok"),
        (("plan", "mode", "checkpoint"), "unknown whether rows were lost"),
    ],
    indirect=["disabled"],
)
def test_a_plain_stream_needs_no_extra(spark, server, table, tmp_path, disabled, health):
    rows = feed(tmp_path / "feed", batches=1, size=6).stream(spark)
    options = {"addr": server.addr, "table": table, "create_table": "on", "timestamp": "ts"}
    frame = rows.selectExpr("ts", "concat('é', id) AS text")
    query = write_stream(frame, tmp_path / "checkpoint", options, availableNow=True)
    finish(query)
    server.assert_rows(table, "text", [[f"é{i}"] for i in range(6)])
    assert query.lastProgress["sink"]["metrics"]["health"].startswith(health)

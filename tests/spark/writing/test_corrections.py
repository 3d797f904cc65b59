"""A refusal shows the corrected statement. Each test runs that statement as it is shown."""

from __future__ import annotations

import pytest
from pyspark.errors import AnalysisException, IllegalArgumentException, PySparkException
from pyspark.sql.functions import expr

from questdb_sf.errors import ConfigError
from questdb_sf.spark import SinkOptions
from tests.harness.spark import assert_refused, feed, finish

pytestmark = pytest.mark.spark

SECRET = "hunter2"
UNKNOWN, CONFLICT, UNSUPPORTED = "CONFIG_UNKNOWN_KEY", "CONFIG_CONFLICT", "SPARK_UNSUPPORTED"
CATALOG = "org.questdbsf.spark.QuestDbCatalog"
IDS = [[0], [1], [2]]


def refusal(attempt, *arguments, **options):
    with pytest.raises(PySparkException) as caught:
        attempt(*arguments, **options)
    assert SECRET not in str(caught.value)
    return caught.value


def run_shown(error, **variables):
    """Runs the error's last statement, and returns the value of its last call."""
    _, found, statement = str(error).rpartition(" run: ")
    assert found, error
    names = {"password": SECRET, "expr": expr, **variables}
    *_, result = (eval(call, names) for call in statement.split("; "))
    return result


def time_of(server):
    return server.sql("SELECT designatedTimestamp FROM tables() WHERE table_name = 't'")[0][0]


@pytest.fixture
def df(spark):
    return spark.range(0, 3, 1, 1).selectExpr("id", "timestamp_seconds(id) AS ts")


@pytest.fixture
def old_rows(server):
    server.sql("CREATE TABLE t (id LONG, ts TIMESTAMP) TIMESTAMP(ts) PARTITION BY DAY WAL")
    server.sql("INSERT INTO t VALUES (8, '1970-01-01T01:00:00Z'), (9, '1970-02-01T00:00:00Z')")


@pytest.fixture
def catalog(spark, server, table):
    """A catalog with a login, under a name that no other test has."""
    settings = {"": CATALOG, ".addr": server.addr, ".username": "admin", ".password": SECRET}
    for key, value in settings.items():
        spark.conf.set(f"spark.sql.catalog.{table}{key}", value)
    return table


OURS = {"addr": "{}", "table": "t"}
APPEND = OURS | {"mode": "append"}
FIRST_WRITES = {
    "no mode": (UNSUPPORTED, OURS),
    "no table yet": ("TABLE_MISSING", APPEND),
    "no options": ("CONFIG_MISSING", {}),
    "overwrite": (UNSUPPORTED, OURS | {"mode": "overwrite"}),
    "partitionBy": (CONFLICT, APPEND | {"partitionBy": "ts"}),
    "JDBC": (
        UNKNOWN,
        {
            "url": f"jdbc:questdb://{{}}/qdb?user=admin&password={SECRET}",
            "dbtable": "t",
            "driver": "d",
            "batchsize": "9",
        },
    ),
    "Parquet": (UNKNOWN, {"addr": "{}", "path": "/data/t", "compression": "snappy"}),
    "Kafka": (UNKNOWN, {"kafka.bootstrap.servers": "{}", "topic": "t", "kafka.acks": "all"}),
    "MongoDB": (
        UNKNOWN,
        {
            "connection.uri": "mongodb://{}",
            "database": "d",
            "collection": "t",
            "idFieldList": "id",
            "operationType": "replace",
        },
    ),
    "client": (
        UNKNOWN,
        {
            "conf": f"http::addr={{}};username=admin;password={SECRET};",
            "table_name": "t",
            "at": "ts",
            "symbols": "auto",
        },
    ),
}


@pytest.mark.parametrize("case", FIRST_WRITES)
def test_a_first_write_takes_one_correction(df, server, case):
    code, options = FIRST_WRITES[case]
    given = {key: value.format(server.addr) for key, value in options.items()}
    error = refusal(df.write.format("questdb-sf").save, **given)
    assert_refused(error, code, "create_table=on", "timestamp")
    assert server.sql("SELECT table_name FROM tables()") == []
    run_shown(error, df=df, addr=server.addr, table="t")
    server.assert_rows("t", "id", IDS)
    assert time_of(server) == "ts"


@pytest.mark.oldest_spark
def test_sparks_own_refusals_keep_their_types(spark, df, server, old_rows):
    writer = df.write.format("questdb-sf").options(addr=server.addr, table="t")
    with pytest.raises(AnalysisException, match=r'"t"\)\.save\(\)$'):
        writer.save()
    with pytest.raises(IllegalArgumentException, match="partition_by"):
        writer.save(mode="append", partitionBy="ts")
    spark.sql(f"CREATE TEMP VIEW reads USING questdb OPTIONS (addr '{server.addr}', table 't')")
    with pytest.raises(AnalysisException, match=r"INSERT INTO questdb\.TABLE"):
        spark.sql("INSERT INTO reads VALUES (1, now())")
    spark.catalog.dropTempView("reads")


def test_columns_are_corrected_too_and_the_user_chooses_among_times(df, server):
    rows = df.selectExpr("*", "ts AS seen", "named_struct('a', id) AS part", "id AS `avg(v)`")
    error = refusal(rows.write.format("questdb-sf").save, addr=server.addr, dbtable="t")
    assert_refused(error, UNKNOWN, "[ts, seen]")
    run_shown(error, df=rows, timestamp="seen")
    server.assert_rows("t", "part_a + avg_v", [[0], [2], [4]])
    assert time_of(server) == "seen"


@pytest.mark.parametrize(
    "option",
    [
        {"dedup_keys": "id"},
        {"txnAppId": "a"},
        {"replaceWhere": "id = 1"},
        {"at": "absent"},
        {"require_dedup": "on"},
    ],
)
def test_no_statement_is_shown_that_would_fail_or_mean_less(df, server, old_rows, option):
    error = refusal(df.write.format("questdb-sf").save, addr=server.addr, dbtable="t", **option)
    assert_refused(error, UNKNOWN, "Also")
    assert " run: " not in str(error)


@pytest.mark.parametrize("key", ["primaryKey", "dedup_keys"])
def test_keys_are_not_lost_on_an_unchecked_table(df, server, old_rows, key):
    error = refusal(df.write.format("questdb-sf").save, url=server.addr, table="t", **{key: "id"})
    assert "require_dedup" in str(refusal(run_shown, error, df=df))
    server.assert_count("t", 2)


def test_an_overwrite_stays_one(df, server, old_rows):
    writer = df.write.format("questdb-sf").mode("overwrite")
    run_shown(refusal(writer.save, addr=server.addr, dbtable="t", truncate=True), df=df)
    server.assert_rows("t", "id", IDS)


@pytest.fixture
def fresh(spark, monkeypatch):
    """An active session of its own, for a statement that adds a catalog."""
    session = spark.newSession()
    spark._jvm.SparkSession.setActiveSession(session._jsparkSession)
    monkeypatch.setattr(type(spark), "_instantiatedSession", session)
    yield session
    spark._jvm.SparkSession.setActiveSession(spark._jsparkSession)


def test_replace_where_keeps_the_other_rows(fresh, server, old_rows):
    rows = fresh.range(0, 3, 1, 1).selectExpr("id", "timestamp_seconds(id) AS ts")
    writer = rows.write.format("questdb-sf").mode("overwrite")
    error = refusal(writer.save, addr=server.addr, table="t", replaceWhere="ts < '1970-01-15'")
    run_shown(error, df=rows, spark=fresh)
    server.assert_rows("t", "id", [*IDS, [9]])


def test_replace_where_in_the_catalog(df, server, old_rows, catalog):
    save = df.write.mode("overwrite").saveAsTable
    run_shown(refusal(save, f"{catalog}.t", replaceWhere="ts < '1970-01-15'"), df=df)
    server.assert_rows("t", "id", [*IDS, [9]])


@pytest.mark.parametrize("way", ["shortest", "no checkpoint", "txnAppId", "toTable"])
def test_a_first_stream(spark, server, catalog, tmp_path, way):
    rows = feed(tmp_path / "feed", 1, 3).stream(spark)
    writer = rows.writeStream.format("questdb-sf").trigger(availableNow=True)
    writer.options(addr=server.addr, checkpointLocation=str(tmp_path / "checkpoint"))
    start = {
        "shortest": lambda: writer.start(table="t"),
        "no checkpoint": lambda: rows.writeStream.start("t", "questdb-sf", addr=server.addr),
        "txnAppId": lambda: writer.start(topic="t", txnAppId="a"),
        "toTable": lambda: writer.toTable(f"{catalog}.t", mergeSchema=True),
    }[way]
    query = run_shown(
        refusal(lambda: finish(start())), df=rows, checkpointlocation=str(tmp_path / "own")
    )
    query.processAllAvailable()
    query.stop()
    server.assert_rows("t", "id", IDS)


def test_a_first_save_as_table_in_foreach_batch_leads_to_exactly_once(
    spark, server, catalog, tmp_path
):
    def write(batch, _):
        save = batch.write.mode("append").saveAsTable
        error = refusal(save, f"{catalog}.t", exactly_once="on")
        assert_refused(error, CONFLICT, "table 't'")
        run_shown(error, df=batch)

    writer = feed(tmp_path / "feed", 1, 3).stream(spark).writeStream.foreachBatch(write)
    finish(writer.trigger(availableNow=True).start(checkpointLocation=str(tmp_path / "checkpoint")))
    server.assert_rows("t", "id", IDS)
    assert server.sql("SELECT count() FROM t WHERE sf_row_id IS NOT NULL") == [[3]]


def test_writes_of_the_catalog(df, server, catalog):
    for rows in (df, df.selectExpr("*", "1 AS more")):
        save = rows.write.mode("append").saveAsTable
        error = refusal(save, f"{catalog}.t", addr=server.addr, mergeSchema=True)
        assert_refused(error, CONFLICT, "new_columns=add")
        run_shown(error, df=rows)
    server.assert_count("t", 6)


def test_reads(spark, server, old_rows, catalog):
    subquery = '(SELECT "id"\nFROM t WHERE id > 8) AS q'
    error = refusal(spark.read.format("questdb-sf").load, url=server.addr, dbtable=subquery)
    assert [row.id for row in run_shown(error, spark=spark).collect()] == [9]
    reader = spark.read.options(partitionColumn="id", numPartitions=2, fetchsize=10)
    error = refusal(lambda: reader.table(f"{catalog}.t").collect())
    assert [row.id for row in run_shown(error, spark=spark).collect()] == [8, 9]


def test_the_settings_of_a_catalog(spark, server, old_rows, table):
    settings = {"": CATALOG, ".url": server.addr, ".driver": "d", ".user": "admin", ".pwd": SECRET}
    for key, value in settings.items():
        spark.conf.set(f"spark.sql.catalog.{table}{key}", value)
    run_shown(refusal(spark.table, f"{table}.t"), spark=spark)
    assert spark.table(f"{table}.t").columns == ["id", "ts"]


@pytest.mark.oldest_spark
def test_a_session_without_the_catalog(fresh, server, old_rows):
    run_shown(refusal(fresh.sql, "SELECT * FROM questdb.t"), spark=fresh, addr=server.addr)
    assert fresh.sql("SELECT * FROM questdb.t").columns == ["id", "ts"]
    assert " run: " not in str(refusal(fresh.sql, "SELECT * FROM questdb.absent"))


def test_sink_options_name_each_equivalent():
    for make in (SinkOptions.of, lambda given: SinkOptions(**given)):
        with pytest.raises(ConfigError, match=r"use timestamp.*exactly_once=on.*mean table"):
            make({"at": "ts", "txnAppId": "a", "tabel": "t"})

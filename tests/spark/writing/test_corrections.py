"""A refusal shows the corrected statement. Each test runs that statement as it is shown."""

from __future__ import annotations

import re
from concurrent.futures import ThreadPoolExecutor

import pytest
from pyspark.errors import AnalysisException, PySparkException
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
FIRST_WRITES = {
    "no mode": (UNSUPPORTED, OURS),
    "no options": ("CONFIG_MISSING", {}),
    "JDBC": (
        UNKNOWN,
        {
            "url": f"jdbc:questdb://{{}}/qdb?user=admin&password={SECRET}",
            "dbtable": "t",
            "driver": "d",
            "batchsize": "9",
        },
    ),
    "JDBC's clauses": (
        UNKNOWN,
        OURS
        | {"createTableOptions": "TIMESTAMP(ts) PARTITION BY MONTH WAL DEDUP UPSERT KEYS(ts, id)"},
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
    "Java's builder": (
        UNKNOWN,
        {"address": "{}", "tableName": "t", "autoFlushRows": "9", "retryTimeoutMillis": "60000"},
    ),
    "a position": (UNKNOWN, OURS | {"at": "-1"}),
    "client": (
        UNKNOWN,
        {
            "conf": f"http::addr={{}};username=admin;password={SECRET};retry_timeout=60000;",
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
    assert_refused(error, code, "timestamp")
    assert server.sql("SELECT table_name FROM tables()") == []
    run_shown(error, df=df, addr=server.addr, table="t", timestamp="ts")
    server.assert_rows("t", "id", IDS)
    assert time_of(server) == "ts"


@pytest.mark.oldest_spark
def test_sparks_own_refusals_keep_their_types(spark, df, server, old_rows):
    writer = df.write.format("questdb-sf").options(addr=server.addr, table="t")
    with pytest.raises(AnalysisException, match=r'"t"\)\.save\(\)$'):
        writer.save()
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
        {"transactional.id": "a"},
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
    save = df.write.format("questdb-sf").save
    error = refusal(save, url=server.addr, table="t", timestamp="ts", **{key: "id"})
    assert "dedup_keys declares ts, id" in str(refusal(run_shown, error, df=df))
    server.assert_count("t", 2)


def test_an_overwrite_stays_one(df, server, old_rows):
    writer = df.write.format("questdb-sf").mode("overwrite")
    error = refusal(writer.save, addr=server.addr, dbtable="t", truncate=True)
    first, _ = str(error).split(" If it is append, run: ")
    run_shown(first, df=df)
    server.assert_rows("t", "id", IDS)


@pytest.fixture
def fresh(spark, monkeypatch):
    """An active session of its own, for a statement that adds a catalog."""
    session = spark.newSession()
    spark._jvm.SparkSession.setActiveSession(session._jsparkSession)
    monkeypatch.setattr(type(spark), "_instantiatedSession", session)
    yield session
    spark._jvm.SparkSession.setActiveSession(spark._jsparkSession)


def test_replace_where_stays_in_the_catalogs_statement(df, server, old_rows, catalog):
    save = df.write.mode("overwrite").option("replaceWhere", "ts < '1970-01-15'").saveAsTable
    run_shown(refusal(save, f"{catalog}.t", autoEvolve=True), df=df)
    server.assert_rows("t", "id", [*IDS, [9]])


@pytest.mark.parametrize("way", ["no checkpoint", "transactional", "toTable"])
def test_a_first_stream(spark, server, catalog, tmp_path, way):
    rows = feed(tmp_path / "feed", 1, 3).stream(spark)
    writer = rows.writeStream.format("questdb-sf").trigger(availableNow=True)
    writer.options(addr=server.addr, checkpointLocation=str(tmp_path / "checkpoint"))
    start = {
        "no checkpoint": lambda: rows.writeStream.start("t", "questdb-sf", addr=server.addr),
        "transactional": lambda: writer.start(topic="t", **{"transactional.id": "a"}),
        "toTable": lambda: writer.toTable(f"{catalog}.t", autoEvolve=True),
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
        error = refusal(save, f"{catalog}.t", addr="127.0.0.1:1", autoEvolve=True)
        assert_refused(error, CONFLICT, "new_columns=add")
        run_shown(error, df=rows)
    server.assert_count("t", 6)


def test_a_count_as_the_time_is_asked_for_its_unit(df, server):
    counts = df.selectExpr("id", "1704103200000000000 + id * 1000 AS ts")
    error = refusal(counts.write.format("questdb-sf").save, addr=server.addr, table="t", at="ts")
    run_shown(error, df=counts, timestamp_unit="ns")
    server.assert_rows("t", "id, year(ts)", [[0, 2024], [1, 2024], [2, 2024]])


@pytest.mark.parametrize("key", ["addr", "host"])
def test_a_view_shows_no_login_of_its_address(spark, key):
    options = f"{key} 'admin:{SECRET}@127.0.0.1', dbtable 't'"
    error = refusal(spark.sql, f"CREATE TEMP VIEW hidden USING questdb OPTIONS ({options})")
    assert "dbtable" in str(error)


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


@pytest.fixture
def configured(fresh, server):
    """A session with the catalog questdb, which it has not used yet."""
    fresh.conf.set("spark.sql.catalog.questdb", CATALOG)
    fresh.conf.set("spark.sql.catalog.questdb.addr", server.addr)
    return fresh


def rows_in(session):
    return session.range(0, 3, 1, 1).selectExpr("id", "timestamp_seconds(id) AS ts")


def shown_sql(error):
    return str(error).rpartition(" run: ")[2]


@pytest.mark.parametrize("source", [None, "questdb-sf"])
def test_a_first_save_as_table_on_another_thread(configured, server, old_rows, source):
    save = rows_in(configured).write.mode("append").saveAsTable

    def write():
        run_shown(refusal(save, "questdb.t", source), spark=configured)
        save("questdb.t", source)

    with ThreadPoolExecutor() as pool:
        pool.submit(write).result()
    server.assert_count("t", 5)


def test_a_table_without_the_catalogs_name(configured, server):
    if configured.version < "4":
        pytest.skip("Spark has the source check a new table from 4.0 on")
    rows = rows_in(configured)
    error = refusal(rows.write.saveAsTable, "t", "questdb-sf", "append", "id", addr=server.addr)
    assert_refused(error, UNSUPPORTED, "remove addr")
    run_shown(error, df=rows, table="t")
    server.assert_rows("t", "id", IDS)
    error = refusal(rows.writeTo("t").using("questdb-sf").createOrReplace)
    assert_refused(error, UNSUPPORTED, "put questdb. before the table's name")
    assert "append" not in str(error)


def test_a_view_gets_sql_and_the_catalog_of_its_server(configured, server, old_rows):
    view = "CREATE TEMP VIEW v USING questdb OPTIONS (url '{}', dbtable 't')"
    assert "INTO questdb2." in str(
        refusal(configured.sql, view.format(f"{server.addr}/qdb?user=u&password={SECRET}"))
    )
    error = refusal(configured.sql, view.format(server.addr))
    configured.sql(shown_sql(error))
    configured.sql(re.search(r"INSERT INTO questdb\.`t`", str(error))[0] + " TABLE v")
    server.assert_count("t", 4)


def test_merge_and_properties_lead_to_questdbs_statement(configured, server, old_rows):
    merge = "MERGE INTO questdb.t USING questdb.t s ON t.id = s.id WHEN MATCHED THEN UPDATE SET *"
    alter = "ALTER TABLE questdb.t SET TBLPROPERTIES ({})"
    keys = shown_sql(refusal(configured.sql, alter.format("dedup_keys 'id'")))
    assert shown_sql(refusal(configured.sql, merge)).replace("KEY)", '"id")') == keys
    assert keys == 'ALTER TABLE "t" DEDUP ENABLE UPSERT KEYS("ts", "id")'
    assert (
        shown_sql(refusal(configured.sql, alter.format("ttl '9 DAYS'")))
        == 'ALTER TABLE "t" SET TTL 9 DAYS'
    )
    server.sql(keys)


def test_the_sql_of_delta_and_of_questdb(configured, old_rows):
    for statement, advice in {
        "OPTIMIZE questdb.t": "remove the statement",
        "DESCRIBE HISTORY questdb.t": "no old versions",
        "SELECT max(id) FROM questdb.t SAMPLE BY 1h": 'option("query"',
        "ALTER TABLE questdb.t DEDUP ENABLE UPSERT KEYS(ts)": "web console",
        "UPDATE questdb.t SET id = 1": "Run it in QuestDB",
    }.items():
        assert advice in str(refusal(configured.sql, statement))
    assert "QuestDB" not in str(refusal(configured.sql, "OPTIMIZE other.t"))
    configured.sql(shown_sql(refusal(configured.sql, "CREATE TABLE questdb.u (s SYMBOL)")))
    assert configured.table("questdb.trades").columns == ["id", "side", "ts"]


def test_kafkas_idempotent_batch_stays_one(df, server):
    writer = df.write.format("questdb-sf").option("transactional.id", "a")
    error = refusal(writer.save, "t", addr=server.addr)
    for _ in range(2):
        run_shown(error, df=df, dedup_keys="id")
    server.assert_rows("t", "id", IDS)


def test_windows_in_complete_mode(spark, server, tmp_path):
    rows = (
        feed(tmp_path / "feed", 1, 3)
        .stream(spark)
        .groupBy(expr("window(ts, '1 day') AS window"), "id")
        .count()
    )
    writer = rows.writeStream.format("questdb-sf").outputMode("complete")
    error = refusal(writer.start, "t", addr=server.addr, checkpointLocation=str(tmp_path / "own"))
    assert 'needs outputMode("update")' in str(error)
    query = run_shown(error, df=rows, update_keys="id")
    query.processAllAvailable()
    query.stop()
    server.assert_count("t", 3)


def test_sink_options_name_each_equivalent():
    for make in (SinkOptions.of, lambda given: SinkOptions(**given)):
        with pytest.raises(ConfigError, match=r"use timestamp.*exactly_once=on.*mean table"):
            make({"at": "ts", "transactional.id": "a", "tabel": "t"})

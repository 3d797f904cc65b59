"""A new column gets the length of its source only if that length still holds for the query's result."""

from __future__ import annotations

import pytest

from tests.harness.spark import finish, write_stream

pytestmark = pytest.mark.spark

MORE = "SELECT now(), 'unknown', 'x', kept FROM places"
UNITED = f"SELECT * FROM places UNION ALL {MORE}"
ROWS = [["FRA", "a ", "EUR"], ["unknown", "x", "EUR"]]
FREED = {"code": "string", "kind": "string", "kept": "varchar(3)"}
DECLARED = {"code": "varchar(3)", "kind": "char(2)", "kept": "varchar(3)"}


@pytest.fixture(scope="module")
def source(tmp_path_factory):
    return tmp_path_factory.mktemp("places") / "rows"


@pytest.fixture(autouse=True)
def places(spark, server, source):
    """A table of Spark's own with one row, and the catalog ``united``."""
    spark.conf.set("spark.sql.catalog.united", "org.questdbsf.spark.QuestDbCatalog")
    spark.conf.set("spark.sql.catalog.united.addr", server.addr)
    is_new = not source.exists()
    columns = "ts TIMESTAMP, code VARCHAR(3), kind CHAR(2), kept VARCHAR(3)"
    spark.sql(f"CREATE TABLE places ({columns}) USING parquet LOCATION '{source}'")
    if is_new:
        spark.sql("INSERT INTO places VALUES (now(), 'FRA', 'a', 'EUR')")
    yield
    spark.sql("DROP TABLE places")


@pytest.fixture
def options(server, table):
    return {"addr": server.addr, "table": table, "timestamp": "ts", "create_table": "on"}


def save(frame, options):
    frame.write.format("questdb-sf").mode("append").options(**options).save()


def texts(spark, table):
    columns = spark.sql(f"DESCRIBE united.{table}").collect()
    return {row[0]: row[1] for row in columns if "char" in row[1] or row[1] == "string"}


def assert_freed(spark, server, table):
    server.assert_count(table, 2)
    assert sorted(server.sql(f"SELECT code, kind, kept FROM {table}")) == ROWS
    assert texts(spark, table) == FREED


def test_other_texts_free_a_column_of_its_length(spark, server, table, options):
    """The texts pass each kind of step. ``OutdatedLengthsTest`` tries the steps one by one."""
    more = spark.sql(
        "SELECT coalesce(if(code = '', kind, NULL), 'x') kind, kept,"
        " CASE code WHEN '' THEN code ELSE 'unknown' END code, ts FROM places"
    )
    spark.table("places").unionByName(more).createOrReplaceTempView("all_places")
    frame = spark.sql(
        """
        WITH joined AS (
          SELECT ts, c code, k kind, kept FROM all_places u (ts, c, k, e) JOIN (SELECT kept FROM places)
        )
        SELECT * FROM places WHERE false
        UNION
        SELECT max(ts) ts, code, kind, kept FROM joined
        GROUP BY ROLLUP (code, kind, kept) HAVING grouping_id() = 0
        """
    )
    spark.catalog.dropTempView("all_places")
    save(frame, options)
    assert_freed(spark, server, table)


@pytest.mark.parametrize(
    "query",
    [
        "SELECT * FROM places UNION ALL SELECT ts, kind, NULL, kept FROM places",
        f"SELECT * FROM places WHERE code IN (SELECT code FROM ({UNITED}))",
    ],
    ids=["nulls and shorter texts", "a union elsewhere"],
)
def test_a_length_that_holds_is_kept(spark, table, options, query):
    save(spark.sql(query), options)
    assert texts(spark, table) == DECLARED


def test_the_fields_of_a_struct(spark, server, table, options):
    rows = "SELECT ts, struct(code) s FROM places"
    more = "SELECT now(), named_struct('code', 'unknown')"
    save(spark.sql(rows).union(spark.sql(more)), options | {"unsupported": "flatten"})
    server.assert_rows(table, "s_code", [["FRA"], ["unknown"]])


@pytest.mark.parametrize(
    "hooks",
    [pytest.param("", marks=pytest.mark.oldest_spark), "plan"],
    ids=["extension", "no extension"],
)
def test_the_catalog(spark, server, table, hooks):
    spark.conf.set("spark.questdb.disabledHooks", hooks)
    try:
        spark.sql(f"CREATE TABLE united.{table} AS {UNITED}")
    finally:
        spark.conf.unset("spark.questdb.disabledHooks")
    assert_freed(spark, server, table)


@pytest.mark.parametrize("way", ["sink", "foreachBatch"])
def test_a_stream(spark, server, table, options, tmp_path, way):
    rows = spark.readStream.table("places")
    rows = rows.union(rows.selectExpr("ts", "'unknown'", "'x'", "kept"))
    if way == "sink":
        finish(write_stream(rows, tmp_path, options, availableNow=True))
    else:
        writer = rows.writeStream.foreachBatch(lambda batch, _: save(batch, options))
        finish(writer.trigger(availableNow=True).start(checkpointLocation=str(tmp_path)))
    assert_freed(spark, server, table)

"""A table that adopts ``exactly_once`` has rows without an id. No write merges such rows in silence."""

import pytest
from pyspark.sql.functions import expr

from tests.harness.spark import Feed, finish, time_zone, write_stream

pytestmark = pytest.mark.spark

DAY = "ts >= '1970-01-02 00:00:00Z' AND ts < '1970-01-03 00:00:00Z'"
LOCAL_DAY = "ts >= '1970-01-05' AND ts < '1970-01-06'"
KNOWN_ID = "00000000-0000-0000-0000-000000000007"
MESSAGES = {"json_column": "m", "json_schema": "v LONG", "json_rows": "[*]"}


@pytest.fixture
def adopted(spark, server):
    """The catalog's name for a table with three rows of one time. Only the last has an id."""
    for statement in (
        "CREATE TABLE t (ts TIMESTAMP, v LONG) TIMESTAMP(ts) PARTITION BY DAY WAL",
        "INSERT INTO t VALUES ('1970-01-02T12:00', 1), ('1970-01-02T12:00', 2)",
        "ALTER TABLE t ADD COLUMN sf_row_id UUID",
        f"INSERT INTO t VALUES ('1970-01-02T12:00', 3, '{KNOWN_ID}')",
        "ALTER TABLE t DEDUP ENABLE UPSERT KEYS(ts, sf_row_id)",
    ):
        server.sql(statement)
        server.await_applied("t")
    catalog = f"ids_{server.port}"
    spark.conf.set(f"spark.sql.catalog.{catalog}", "org.questdbsf.spark.QuestDbCatalog")
    spark.conf.set(f"spark.sql.catalog.{catalog}.addr", server.addr)
    with time_zone(spark, "America/New_York"):
        yield f"{catalog}.t"


def save(rows, server, mode, **more):
    rows.write.save("t", "questdb-sf", mode, addr=server.addr, allow_truncate="on", **more)


def assert_corrected(server):
    server.settle("t")
    assert server.sql("SELECT v FROM t ORDER BY v") == [[11], [12], [13]]
    assert server.sql("SELECT count_distinct(sf_row_id) FROM t") == [[3]]


@pytest.mark.parametrize(
    ("way", "ids"),
    [
        ("format", ["NULL sf_row_id"]),
        ("range", ["sf_row_id"]),
        ("dynamic", []),
        ("replace where", []),
        ("replace", []),
        ("redefine", ["sf_row_id"]),
        ("redefine", []),
    ],
)
def test_a_write_that_replaces_rows_gives_them_ids(spark, server, adopted, way, ids):
    rows = spark.table(adopted).selectExpr("ts", "v + 10 v", *ids).repartition(2)
    {
        "format": lambda: save(rows, server, "overwrite"),
        "range": lambda: rows.writeTo(adopted).overwrite(expr(DAY)),
        "dynamic": lambda: rows.writeTo(adopted).overwritePartitions(),
        "replace where": lambda: spark.sql(
            f"INSERT INTO {adopted} REPLACE WHERE {DAY} SELECT ts, v + 10 FROM {adopted}"
        ),
        "replace": lambda: rows.writeTo(adopted).replace(),
        "redefine": lambda: rows.selectExpr("*", "1 more").writeTo(adopted).replace(),
    }[way]()
    assert_corrected(server)
    if ids != ["NULL sf_row_id"]:
        assert server.sql("SELECT sf_row_id FROM t WHERE v = 13") == [[KNOWN_ID]]


def add_local_day(server, second="05T12"):
    """Adds the values 5 to 7 within LOCAL_DAY, and 4 and 8 beside it in the same partitions."""
    for statement in (
        "ALTER TABLE t DEDUP DISABLE",
        "INSERT INTO t (ts, v) VALUES ('1970-01-05T01:00', 4), ('1970-01-06T01:00', 5),"
        f" ('1970-01-{second}:00', 6), ('1970-01-06T12:00', 8)",
        f"INSERT INTO t VALUES ('1970-01-06T01:00', 7, '{KNOWN_ID}')",
        "ALTER TABLE t DEDUP ENABLE UPSERT KEYS(ts, sf_row_id)",
    ):
        server.sql(statement)
        server.await_applied("t")


def stored(server, columns="v, ts, sf_row_id"):
    server.settle("t")
    return sorted(server.sql(f"SELECT {columns} FROM t"))


@pytest.mark.parametrize("way", ["range", "dynamic"])
def test_a_local_day_with_unique_keys_is_upserted_with_its_null_ids(spark, server, adopted, way):
    add_local_day(server)
    wanted = sorted([v + 10 if 5 <= v <= 7 else v, *rest] for v, *rest in stored(server))
    rows = spark.table(adopted).where(LOCAL_DAY).withColumn("v", expr("v + 10")).repartition(2)
    if way == "range":
        rows.writeTo(adopted).overwrite(expr(LOCAL_DAY))
    else:
        save(rows, server, "overwrite", partitionOverwriteMode="dynamic")
    assert stored(server) == wanted


@pytest.mark.parametrize(
    ("second", "change"),
    [
        pytest.param("06T01", "ts", id="equal times"),
        pytest.param("06T01", "ts + INTERVAL 1 HOUR", id="equal old times"),
        pytest.param("05T12", "ts, ts", id="equal new times"),
        pytest.param("05T12", "ts + INTERVAL 1 HOUR", id="an old row would stay"),
    ],
)
def test_a_local_day_that_null_ids_would_spoil_is_rewritten(spark, server, adopted, second, change):
    add_local_day(server, second)
    rows = spark.table(adopted).selectExpr(
        f"explode(if(v = 6, array({change}), array(ts))) ts",
        f"if({LOCAL_DAY}, v + 10, v) v",
        "sf_row_id",
    )
    wanted = sorted(map(list, rows.selectExpr("v", "unix_micros(ts)").collect()))
    rows.where(LOCAL_DAY).writeTo(adopted).overwrite(expr(LOCAL_DAY))
    assert stored(server, "v, cast(ts AS long)") == wanted
    assert server.sql("SELECT sf_row_id FROM t WHERE v IN (4, 8)") == [[None], [None]]


@pytest.mark.usefixtures("adopted")
def test_each_row_of_a_message_gets_its_own_id(spark, server):
    rows = spark.sql("""SELECT timestamp_seconds(0) ts, '[{"v":11},{"v":12},{"v":13}]' m""")
    save(rows, server, "overwrite", timestamp="ts", **MESSAGES)
    assert_corrected(server)


@pytest.mark.parametrize("way", ["batch", "stream"])
def test_an_append_rejects_null_ids(spark, server, adopted, tmp_path, way):
    feed = Feed(tmp_path / "in", "ts TIMESTAMP, v LONG, sf_row_id STRING")
    feed.add({"ts": 5, "v": value} for value in (8, 9))
    options = {"addr": server.addr, "table": "t", "timestamp": "ts"}
    with pytest.raises(Exception, match=r"NULL_DEDUP_KEY.*null sf_row_id"):
        if way == "stream":
            finish(write_stream(feed.stream(spark), tmp_path / "c", options, availableNow=True))
        else:
            spark.read.schema(feed.schema).json(str(feed.directory)).writeTo(adopted).append()
    assert stored(server, "v") == [[1], [2], [3]]

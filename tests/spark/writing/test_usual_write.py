"""A write needs no option but addr, and may be partitioned by any column."""

from __future__ import annotations

import pytest

from tests.harness.spark import feed, finish, time_zone, write_stream
from tests.harness.spark import rows as numbered

pytestmark = pytest.mark.spark

MODE = "spark.sql.sources.partitionOverwriteMode"


@pytest.fixture
def name(spark, server, table):
    """The table's name in a catalog of its own."""
    spark.conf.set(f"spark.sql.catalog.c_{table}", "org.questdbsf.spark.QuestDbCatalog")
    spark.conf.set(f"spark.sql.catalog.c_{table}.addr", server.addr)
    with time_zone(spark, "America/New_York"):
        yield f"c_{table}.{table}"
    spark.conf.unset(MODE)


def designated(server, table):
    return server.sql(f"SELECT designatedTimestamp FROM tables() WHERE table_name = '{table}'")[0][
        0
    ]


def quotes(spark, *rows):
    """Takes a ticker, a day of January and a value for each row."""
    values = ", ".join(f"({k}, TIMESTAMP '2026-01-0{day} 12:00', {v})" for k, day, v in rows)
    return spark.sql(f"SELECT string(k) k, ts, to_date(ts) day, v FROM VALUES {values} t(k, ts, v)")


def values(spark, name):
    return sorted(row.v for row in spark.table(name).collect())


OLD = (("'A'", 5, 1), ("'A'", 6, 2), ('"B\'s"', 5, 3), ('"B\'s"', 6, 4), ("NULL", 5, 5))
NEW = (("'A'", 5, 10), ('"B\'s"', 6, 40))


@pytest.mark.parametrize(
    ("columns", "expected"),
    [
        (["timestamp(NULL) gap", "timestamp_seconds(id) seen"], "seen"),
        (["DATE '2026-01-05' day"], "day"),
        (["DATE '1950-01-05' born"], "_server_timestamp"),
    ],
)
def test_an_overwrite_creates_its_table(spark, server, table, name, columns, expected):
    rows = spark.range(0, 2, 1, 1).selectExpr("id", *columns)
    for mode in ("overwrite", "overwrite", "append"):
        rows.write.save(table, "questdb-sf", mode, addr=server.addr)
    assert designated(server, table) == expected
    assert sorted(spark.table(name).collect()) == sorted(2 * rows.collect())


def test_overwrite_schema_gives_the_new_columns_or_is_rejected(spark, server, table, name):
    old, new = quotes(spark, *OLD), quotes(spark, *NEW)
    for rows in (old.drop("k"), old):
        rows.write.save(table, "questdb-sf", "overwrite", addr=server.addr, overwriteSchema=True)
    other = new.withColumn("v", new.v * 1.5)
    with pytest.raises(Exception, match=r"TABLE_MISMATCH.*change column 'v'"):
        other.write.save(table, "questdb-sf", "overwrite", addr=server.addr, overwriteSchema=True)
    assert values(spark, name) == [1, 2, 3, 4, 5]


@pytest.mark.parametrize("each_batch", [False, True])
def test_a_stream_creates_its_table_once(spark, server, table, tmp_path, each_batch):
    source = feed(tmp_path / "in", 1, 2)

    def run(**more):
        options = {"addr": server.addr, "table": table, **more}
        stream = source.stream(spark)
        if not each_batch:
            return finish(write_stream(stream, tmp_path / "cp", options, availableNow=True))
        writer = stream.writeStream.foreachBatch(
            lambda batch, _: batch.write.save(None, "questdb-sf", "append", **options)
        )
        return finish(
            writer.trigger(availableNow=True).start(checkpointLocation=str(tmp_path / "cp"))
        )

    run()
    assert designated(server, table) == "ts"
    server.sql(f"DROP TABLE {table}")
    source.add(numbered(2, 4))
    with pytest.raises(Exception, match=r"TABLE_MISSING.*create_table=on"):
        run()
    run(create_table="on")
    server.assert_count(table, 2)


@pytest.mark.oldest_spark
def test_a_dynamic_overwrite_replaces_its_combinations(spark, server, table, name):
    columns, expected = ["k", "day"], [2, 3, 5, 10, 40]
    spark.conf.set(MODE, "dynamic")
    quotes(spark, *OLD).write.save(table, "questdb-sf", "overwrite", columns, addr=server.addr)
    quotes(spark, *NEW).write.saveAsTable(name, mode="overwrite", partitionBy=columns)
    assert values(spark, name) == expected
    quotes(spark, ("NULL", 5, 6)).write.saveAsTable(name, mode="append", partitionBy=columns)
    spark.sql(f"ALTER TABLE {name} RENAME COLUMN k TO ticker")
    quotes(spark, ("NULL", 5, 50)).write.insertInto(name, overwrite=True)
    assert values(spark, name) == sorted({*expected, 50} - {5})
    server.sql(f"ALTER TABLE {table} DROP COLUMN ticker")
    with pytest.raises(Exception, match=r"\[ticker\] were dropped or renamed"):
        quotes(spark, *NEW).drop("k").write.insertInto(name, overwrite=True)


@pytest.mark.oldest_spark
def test_only_named_partitions_without_the_time_lose_other_days(spark, server, table, name):
    def writer(*rows):
        return quotes(spark, *rows).drop("day").write.mode("overwrite")

    spark.conf.set(MODE, "dynamic")
    writer(*OLD).saveAsTable(name, partitionBy="k")
    with pytest.raises(Exception, match=r"KEEPS_DAYS.* keep 2 old rows"):
        writer(*NEW).saveAsTable(name)
    writer(*NEW).saveAsTable(name, partitionBy="k", allow="DYNAMIC_OVERWRITE_KEEPS_DAYS")
    assert values(spark, name) == [2, 3, 5, 10, 40]
    writer(("'A'", 7, 11)).saveAsTable(name, partitionBy="k")
    assert values(spark, name) == [3, 5, 11, 40]
    writer(("NULL", 7, 12)).save(table, "questdb-sf", partitionBy="k", addr=server.addr)
    assert values(spark, name) == [3, 11, 12, 40]
    row = "SELECT TIMESTAMP '2026-01-08', 13, 'A'"
    spark.sql(f"INSERT OVERWRITE {name} PARTITION (K) (ts, v, k) {row}")
    assert values(spark, name) == [3, 12, 13, 40]


def test_a_table_without_that_partitioning_is_rejected(spark, server, table, name):
    def save(rows, *columns, **more):
        writer = quotes(spark, *rows).write.partitionBy(*columns).options(**more)
        writer.save(table, "questdb-sf", "overwrite", addr=server.addr)

    quotes(spark, *OLD).write.saveAsTable(name)
    with pytest.raises(Exception, match="has not recorded"):
        save(NEW, "k", partitionOverwriteMode="dynamic")
    save(OLD, "k", "day")
    with pytest.raises(Exception, match=r"partitioned by \[k, day\]"):
        save(NEW, "day", partitionOverwriteMode="dynamic")
    save(NEW, "k", "day", partitionOverwriteMode="dynamic")
    assert values(spark, name) == [2, 3, 5, 10, 40]


def test_a_decimal_is_widened_and_a_view_is_rejected(spark, name):
    spark.sql(f"CREATE TABLE {name} (ts TIMESTAMP, v DECIMAL(9,3))")
    spark.sql(f"INSERT INTO {name} VALUES (now(), -999999.999), (now(), NULL)")
    before = set(spark.table(name).collect())
    spark.sql(f"ALTER TABLE {name} ALTER COLUMN v TYPE DECIMAL(30,5)")
    assert spark.table(name).dtypes[1] == ("v", "decimal(30,5)")
    assert set(spark.table(name).collect()) == before
    with pytest.raises(Exception, match=r"stores no Spark views|does not support views"):
        spark.sql(f"CREATE OR REPLACE VIEW {name}_v AS SELECT 1 n")
    comment = '/* {"app": "dbt", "dbt_version": "1.11", "node_id": "snapshot.p.s"} */'
    with pytest.raises(Exception, match="dbt snapshot"):
        spark.sql(f"{comment} create or replace table {name}_s using delta as select 1 n")

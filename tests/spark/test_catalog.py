"""QuestDB's tables in Spark SQL: definitions, writes that change no value, and what is refused."""

from __future__ import annotations

from decimal import Decimal
from pathlib import Path
from typing import Any

import pytest

from questdb_sf.spark import counters
from tests.harness.server import ServerProcess
from tests.harness.spark import finish

pytestmark = pytest.mark.spark

AT = "TIMESTAMP'2026-01-05 09:30:00Z'"
SECRET = "hunter2-of-the-catalog"


@pytest.fixture
def sql(spark: Any, server: ServerProcess) -> Any:
    """Runs a statement and returns its rows. The catalog's name is ``qdb``."""
    spark.conf.set("spark.sql.catalog.qdb", "org.questdbsf.spark.QuestDbCatalog")
    options = {"addr": server.addr, "username": "admin", "password": SECRET, "tasks": "1"}
    for key, value in options.items():
        spark.conf.set(f"spark.sql.catalog.qdb.{key}", value)
    return lambda statement: [tuple(row) for row in spark.sql(statement).collect()]


def refused(code: str, sql: Any, statement: str) -> None:
    with pytest.raises(Exception, match=code):
        sql(statement)


def names(sql: Any) -> list[str]:
    return [row[1] for row in sql("SHOW TABLES IN qdb")]


def types(server: ServerProcess, table: str) -> dict[str, str]:
    return dict(server.sql(f"SELECT \"column\", type FROM table_columns('{table}')"))


def test_the_life_of_a_table(sql: Any, server: ServerProcess) -> None:
    sql(
        "CREATE TABLE qdb.`my trades` (ts TIMESTAMP, `select` STRING, n INT, dev STRING) "
        "PARTITIONED BY (hours(ts)) TBLPROPERTIES "
        "(symbols 'select', dedup_keys 'select', ttl '7 DAYS', column_types 'dev UUID')"
    )
    assert dict(sql("SHOW TBLPROPERTIES qdb.public.`my trades`")) == {
        "timestamp": "ts",
        "partition_by": "HOUR",
        "ttl": "1 WEEK",
        "dedup_keys": "ts,select",
        "symbols": "select",
        "column_types": "dev UUID",
    }
    insert = "INSERT INTO qdb.`my trades` VALUES (current_timestamp(), 'a', 1, NULL)"
    shown = ("DESCRIBE EXTENDED", "SHOW CREATE TABLE", "EXPLAIN EXTENDED SELECT * FROM")
    for statement in (*(f"{verb} qdb.`my trades`" for verb in shown), f"EXPLAIN EXTENDED {insert}"):
        text = str(sql(statement))
        assert "my trades" in text
        assert SECRET not in text
    sql(insert)
    sql("ALTER TABLE qdb.`my trades` RENAME TO qdb.trades")
    sql("ALTER TABLE qdb.trades ADD COLUMNS (price DECIMAL(9, 2), note STRING)")
    sql("ALTER TABLE qdb.trades RENAME COLUMN n TO size")
    sql("ALTER TABLE qdb.trades ALTER COLUMN size TYPE BIGINT")
    sql("ALTER TABLE qdb.trades DROP COLUMNS (dev, note)")
    assert types(server, "trades") == {
        "ts": "TIMESTAMP",
        "select": "SYMBOL",
        "size": "LONG",
        "price": "DECIMAL(9,2)",
    }
    assert sql("SELECT `select`, size, price FROM qdb.trades") == [("a", 1, None)]
    assert names(sql) == ["trades"]
    sql("DROP TABLE qdb.trades")
    assert names(sql) == []


def test_an_insert_changes_no_value(sql: Any, spark: Any, server: ServerProcess) -> None:
    server.sql(
        "CREATE TABLE t (a INT, b INT, d DOUBLE, ok BOOLEAN, ts TIMESTAMP_NS, wide LONG128) "
        "TIMESTAMP(ts) PARTITION BY DAY WAL"
    )
    sql("INSERT INTO qdb.t (b, a, d, ts) VALUES (2, 1, 19.99, 1767605400000000001)")
    assert sql("SELECT a, b, d, ts FROM qdb.t") == [(1, 2, 19.99, 1767605400000000001)]
    for column, value in (("a", "1.5"), ("d", "9007199254740993"), ("ok", "NULL")):
        refused("VALUE_INVALID", sql, f"INSERT INTO qdb.t ({column}, ts) VALUES ({value}, {AT})")
    refused("TABLE_MISMATCH", sql, "INSERT INTO qdb.t VALUES (1, 2)")
    with pytest.raises(Exception, match="TABLE_MISMATCH"):
        spark.sql(f"SELECT 1 AS typo, {AT} AS ts").writeTo("qdb.t").append()
    assert sql("SELECT count(*) FROM qdb.t") == [(1,)]


def test_columns_meet_by_position_or_by_name(sql: Any, spark: Any) -> None:
    sql("CREATE TABLE qdb.t (a INT, b INT, ts TIMESTAMP)")
    swapped = f"SELECT 1 AS b, 2 AS a, {AT} AS ts"
    sql(f"INSERT INTO qdb.t {swapped}")
    assert sql("SELECT a, b FROM qdb.t") == [(1, 2)]
    sql("INSERT OVERWRITE qdb.t SELECT a + 10, b + 10, ts FROM qdb.t")
    spark.sql(swapped).writeTo("qdb.t").append()
    assert sorted(sql("SELECT a, b FROM qdb.t")) == [(2, 1), (11, 12)]


def test_tables_from_rows(sql: Any, spark: Any, server: ServerProcess) -> None:
    def save(mode: str, price: str, **options: str) -> None:
        rows = spark.sql(f"SELECT 'tea' AS item, {price} AS price, {AT} AS ts")
        rows.write.mode(mode).options(symbols="item", **options).saveAsTable("qdb.t")

    save("append", "1.5", dedup_keys="item")
    save("append", "2.5", dedup_keys="item")
    sql("CREATE TABLE qdb.copy AS SELECT * FROM qdb.t")
    assert types(server, "copy") == {"item": "SYMBOL", "price": "DECIMAL(2,1)", "ts": "TIMESTAMP"}
    assert sql("SELECT price FROM qdb.copy") == [(Decimal("2.5"),)]
    save("overwrite", "3.5", dedup_keys="item")
    with pytest.raises(Exception, match="SPARK_UNSUPPORTED"):
        save("overwrite", "4.5")  # it would lose its keys
    with pytest.raises(Exception, match="TABLE_MISMATCH"):
        save("append", "4.5", dedup_keys="price")
    refused("VALUE_INVALID", sql, f"CREATE TABLE qdb.bad AS SELECT {-(2**63)}L AS n, {AT} AS ts")
    assert names(sql) == ["copy", "t"]
    assert sql("SELECT price FROM qdb.t") == [(Decimal("3.5"),)]


def test_a_stream_to_a_table(sql: Any, spark: Any, tmp_path: Path) -> None:
    rows = spark.range(0, 6, 1, 2).selectExpr("id", "timestamp_seconds(id) AS ts")
    rows.write.parquet(str(tmp_path / "in"))
    query = (
        spark.readStream.schema(rows.schema)
        .option("maxFilesPerTrigger", 1)
        .parquet(str(tmp_path / "in"))
        .writeStream.option("checkpointLocation", str(tmp_path / "checkpoint"))
        .trigger(availableNow=True)
        .toTable("qdb.t")
    )
    finish(query)
    assert query.lastProgress["sink"]["metrics"]["rows_written"] == "6"
    assert counters(query).rows_written == 6
    assert sql("SELECT id FROM qdb.t ORDER BY id") == [(n,) for n in range(6)]


def test_what_questdb_cannot_do_changes_nothing(sql: Any, server: ServerProcess) -> None:
    sql("CREATE TABLE qdb.t (n BIGINT, f FLOAT, ts TIMESTAMP)")
    new = "CREATE TABLE qdb.u (n INT, ts TIMESTAMP)"
    for code, statement in (
        ("SPARK_UNSUPPORTED", f"{new} PARTITIONED BY (n)"),
        ("SPARK_UNSUPPORTED", "CREATE TABLE qdb.u (n INT NOT NULL, ts TIMESTAMP)"),
        ("SPARK_UNSUPPORTED", "REPLACE TABLE qdb.t (n INT, ts TIMESTAMP)"),
        ("SPARK_UNSUPPORTED", "ALTER TABLE qdb.t ALTER COLUMN n TYPE DOUBLE"),
        ("SPARK_UNSUPPORTED", "ALTER TABLE qdb.t ALTER COLUMN f TYPE DOUBLE"),
        ("SPARK_UNSUPPORTED", "ALTER TABLE qdb.t ADD COLUMNS (a INT, b INT FIRST)"),
        ("SPARK_UNSUPPORTED", "ALTER TABLE qdb.t REPLACE COLUMNS (a INT)"),
        ("SPARK_UNSUPPORTED", "ALTER TABLE qdb.t RENAME TO other.t"),
        ("SPARK_UNSUPPORTED", "DELETE FROM qdb.t WHERE n = 1"),
        ("SPARK_UNSUPPORTED", "TRUNCATE TABLE qdb.t"),
        ("SPARK_UNSUPPORTED", "CREATE NAMESPACE qdb.other"),
        ("CONFIG_UNKNOWN_KEY", f"{new} TBLPROPERTIES (addr 'x')"),
        ("CONFIG_INVALID_VALUE", f"{new} TBLPROPERTIES (ttl '1 DAY BYPASS WAL')"),
        ("CONFIG_MISSING", "CREATE TABLE qdb.u (a TIMESTAMP, b TIMESTAMP)"),
        ("TYPE_UNSUPPORTED", "ALTER TABLE qdb.t ADD COLUMN m MAP<INT, INT>"),
        ("NAME_INVALID", 'ALTER TABLE qdb.t RENAME TO `a"b`'),
        ("NAME_INVALID", 'ALTER TABLE qdb.t RENAME COLUMN n TO `a"b`'),
        ("TABLE_OR_VIEW_NOT_FOUND", "SELECT * FROM qdb.`t'`"),
    ):
        refused(code, sql, statement)
    assert names(sql) == ["t"]
    assert types(server, "t") == {"n": "LONG", "f": "FLOAT", "ts": "TIMESTAMP"}

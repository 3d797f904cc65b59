"""QuestDB's tables in Spark SQL: definitions, writes that change no value, and what is refused."""

from __future__ import annotations

import zlib
from decimal import Decimal
from itertools import takewhile
from pathlib import Path
from typing import Any

import pytest
from pyspark.sql.functions import udf

from questdb_sf.spark import counters
from tests.harness.server import ServerProcess
from tests.harness.spark import finish

pytestmark = pytest.mark.spark

AT = "TIMESTAMP'2026-01-05 09:30:00Z'"
HIDDEN = "_server_timestamp"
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


def time_of(sql: Any, table: str) -> tuple[str, str]:
    properties = dict(sql(f"SHOW TBLPROPERTIES qdb.{table}"))
    return properties["timestamp"], properties["partition_by"]


def spark_types(sql: Any) -> dict[str, str]:
    """The columns of table ``t``, without the rows on its partitioning."""
    return {row[0]: row[1] for row in takewhile(lambda row: row[1], sql("DESCRIBE qdb.t"))}


@pytest.mark.oldest_spark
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
    sql("INSERT INTO qdb.t (b, a, d, ok, ts) VALUES (2, 1, 19.99, true, 1767605400000000001)")
    assert sql("SELECT a, b, d, ts FROM qdb.t") == [(1, 2, 19.99, 1767605400000000001)]
    for column, value in (
        ("a, ok", "1.5, true"),
        ("d, ok", "9007199254740993, true"),
        ("ok", "NULL"),
    ):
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


@pytest.mark.oldest_spark
def test_tables_from_rows(sql: Any, spark: Any, server: ServerProcess) -> None:
    def save(mode: str, price: str, **options: str) -> None:
        rows = spark.sql(f"SELECT 'tea' AS item, {price} AS price, {AT} AS ts")
        rows.write.mode(mode).options(symbols="item", **options).saveAsTable("qdb.t")

    save("append", "1.5", timestamp="ts", dedup_keys="item")
    save("append", "2.5", dedup_keys="item")
    sql("CREATE TABLE qdb.copy AS SELECT * FROM qdb.t")
    assert types(server, "copy") == {"item": "SYMBOL", "price": "DECIMAL(2,1)", "ts": "TIMESTAMP"}
    assert sql("SELECT price FROM qdb.copy") == [(Decimal("2.5"),)]
    save("overwrite", "3.0", dedup_keys="item")
    save("overwrite", "3.5")
    with pytest.raises(Exception, match="SPARK_UNSUPPORTED"):
        save("overwrite", "4.5", dedup_keys="price")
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
    """``TableDefinitionTest`` and ``ColumnChangesTest`` have the other refusals of CREATE and ALTER."""
    sql("CREATE TABLE qdb.t (n BIGINT, f FLOAT, ts TIMESTAMP) TBLPROPERTIES (dedup_keys 'n')")
    server.sql("CREATE VIEW v AS (SELECT * FROM t)")
    for code, statement in (
        (
            "SPARK_UNSUPPORTED",
            "CREATE TABLE qdb.u (n INT, ts TIMESTAMP) PARTITIONED BY (bucket(2, n))",
        ),
        ("SPARK_UNSUPPORTED", "CREATE TABLE qdb.u (n INT NOT NULL, ts TIMESTAMP)"),
        (
            "SPARK_UNSUPPORTED",
            "REPLACE TABLE qdb.t (n INT, ts TIMESTAMP) PARTITIONED BY (hours(ts))",
        ),
        ("SPARK_UNSUPPORTED", "ALTER TABLE qdb.t REPLACE COLUMNS (a INT)"),
        ("SPARK_UNSUPPORTED", "ALTER TABLE qdb.t RENAME TO spark_catalog.t"),
        ("SPARK_UNSUPPORTED", "DELETE FROM qdb.t WHERE hour(ts) > 1"),
        ("SPARK_UNSUPPORTED", "TRUNCATE TABLE qdb.v"),
        ("SPARK_UNSUPPORTED", "CREATE NAMESPACE qdb.one.two"),
        ("SPARK_UNSUPPORTED", "INSERT OVERWRITE qdb.v SELECT * FROM qdb.t"),
        ("NAME_INVALID", 'ALTER TABLE qdb.t RENAME TO `a"b`'),
        ("TABLE_OR_VIEW_NOT_FOUND", "SELECT * FROM qdb.`t'`"),
    ):
        refused(code, sql, statement)
    assert names(sql) == ["t", "v"]
    server.sql("DROP VIEW v")
    assert types(server, "t") == {"n": "LONG", "f": "FLOAT", "ts": "TIMESTAMP"}


def test_exclusions_on_indexed_symbols_keep_other_conditions(
    sql: Any, server: ServerProcess
) -> None:
    """An index lookup would drop ``quote = 'USD'``, which has the excluded value, and fail on a long list."""
    server.sql(
        "CREATE TABLE t (ts TIMESTAMP, n INT, base SYMBOL INDEX, quote SYMBOL INDEX)"
        " TIMESTAMP(ts) PARTITION BY DAY WAL"
    )
    server.sql(
        "INSERT INTO t VALUES (1, 1, 'EUR', 'USD'), (2, 2, 'EUR', 'JPY'), (3, 3, 'USD', 'JPY'),"
        " (4, 4, 'CHF', 'USD'), (5, 5, NULL, 'USD')"
    )
    many = ", ".join(f"'{n}'" for n in range(900))
    assert sql(f"SELECT n FROM qdb.t WHERE base NOT IN ('EUR', {many}) ORDER BY n") == [(3,), (4,)]
    euros = "base <> 'USD' AND quote = 'USD' AND base IN ('USD', 'EUR')"
    assert sql(f"SELECT n FROM qdb.t WHERE {euros}") == [(1,)]
    sql(f"DELETE FROM qdb.t WHERE {euros}")
    assert sql("SELECT n FROM qdb.t ORDER BY n") == [(2,), (3,), (4,), (5,)]


def test_a_table_without_properties_gets_a_time_that_its_rows_allow(sql: Any) -> None:
    def create(table: str, columns: str) -> None:
        sql(f"CREATE TABLE qdb.{table} AS SELECT id, {columns} FROM range(0, 3, 1, 1)")

    with_null = "if(id = 1, NULL, timestamp_seconds(id * 86400))"
    unfit = (
        f"{with_null} AS nulls, timestamp_seconds(id - 1) AS early, "
        "timestamp_seconds(253402300799 + id) AS late"
    )
    create("t", f"rand() AS r, {unfit}, date_from_unix_date(int(id) * 1200) AS `a day`")
    assert time_of(sql, "t") == ("a day", "YEAR")
    create("u", f"{with_null} AS `timestamp`, date_from_unix_date(int(rand() * 9)) AS random")
    assert time_of(sql, "u") == (HIDDEN, "DAY")
    [(number, timestamp, _)] = sql("SELECT * FROM qdb.u WHERE id = 1")
    assert (number, timestamp) == (1, None)


def test_a_lone_timestamp_has_days_and_one_pass(sql: Any, spark: Any) -> None:
    def save(time: str) -> None:
        rows = spark.range(0, 4, 1, 2).select(counted("id").alias("id"))
        rows.selectExpr("id", f"timestamp_seconds({time}) ts").write.saveAsTable(
            "qdb.t", mode="overwrite"
        )
        assert sorted(sql("SELECT id FROM qdb.t")) == [(0,), (1,), (2,), (3,)]

    computed = spark.sparkContext.accumulator(0)
    counted = udf(lambda n: computed.add(1) or n, "long", useArrow=False).asNondeterministic()
    for runs in (1, 2):
        save("id * 9e6")
        assert (time_of(sql, "t"), computed.value) == (("ts", "DAY"), 4 * runs)
    save("2 - id")  # the last row is before 1970
    assert time_of(sql, "t") == (HIDDEN, "DAY")
    assert names(sql) == ["t"]


def test_the_servers_time_stays_hidden(sql: Any, spark: Any, server: ServerProcess) -> None:
    sql("CREATE TABLE qdb.t (`timestamp` TIMESTAMP, other TIMESTAMP)")
    sql("INSERT OVERWRITE qdb.t VALUES (NULL, NULL)")
    sql("ALTER TABLE qdb.t RENAME TO u")
    sql("ALTER TABLE qdb.u ADD COLUMN n INT")
    sql("INSERT INTO qdb.u VALUES (NULL, NULL, 1)")
    read = spark.read.format("questdb").options(addr=server.addr, table="u").load()
    assert [tuple(row) for row in read.collect()] == [(None, None, None), (None, None, 1)]
    assert [row[0] for row in sql("DESCRIBE qdb.u")] == ["timestamp", "other", "n"]
    sql(sql("SHOW CREATE TABLE qdb.u")[0][0].replace("CREATE", "REPLACE", 1))
    assert sql("SELECT * FROM qdb.u") == []
    sql("CREATE TABLE qdb.shown (n INT) TBLPROPERTIES (server_timestamp 'on')")
    assert [column.name for column in spark.catalog.listColumns("qdb.shown")] == ["n", "timestamp"]


@pytest.mark.nightly
def test_a_replace_can_be_repeated(sql: Any, server: ServerProcess) -> None:
    def replace(a: str, b: str) -> None:
        sql(f"CREATE OR REPLACE TABLE qdb.t AS SELECT 'x' AS k, {a} AS a, {b} AS b")

    day, null = "DATE'2026-01-05'", "CAST(NULL AS TIMESTAMP)"
    replace(AT, day)
    replace(null, day)
    assert time_of(sql, "t") == ("b", "DAY")
    assert spark_types(sql) == {"k": "string", "a": "timestamp", "b": "date"}
    replace("TIMESTAMP_NTZ'2026-01-05 09:30:00'", AT)
    assert time_of(sql, "t") == ("b", "DAY")
    assert spark_types(sql) == {"k": "string", "a": "timestamp_ntz", "b": "timestamp"}
    refused(
        "VALUE_INVALID",
        sql,
        f"REPLACE TABLE qdb.t AS SELECT 'x' k, DATE'-300000-01-01' a, {null} b",
    )
    assert sql("SELECT count(b) FROM qdb.t") == [(1,)]
    server.sql("ALTER TABLE t ALTER COLUMN k TYPE SYMBOL")
    server.settle("t")
    server.sql("ALTER TABLE t ALTER COLUMN k ADD INDEX")
    server.settle("t")
    sql("REPLACE TABLE qdb.t (k STRING, a DATE, b TIMESTAMP) TBLPROPERTIES (symbols 'k')")
    assert server.sql("SELECT \"column\" FROM table_columns('t') WHERE indexed") == [["k"]]
    assert sql("SELECT * FROM qdb.t") == []
    assert names(sql) == ["t"]
    sql("ALTER TABLE qdb.t RENAME COLUMN a TO c")
    sql("ALTER TABLE qdb.t ADD COLUMNS (a TIMESTAMP_NTZ, d DATE)")
    sql("ALTER TABLE qdb.t DROP COLUMN d")
    server.sql("ALTER TABLE t ADD COLUMN d TIMESTAMP")
    assert spark_types(sql).items() > {("a", "timestamp_ntz"), ("c", "date"), ("d", "timestamp")}
    refused("SPARK_UNSUPPORTED", sql, "ALTER TABLE qdb.t ALTER COLUMN c TYPE TIMESTAMP")
    sql("DROP TABLE qdb.t")
    server.assert_count("questdb_sf_types", 0)


def test_nanoseconds_are_copied(sql: Any, spark: Any, server: ServerProcess) -> None:
    nanos = 1767605400000000001
    server.sql("CREATE TABLE t (a TIMESTAMP_NS, b TIMESTAMP_NS) TIMESTAMP(b) PARTITION BY DAY WAL")
    server.sql(f"INSERT INTO t VALUES (NULL, {nanos}), (1, {nanos + 1})")
    rows = [(None, nanos), (1, nanos + 1)]
    sql("CREATE TABLE qdb.copy AS SELECT * FROM qdb.t")
    sql("INSERT INTO qdb.copy SELECT * FROM qdb.t")
    assert types(server, "copy") == types(server, "t")
    sql("CREATE TABLE qdb.numbers (a BIGINT, b BIGINT)")
    sql("INSERT INTO qdb.numbers SELECT * FROM qdb.t")
    write = spark.table("qdb.t").write.format("questdb").mode("append")
    write.options(addr=server.addr, table="numbers").save()
    for table in ("copy", "numbers"):
        assert sql(f"SELECT * FROM qdb.{table} ORDER BY b") == [rows[0]] * 2 + [rows[1]] * 2


def test_no_name_of_a_table_has_stale_rows(sql: Any, spark: Any) -> None:
    def after(statement: str, expected: list[tuple[Any]]) -> None:
        frames = [spark.sql(f"SELECT n FROM {name}").cache() for name in spellings]
        assert all(frame.collect() for frame in frames)
        for one in statement.split(";"):
            sql(one)
        for name in spellings:
            assert sorted(sql(f"SELECT n FROM {name}")) == expected, (statement, name)

    spellings = ("qdb.t", "qdb.T")
    sql("CREATE TABLE qdb.t AS SELECT 1 AS n")
    try:
        sql("USE qdb")
        assert [table.name for table in spark.catalog.listTables()] == ["t"]
        sql("CACHE LAZY TABLE t")
        assert spark.catalog.isCached("qdb.public.t")
        sql("UNCACHE TABLE qdb.public.t")
        assert not spark.catalog.isCached("t")
        after("INSERT INTO t VALUES (2)", [(1,), (2,)])
        after("REPLACE TABLE t AS SELECT 3 AS n", [(3,)])
        after(
            "ALTER TABLE t RENAME TO u; INSERT INTO u VALUES (4); ALTER TABLE u RENAME TO t",
            [(3,), (4,)],
        )
        after("ALTER TABLE t DROP COLUMN n; ALTER TABLE t ADD COLUMN n INT", [(None,)] * 2)
    finally:
        sql("USE spark_catalog.default")
        spark.catalog.clearCache()


@pytest.fixture
def used(sql: Any, spark: Any) -> Any:
    """Makes ``qdb`` the current catalog, with a table ``t`` of one row."""
    sql("CREATE TABLE qdb.t AS SELECT timestamp_seconds(0) AS ts, 1 AS n")
    sql("USE qdb")
    yield
    spark.conf.unset("spark.questdb.disabledHooks")
    sql("USE spark_catalog.default")
    spark.catalog.clearCache()


@pytest.mark.oldest_spark
@pytest.mark.usefixtures("used")
def test_any_name_refreshes_a_table(sql: Any, spark: Any, server: ServerProcess) -> None:
    steps = (
        ("t", "REFRESH TABLE qdb.t", ""),
        ("qdb.t", "REFRESH TABLE T", ""),
        ("t", "REFRESH TABLE qdb.t", "plan,cache"),
    )
    for rows, (cached, statement, hooks) in enumerate(steps, 2):
        spark.catalog.clearCache()
        spark.conf.set("spark.questdb.disabledHooks", hooks)
        sql(f"CACHE TABLE {cached}")
        server.sql("INSERT INTO t VALUES (0, 1)")
        server.await_count("t", rows)
        assert len(sql(f"SELECT * FROM {cached}")) == rows - 1
        sql(statement)
        assert len(sql(f"SELECT * FROM {cached}")) == rows, (statement, hooks)


@pytest.mark.oldest_spark
def test_a_missing_table_is_called_missing(sql: Any, spark: Any, server: ServerProcess) -> None:
    """Without the namespace, Spark would try the name as a file of the format ``questdb``."""
    spark.conf.set("spark.sql.catalog.questdb", "org.questdbsf.spark.QuestDbCatalog")
    spark.conf.set("spark.sql.catalog.questdb.addr", server.addr)
    assert not spark.catalog.tableExists("questdb.missing")
    refused("TABLE_OR_VIEW_NOT_FOUND", sql, "SELECT * FROM questdb.public.missing")


@pytest.mark.parametrize("verb", ["REPLACE TABLE", "CREATE TABLE IF NOT EXISTS"])
def test_a_table_is_found_after_a_stop_between_the_renames(sql, server, verb):
    table = f"stopped_{verb[0].lower()}"
    left = f"{table}_staging_0123ab"
    left += f"{zlib.crc32(left.encode()) >> 4:07x}"
    server.sql(f"CREATE TABLE {left}_old (n INT, ts TIMESTAMP) TIMESTAMP(ts) PARTITION BY DAY WAL")
    server.sql(f"CREATE TABLE {left} (LIKE {left}_old)")
    server.sql(f"INSERT INTO {left}_old VALUES (1, 0)")
    sql(f"{verb} qdb.{table} AS SELECT 2 n, {AT} ts")
    server.assert_rows(table, "n", [[2 if verb == "REPLACE TABLE" else 1]])
    assert f"{left}_old" not in names(sql)


def test_a_primary_key_keeps_one_row_for_each_key(spark: Any, sql: Any) -> None:
    key = ", PRIMARY KEY (id))"
    if spark.version < "4.1":
        key = ") TBLPROPERTIES (timestamp 'none', dedup_keys 'id')"
    else:
        refused("only PRIMARY KEY", sql, "CREATE TABLE qdb.t (id INT, CHECK (id > 0))")
    sql(f"CREATE TABLE qdb.t (id INT, seen TIMESTAMP, n INT{key}")
    ((definition,),) = sql("SHOW CREATE TABLE qdb.t")
    sql("DROP TABLE qdb.t")
    sql(definition)
    sql(f"INSERT INTO qdb.t VALUES (1, {AT}, 1)")
    sql("INSERT INTO qdb.t VALUES (1, NULL, 2)")
    assert sql("SELECT * FROM qdb.t") == [(1, None, 2)]

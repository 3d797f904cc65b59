"""A schema is a prefix of a table's name. ``TableNamesTest`` has the rules of the names."""

from __future__ import annotations

from pathlib import Path
from typing import Any

import pytest
from pyspark.errors import AnalysisException

from tests.harness.server import ServerProcess

pytestmark = [pytest.mark.spark, pytest.mark.oldest_spark]


@pytest.fixture
def session(spark: Any, server: ServerProcess) -> Any:
    fresh = spark.newSession()
    fresh.conf.set("spark.sql.catalog.questdb", "org.questdbsf.spark.QuestDbCatalog")
    fresh.conf.set("spark.sql.catalog.questdb.addr", server.addr)
    fresh.sql("SHOW SCHEMAS IN questdb")  # saveAsTable looks for the catalog in the active session
    return fresh


def tables(session: Any, schema: str) -> list[str]:
    return [row[1] for row in session.sql(f"SHOW TABLES IN questdb.{schema}").collect()]


def test_the_life_of_a_table_in_a_schema(session: Any, server: ServerProcess, spark_log) -> None:
    rows = session.range(0, 2, 1, 1).selectExpr("id", "timestamp_seconds(id) AS ts")
    rows.write.saveAsTable("questdb.silver.t", addr=server.addr)
    assert tables(session, "SILVER") == ["t"] and tables(session, "public") == []
    session.sql("CACHE TABLE questdb.`silver.t`")
    session.sql("USE questdb.silver")
    session.sql("INSERT INTO t SELECT id + 2, ts FROM t")
    assert session.table("questdb.`silver.t`").count() == 4
    session.sql("ALTER TABLE t RENAME TO u")
    session.sql("ALTER TABLE u RENAME TO questdb.gold.t")
    assert tables(session, "gold") == ["t"]
    assert [row[0] for row in session.sql("SHOW SCHEMAS").collect()] == ["gold", "public"]
    with pytest.raises(Exception, match=r"SHOW TABLES IN `questdb`\.`gold`"):
        session.sql("DROP SCHEMA gold CASCADE")
    assert not session.catalog.databaseExists("questdb.silver")

    session.sql("CREATE SCHEMA IF NOT EXISTS gold")
    assert "created concurrently" not in spark_log()
    session.sql("DROP TABLE gold.t")
    assert tables(session, "gold") == []
    assert [row[0] for row in session.sql("SHOW SCHEMAS").collect()] == ["gold", "public"]
    session.sql("DROP SCHEMA gold")
    assert [row[0] for row in session.sql("SHOW SCHEMAS").collect()] == ["public"]


def test_default_is_public_unless_a_table_has_that_prefix(
    session: Any, server: ServerProcess
) -> None:
    for name in ("t", '"default.u"'):
        server.sql(f"CREATE TABLE {name} (ts TIMESTAMP) TIMESTAMP(ts) PARTITION BY DAY WAL")
    session.sql("USE questdb.default")
    assert sorted(tables(session, "default")) == ["default.u", "t"]
    assert session.table("questdb.`default.u`").columns == ["ts"]
    for statement in ("SELECT * FROM u", "DROP TABLE u", "ALTER TABLE t RENAME TO default.u"):
        with pytest.raises(Exception, match=r"NAME_INVALID.*questdb.`default.u`"):
            session.sql(statement)
    session.sql("DROP TABLE default.t")
    assert tables(session, "public") == ["default.u"]


def test_foreach_batch_keeps_the_schema_of_its_start(session: Any, tmp_path: Path) -> None:
    seen = []

    def look(batch: Any, _: int) -> None:
        catalog = batch.sparkSession.catalog
        seen.append((catalog.currentCatalog(), catalog.currentDatabase()))

    session.sql("CREATE SCHEMA questdb.bronze")
    session.sql("USE questdb.bronze")
    rows = session.readStream.format("rate-micro-batch").option("rowsPerBatch", 1).load()
    writer = rows.writeStream.foreachBatch(look).trigger(availableNow=True)
    query = writer.start(checkpointLocation=str(tmp_path))
    session.sql("USE spark_catalog")
    session.sql("DROP SCHEMA questdb.bronze")
    query.awaitTermination()
    assert seen == [("questdb", "bronze")]


def test_a_path_is_read_without_questdb(spark: Any, tmp_path: Path) -> None:
    spark.range(0, 2, 1, 1).write.parquet(str(tmp_path / "files"))
    session = spark.newSession()
    session.conf.set("spark.sql.catalog.down", "org.questdbsf.spark.QuestDbCatalog")
    session.conf.set("spark.sql.catalog.down.addr", "127.0.0.1:1")
    session.conf.set("spark.sql.defaultCatalog", "down")
    assert session.sql(f"SELECT * FROM parquet.`{tmp_path}/files`").columns == ["id"]


def test_a_missing_table_is_named(session: Any) -> None:
    for name in ("questdb.absent", "questdb.silver.absent"):
        with pytest.raises(AnalysisException, match=r"TABLE_OR_VIEW_NOT_FOUND.*`absent`"):
            session.table(name)
        assert not session.catalog.tableExists(name)
        session.sql(f"DROP TABLE IF EXISTS {name}")

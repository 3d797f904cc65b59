"""Leaves the forms that are stored since 0.6.0. `record.py` runs it with the Python of a release.

The tests rely on these tables and values, so change nothing that exists here: add.
"""

import json
import shutil
import sys
from contextlib import contextmanager
from pathlib import Path

from tests.compat import database, writer
from tests.compat.later_writer import catalog
from tests.harness.ports import free_port
from tests.harness.testserver import TestServer
from tests.harness.waiting import eventually

TIMES = {
    "instant": "timestamp_seconds(1704067200 + value DIV 4)",
    "number": "1704067200 + value DIV 4",
    "text": "concat('2024-01-01T00:00:0', value DIV 4, 'Z')",
}
"""Each kind of time enters `sf_row_id` in its own way."""
DEVICES = {"at": "2024-01-01T00:00:00Z", "devices": {"pump": 1, "fan": 300, "valve": 2}}
"""One of its values does not fit a BYTE."""
DAILY = "TIMESTAMP(ts) PARTITION BY DAY WAL"


def run_exactly_once(spark, server, kind, directory):
    """Runs the next micro-batch, and returns each row's number and id."""
    table = f"once_{kind}"
    options = {"table": table, "exactly_once": "on", "timestamp": "seen"}
    if kind == "number":
        options["timestamp_unit"] = "s"
    writer.run_one_batch(spark, server.addr, "", "ack", directory, f"{TIMES[kind]} seen", **options)
    server.await_applied(table)
    return server.sql(f"SELECT id, sf_row_id FROM {table} ORDER BY id")


@contextmanager
def idle_stream(spark, addr, directory, **more):
    """Resumes a stream of `writer.run_one_batch`, which idles after one more micro-batch."""
    source = spark.readStream.format("rate-micro-batch")
    rows = source.options(rowsPerBatch=writer.BATCH_ROWS, numPartitions=1).load()
    sink = rows.selectExpr(*writer.COLUMNS).writeStream.format("questdb-sf")
    query = sink.trigger(processingTime="1000 days").start(
        checkpointLocation=str(directory / "checkpoint"), **writer.options(addr, "alarmed", **more)
    )
    try:
        yield query
    finally:
        query.stop()


@contextmanager
def as_pipeline(spark):
    """Calls of the catalog look like those of a Declarative Pipeline."""
    spark.sparkContext.setLocalProperty("callSite.long", "\npipeline_command {\nstart_run {")
    try:
        yield
    finally:
        spark.sparkContext.setLocalProperty("callSite.long", None)


def catalog_and_identifier(spark, db, table):
    """The JVM's objects, through which a pipeline reaches a table."""
    names = spark.sparkContext._gateway.new_array(spark._jvm.String, 0)
    identifier = spark._jvm.org.apache.spark.sql.connector.catalog.Identifier.of(names, table)
    return spark._jsparkSession.sessionState().catalogManager().catalog(db), identifier


def _write_ids(spark, server, directory):
    for kind in TIMES:
        for _ in range(2):
            ids = run_exactly_once(spark, server, kind, directory / kind)
        (directory / kind / "ids.json").write_text(json.dumps(ids) + "\n")


def _write_alarms(spark, server, directory):
    def await_alarm(name, **more):
        with idle_stream(spark, server.addr, directory / name, **more) as query:
            files = f"{name}/checkpoint/questdb-sf/{name}-*.json"
            eventually("the alarm", lambda: query.lastProgress and any(directory.glob(files)))

    away = f"127.0.0.1:{free_port()}"
    writer.run_one_batch(spark, away, "", "store", directory / "orphaned", table="alarmed")
    await_alarm("orphaned", commit_on="store", sf_dir=str(server.root.parent / "other-disk"))

    server.sql("DROP TABLE alarmed")
    writer.run_one_batch(spark, server.addr, "", "ack", directory / "lost", table="alarmed")
    backup = server.back_up(server.root.parent / "backup")
    writer.run_one_batch(spark, server.addr, "", "ack", directory / "lost", table="alarmed")
    server.restore(backup)
    await_alarm("lost")


def _write_letters(spark, server, directory):
    def write(query, table, folder, **more):
        more |= {"addr": server.addr, "timestamp": "ts", "dead_letter_dir": str(directory / folder)}
        spark.sql(query).write.format("questdb-sf").save(table, mode="append", **more)

    server.sql(f"CREATE TABLE devices (ts TIMESTAMP, device VARCHAR, v BYTE) {DAILY}")
    write(
        f"SELECT '{json.dumps(DEVICES)}' value",
        "devices",
        "keyed-letters",
        json_column="value",
        json_rows="devices[each]",
        json_schema="ts TIMESTAMP, device STRING, v INT",
        json_fields="ts $.at, device [key], v @",
        on_row_error="dead_letter",
    )

    plain = {"record_types": "off"}
    server.sql(f"CREATE TABLE unrecorded (ts TIMESTAMP, kind VARCHAR, id BYTE) {DAILY}")
    row = "SELECT timestamp_seconds(0) ts, 'c' kind, {} id"
    write(row.format(300), "unrecorded", "unrecorded/letters", on_row_error="dead_letter", **plain)
    refusal = {"status": 3, "message": "refused", "table": "unrecorded", "times": 1}
    writer.script(server.addr, nack=refusal)
    write(row.format(100), "unrecorded", "unrecorded/letters", on_schema_error="drop", **plain)
    stream, away = directory / "unrecorded", f"127.0.0.1:{free_port()}"
    writer.run_one_batch(spark, away, "", "store", stream, "'c' kind", table="unrecorded", **plain)
    shutil.rmtree(stream / "checkpoint")


def _write_tables(spark, server, directory):
    db = catalog(spark, "direct", server.addr)
    java, identifier = catalog_and_identifier(spark, db, "declared")
    expressions = spark._jvm.org.apache.spark.sql.connector.expressions
    partitioning = spark.sparkContext._gateway.new_array(expressions.Transform, 1)
    partitioning[0] = expressions.Expressions.identity("day")
    schema = spark._jvm.org.apache.spark.sql.types.StructType.fromDDL("day DATE, v BIGINT")
    with as_pipeline(spark):
        java.createTable(identifier, schema, partitioning, {})

    database.save(server, "declared", directory / "declared.json")


def main(root, directory):
    from pyspark.sql import SparkSession

    from questdb_sf.spark import configure

    builder = SparkSession.builder.master("local[1]").config("spark.ui.enabled", "false")
    builder = builder.config("spark.sql.session.timeZone", "UTC")
    spark = configure(builder.config("spark.driver.host", "127.0.0.1")).getOrCreate()
    with TestServer(root) as server:
        _write_ids(spark, server, directory / "row-ids")
        _write_letters(spark, server, directory)
        _write_tables(spark, server, directory / "tables")
        _write_alarms(spark, server, directory)
        spark.stop()
    shutil.rmtree(directory / "orphaned/sf")


if __name__ == "__main__":
    main(Path(sys.argv[1]), Path(sys.argv[2]))

"""A session that gets the jar from ADD JAR, and whose Kryo demands registration. It has no plugin and no extension."""

import json

import pytest

from integration.suites.applications.test_session import ran

pytestmark = pytest.mark.nightly

JOB = """
import json, os, queue, sys
from concurrent.futures import ThreadPoolExecutor
from pyspark.sql import SparkSession
from questdb_sf.spark import counters, failure, jar_path, on_error

master, addr, table = sys.argv[1:]
settings = {
    "spark.serializer": "org.apache.spark.serializer.KryoSerializer",
    "spark.kryo.registrationRequired": "true",
    "spark.sql.shuffle.partitions": "2",
    "spark.ui.enabled": "false",
}
spark = SparkSession.builder.master(master).config(map=settings).getOrCreate()
spark.sql(f"ADD JAR '{jar_path()}'")
spark.conf.set("spark.sql.catalog.q", "org.questdbsf.spark.QuestDbCatalog")
spark.conf.set("spark.sql.catalog.q.addr", addr)
errors, seen = queue.Queue(), {}
on_error(spark, errors.put)

def stream(name, value, **options):
    rows = spark.readStream.format("rate-micro-batch").option("rowsPerBatch", 100).load()
    writer = rows.selectExpr("timestamp ts", f"{value} v").writeStream.format("questdb-sf").option("timestamp", "ts")
    return writer.trigger(once=True).start(addr=addr, table=table, checkpointLocation=name, **options)

def code(action):
    try:
        action()
    except Exception as error:
        return failure(error).code.name

spark.sql(f"CREATE TABLE q.{table} AS SELECT timestamp_seconds(id) ts, id v FROM range(5)")
letters = {"on_row_error": "dead_letter", "dead_letter_dir": os.path.abspath("letters")}
query = stream("good", "if(value = 0, 0.5D, value)", **letters)
query.awaitTermination()
total = ThreadPoolExecutor().submit(counters, query).result()
seen["counters"] = [total.rows_written, total.rows_dropped]
seen["write"] = code(stream("bad", "0.5D").awaitTermination)
seen["handler"] = "0.5" in errors.get(timeout=60).message
spark.sql(f"INSERT OVERWRITE q.{table} SELECT ts, v * 10 FROM q.{table}")
seen["sum"] = sum(row.v for row in spark.table(f"q.{table}").collect())
seen["read"] = code(spark.read.format("questdb-sf").schema("v TINYINT").load(table, addr=addr).collect)
print(json.dumps(seen))
"""


@pytest.mark.spark
@pytest.mark.parametrize("master", ["local[2]", "local-cluster[2,1,1024]"])
def test_counters_handlers_and_errors_are_true(server, table, tmp_path, master):
    done = ran(JOB, master, server.addr, table, folder=tmp_path)
    assert json.loads(done.stdout.splitlines()[-1]) == {
        "counters": [99, 1],
        "write": "VALUE_INVALID",
        "handler": True,
        "sum": 49_600,
        "read": "VALUE_INVALID",
    }
    assert "ClassNotFound" not in done.stderr

"""A job as one wrote it for cfa512c2: program.py ADDR TABLE DIRECTORY. Never adapt it to a later release."""

import json
import sys

from pyspark.sql import SparkSession

from questdb_sf import Micros, Sender
from questdb_sf.spark import configure, failure

addr, table, directory = sys.argv[1:]
with Sender.from_conf(f"ws::addr={addr};request_durable_ack=off;") as sender:
    sender.create_table(table, {"n": "LONG"}, timestamp="ts")
    sender.row(table, columns={"n": 0}, at=Micros(0))
    seen = {"drained": sender.drain(60)}
    seen["acks_rejected"] = sender.counters().acks_rejected

builder = SparkSession.builder.master("local[1]").config("spark.sql.shuffle.partitions", "1")
spark = configure(builder, catalog={"addr": addr}).getOrCreate()
spark.conf.set("spark.sql.session.timeZone", "America/New_York")


def write(name, query, **options):
    """Returns the code of the refusal, if there is one."""
    writer = spark.sql(query).write.format("questdb-sf").mode("append")
    try:
        writer.options(addr=addr, timestamp="ts", **options).save(name)
    except Exception as error:
        return failure(error).code.value
    return None


def read(name, **options):
    return spark.read.format("questdb-sf").options(addr=addr, **options).load(name)


write(
    table,
    "SELECT id AS n, timestamp_seconds(id) AS ts FROM range(1, 4)",
    linger_millis=50,
    max_connections=4,
    on_row_error="dead_letter",
    dead_letter_dir=f"{directory}/letters",
    dead_letter_dir_is_persistent="on",
)
seen["grouped"] = spark.sql(
    "SELECT string(day), rows, total FROM"
    f" (SELECT date_trunc('DAY', ts) day, count(*) rows, sum(n) total FROM questdb.{table} GROUP BY 1)"
).collect()
rows = read(table, max_batch_rows=2, target="any")
seen["joined"] = [row.n for row in rows.join(spark.sql("SELECT 2L AS n"), "n").collect()]
chosen = read(table, column_types="ts TIMESTAMP_NTZ")
seen["chosen"] = chosen.selectExpr("string(max(ts))").first()[0]

times = f"{table}_times"
spark.sql(
    f"CREATE TABLE questdb.{times} TBLPROPERTIES (timestamp 'ts') AS"
    " SELECT timestamp_seconds(0) ts, DATE '2024-03-10' day, TIMESTAMP_NTZ '2024-03-10 02:30:00' wall"
)
noon = "TIMESTAMP '2024-07-01 12:00:00'"
write(times, f"SELECT now() ts, TIMESTAMP '2024-07-01' day, {noon} wall")
seen["not midnight"] = write(times, f"SELECT now() ts, {noon} day")
seen["other zone"] = write(times, "SELECT now() ts, localtimestamp() wall", ntz_zone="Asia/Tokyo")
seen["types"] = read(times).dtypes
seen["times"] = sorted(read(times).selectExpr("string(day)", "string(wall)").collect())
write(times, "SELECT now() ts, current_date() due", record_types="off")
seen["unrecorded"] = dict(read(times).dtypes)["due"]
spark.stop()
print(json.dumps(seen))

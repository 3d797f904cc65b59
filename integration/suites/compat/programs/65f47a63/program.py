"""A job as one wrote it for 65f47a63: program.py ADDR TABLE DIRECTORY. Never adapt it to a later release."""

import json
import sys
from datetime import datetime

from pyspark.sql import SparkSession

from questdb_sf import Micros, QuestDBSfError, Sender
from questdb_sf.spark import configure, failure

addr, table, directory = sys.argv[1:]
builder = SparkSession.builder.master("local[1]").config("spark.sql.shuffle.partitions", "1")
builder = builder.config("spark.sql.session.timeZone", "UTC")
spark = configure(builder, catalog={"addr": addr}).getOrCreate()
codes = f"{table}_codes"
spark.sql(
    f"CREATE TABLE questdb.{codes} (ts TIMESTAMP, code CHAR(3), due DATE, v BIGINT)"
    " TBLPROPERTIES (symbols 'code', dedup_keys 'code')"
)
spark.sql(f"INSERT INTO questdb.{codes} VALUES (timestamp_seconds(0), 'AB', NULL, 1)")

seen = {"refused": []}
with Sender(f"ws::addr={addr};") as sender:
    sender.create_table(table, {"n": "LONG"}, timestamp="ts")
    sender.row(table, columns={"n": "0"}, at=Micros(0))
    sender.row(codes, symbols={"code": "AB"}, columns={"v": 2.0}, at=Micros(0))
    for columns in ({"code": "ABCD"}, {"code": "A", "due": datetime(2026, 1, 1, 9)}):
        try:
            sender.row(codes, columns=columns, at=Micros(0))
        except QuestDBSfError as error:
            seen["refused"].append(error.code.value)
    seen["drained"] = sender.drain(60)
seen["corrected"] = spark.table(f"questdb.{codes}").select("code", "v").collect()

rows = [{"T": f"1970-01-01T00:00:0{n}.000000999Z", "in": {"n": n}} for n in (1, 2, 3)]
messages = spark.sql(f"SELECT '{json.dumps({'data': rows})}' value").write.format("questdb-sf")
messages = messages.mode("append").options(addr=addr, timestamp="ts", json_column="value")
messages = messages.options(json_schema="ts TIMESTAMP, n LONG")
messages = messages.options(json_rows="data", json_fields="ts T, n in.n")
try:
    messages.save(table)
except Exception as error:
    seen["nanoseconds"] = failure(error).code.value
messages.option("time_precision", "truncate").save(table)
spark.stop()
print(json.dumps(seen))

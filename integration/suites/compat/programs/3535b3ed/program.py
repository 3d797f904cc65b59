"""A job as one wrote it for 3535b3ed: program.py ADDR TABLE DIRECTORY. Never adapt it to a later release."""

import json
import sys

from pyspark.sql import SparkSession

from questdb_sf import Micros, Sender
from questdb_sf.spark import configure, failure

addr, table, directory = sys.argv[1:]
with Sender.from_conf(f"ws::addr={addr};sf_dir={directory}/sf;sf_min_free_bytes=0;") as sender:
    seen = {"created": sender.create_table(table, {"n": "LONG"}, timestamp="ts")}
    sender.row(table, columns={"n": 0}, at=Micros(0))
    seen["drained"] = sender.drain(60)

spark = configure(SparkSession.builder.master("local[1]"), catalog={"addr": addr}).getOrCreate()
frame = spark.range(1, 3).selectExpr("id AS n", "id AS ts")
writer = frame.write.format("questdb-sf").mode("append")
writer.options(addr=addr, timestamp="ts", timestamp_unit="s", new_columns="error").save(table)
spark.sql(f"INSERT INTO questdb.{table} VALUES (timestamp_seconds(3), 3)")


def read(**options):
    return spark.read.format("questdb-sf").options(addr=addr, **options).load()


rows = read(table=table, tasks=2, wait_for_wal="on")
seen["schema"] = [(f.name, f.dataType.typeName(), f.metadata["questdb.type"]) for f in rows.schema]
seen["filtered"] = sorted(row.n for row in rows.where("n > 1").collect())
seen["unpushed"] = read(table=table, pushdown="off").where("n > 1").count()
newest = f"SELECT max(ts)::TIMESTAMP_NS newest FROM {table}"
seen["nanos"] = [
    read(query=newest).first().newest,
    read(query=newest, nanos="timestamp").selectExpr("unix_seconds(newest)").first()[0],
]
try:
    read(table=f"{table}_absent").count()
except Exception as error:
    seen["refused"] = failure(error).code.value

other = f"questdb.{table}_pairs"
spark.sql(
    f"CREATE TABLE {other} (ts TIMESTAMP, pair STRING, price DOUBLE) PARTITIONED BY (days(ts))"
    " TBLPROPERTIES (symbols 'pair', dedup_keys 'pair')"
)
spark.sql(f"INSERT INTO {other} VALUES (timestamp_seconds(0), 'old', 0.5)")
spark.sql(f"INSERT OVERWRITE {other} SELECT ts, 'new', 1.5D FROM questdb.{table} WHERE n < 2")
spark.sql(f"ALTER TABLE {other} ADD COLUMN size INT")
seen["catalog"] = spark.sql(f"SELECT pair, price, size FROM {other}").collect()
seen["keys"] = dict(spark.sql(f"SHOW TBLPROPERTIES {other}").collect())["dedup_keys"]
spark.sql(f"DROP TABLE {other}")
seen["tables"] = [row.tableName == table for row in spark.sql("SHOW TABLES IN questdb").collect()]
spark.stop()
print(json.dumps(seen))

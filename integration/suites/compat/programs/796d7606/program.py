"""A job as one wrote it for 796d7606: program.py ADDR TABLE DIRECTORY. Never adapt it to a later release."""

import json
import sys

import pandas as pd
from pyspark.sql import SparkSession
from pyspark.sql.functions import expr

from questdb_sf import Micros, QuestDBSfError, Sender, dead_letters
from questdb_sf.spark import configure, failure

addr, table, directory = sys.argv[1:]
with Sender(f"ws::addr={addr};") as sender:
    sender.create_table(table, {"n": "LONG"}, timestamp="ts")
    sender.row(table, columns={"n": 0}, at=Micros(0))
    seen = {"drained": sender.drain(60)}
    try:
        mixed = pd.DataFrame({"n": [7, True], "ts": pd.to_datetime([0, 0], utc=True)})
        sender.write(mixed, table=table, timestamp="ts")
    except QuestDBSfError as error:
        seen["objects"] = error.code.value

builder = SparkSession.builder.master("local[1]").config("spark.sql.shuffle.partitions", "1")
builder = builder.config("spark.sql.session.timeZone", "UTC")
spark = configure(builder, catalog={"addr": addr}).getOrCreate()


def refusal(action):
    try:
        action()
    except Exception as error:
        return failure(error).code.value
    return None


(
    spark.sql(
        "SELECT to_json(named_struct('ts', id, 'n', if(id < 4, string(id), 'four'))) value FROM range(1, 5)"
    )
    .write.format("questdb-sf")
    .mode("append")
    .options(addr=addr, timestamp="ts", timestamp_unit="s")
    .options(json_column="value", json_schema="ts TIMESTAMP, n LONG")
    .options(on_row_error="dead_letter", dead_letter_dir=f"{directory}/letters")
    .save(table)
)
seen["letters"] = [
    [line["column"], line["code"]]
    for letter in dead_letters.find(f"{directory}/letters")
    for line in dead_letters.show(letter)
]

texts = f"questdb.{table}_texts"
spark.sql("CREATE TABLE places (ts TIMESTAMP, kind CHAR(4), code VARCHAR(3)) USING parquet")
spark.sql("INSERT INTO places VALUES (now(), 'ab', 'FRA')")
spark.sql(f"CREATE TABLE {texts} AS SELECT *, 'Oslo' COLLATE UTF8_LCASE city FROM places")
seen["types"] = [row.data_type for row in spark.sql(f"DESCRIBE {texts}").collect()[:4]]
seen["padded"] = spark.table(texts).where("kind = 'ab' AND city = 'OSLO'").drop("ts").collect()
seen["too long"] = refusal(
    lambda: spark.sql(f"INSERT INTO {texts} VALUES (now(), 'a', 'Italy', '')")
)

days = f"questdb.{table}_days"
spark.sql(
    f"CREATE TABLE {days} AS SELECT TIMESTAMP '2026-01-05' + make_dt_interval(int(id)) ts, id + 1 n FROM range(2)"
)
monday = spark.sql("SELECT TIMESTAMP '2026-01-05 09:30:00' ts, 3L n").writeTo(days)
monday.overwrite(expr("to_date(ts) = '2026-01-05'"))
seen["days"] = spark.sql(f"SELECT string(to_date(ts)), n FROM {days} ORDER BY 1").collect()
seen["outside"] = refusal(lambda: monday.overwrite(expr("to_date(ts) = '2026-01-06'")))
seen["update"] = refusal(lambda: spark.sql(f"UPDATE {days} SET n = 0"))

spark.sql("USE questdb")
seen["qualified"] = spark.sql(f"SELECT max(public.{table}.n) FROM {table}").first()
spark.sql(f"CACHE LAZY TABLE {table}")
seen["cached"] = spark.catalog.isCached(f"questdb.public.{table}")
spark.stop()
print(json.dumps(seen))

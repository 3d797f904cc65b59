"""A job as one wrote it for f8596ca6: program.py ADDR TABLE DIRECTORY. Never adapt it to a later release."""

import json
import sys

from pyspark.sql import SparkSession

from questdb_sf.spark import configure, execute, failure

addr, table, _ = sys.argv[1:]
builder = SparkSession.builder.master("local[1]").config("spark.sql.shuffle.partitions", "1")
builder.config("spark.sql.catalog.db", "org.questdbsf.spark.QuestDbCatalog")
spark = configure(builder.config("spark.sql.catalog.db.addr", addr)).getOrCreate()
seen = {}


def replace(where, n):
    row = spark.sql(f"SELECT timestamp_seconds(3) ts, {n}L n")
    sink = row.write.format("questdb-sf").options(addr=addr, allow_truncate="on")
    sink.option("replaceWhere", where).save(table, mode="overwrite")


def code_of(action):
    try:
        action()
    except Exception as error:
        return failure(error).code.value


execute(spark, f"CREATE TABLE {table} (ts TIMESTAMP, n LONG) TIMESTAMP(ts) PARTITION BY DAY WAL")
rows = ", ".join(f"({n % 10 * 1_000_000}, {n})" for n in (0, 1, 2, 13, 4))
execute(spark, f"INSERT INTO {table} VALUES {rows}", addr=addr)

spark.sql(f"DELETE FROM db.{table} WHERE n = 4")
seen["deleted"] = [row.n for row in execute(spark, f"SELECT n FROM {table}").collect()]
seen["outside"] = code_of(lambda: replace("n > 2", 1))
replace("n > 2", 3)
seen["bad SQL"] = code_of(lambda: execute(spark, f"SELECT absent FROM {table}", {"addr": addr}))
spark.stop()
print(json.dumps(seen))

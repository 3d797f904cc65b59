"""A job as one wrote it for 7b56669b: program.py ADDR TABLE DIRECTORY. Never adapt it to a later release."""

import json
import sys

from pyspark.sql import SparkSession

from questdb_sf.spark import await_visible, configure, parse_messages

addr, table, directory = sys.argv[1:]
builder = SparkSession.builder.master("local[1]").config("spark.sql.shuffle.partitions", "1")
spark = configure(builder).getOrCreate()
options = {"addr": addr, "timestamp": "ts", "timestamp_unit": "s", "create_table": "on"}
seen = {}


def write(batch, _number):
    parsed = parse_messages(batch, {"json_column": "body", "json_schema": "n LONG"})
    seen["bad"] = [row.sf_message for row in parsed.where("sf_error IS NOT NULL").collect()]
    rows = parsed.where("sf_error IS NULL").selectExpr("n", "double(n) ts")
    rows.write.format("questdb-sf").mode("append").save(table, exactly_once="on", **options)


ticks = spark.readStream.format("rate-micro-batch").load(rowsPerBatch=5)
messages = ticks.selectExpr("if(value < 4, to_json(named_struct('n', value)), 'oops') body")
sink = messages.writeStream.foreachBatch(write).trigger(once=True)
query = sink.start(checkpointLocation=f"{directory}/checkpoint")
query.awaitTermination()
await_visible(query)
spark.stop()
print(json.dumps(seen))

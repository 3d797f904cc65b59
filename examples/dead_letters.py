"""Dead letters: rows that QuestDB cannot hold go to a directory. Spark reads, repairs and replays them."""

import os
import tempfile

from pyspark.sql import SparkSession
from pyspark.sql.functions import trim
from pyspark.sql.types import StringType, StructType

from questdb_sf.spark import SinkOptions, await_visible, configure

addr = os.environ.get("QUESTDB_ADDR", "localhost:9000")
spark = configure(SparkSession.builder).getOrCreate()

# Every tenth address has a leading space, so it is not a valid IPV4.
requests = spark.range(100).selectExpr(
    "id",
    "if(id % 10 = 0, ' ', '') || '10.0.0.' || (1 + id) AS client",
    "timestamp_seconds(1767225600 + id) AS ts",
)
options = SinkOptions(
    addr=addr,
    table="requests",
    timestamp="ts",
    column_types="client IPV4",
    dedup_keys=["ts", "id"],  # a replay that is repeated changes nothing
    on_row_error="dead_letter",
    dead_letter_dir=tempfile.mkdtemp(),
).to_options()
# The write succeeds, and the driver logs the warning [DEAD_LETTERS_WRITTEN].
requests.write.format("questdb-sf").options(**options).mode("append").save()

# Each dead letter is a line of JSON. Reading with the rows' schema restores their types.
letter = (
    StructType().add("code", StringType()).add("reason", StringType()).add("row", requests.schema)
)
reader = spark.read.schema(letter).options(mode="FAILFAST", pathGlobFilter="*.jsonl")
letters = reader.json(options["dead_letter_dir"]).cache()
example = letters.first()
print(letters.count(), "dead letters, for example:", example["code"])
print(example["reason"])

repaired = letters.select("row.*").withColumn("client", trim("client"))
# No dead letters this time: a row that is still wrong fails the replay, and nothing is lost.
replay = {**options, "on_row_error": "fail"}
repaired.write.format("questdb-sf").options(**replay).mode("append").save()

await_visible(spark, table="requests")
stored = spark.read.format("questdb-sf").load("requests", addr=addr)
print(stored.count(), "rows, among them those repaired:")
stored.where("id % 10 = 0").select("id", "client").show(3)

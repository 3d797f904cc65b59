"""Computes the first job's table and view in one Spark batch, and saves them as JSON in ``batch``."""

from pyspark.sql import SparkSession

from questdb_sf.spark import configure, parse_messages

SCHEMA = "at TIMESTAMP NOT NULL, city STRING, fare DOUBLE"
RESULTS = {
    "rides": "SELECT partition, offset, unix_micros(at), city, fare FROM rides",
    "minutes": """
        SELECT unix_micros(date_trunc('minute', at)), city,
            min_by(fare, at) FILTER (WHERE fare IS NOT NULL), max(fare), min(fare),
            max_by(fare, at) FILTER (WHERE fare IS NOT NULL), count(*)
        FROM rides GROUP BY 1, 2""",
}


def main() -> None:
    spark = configure(SparkSession.builder.config("spark.sql.shuffle.partitions", 2)).getOrCreate()
    reader = spark.read.format("kafka").option("kafka.bootstrap.servers", "localhost:9092")
    topic = reader.load(subscribe="rides").select("value", "partition", "offset")
    options = {"json_column": "value", "json_schema": SCHEMA, "timestamp": "at"}
    rides = parse_messages(topic, options).where("sf_error IS NULL AND at IS NOT NULL")
    rides.createTempView("rides")
    for name, query in RESULTS.items():
        spark.sql(query).write.json(f"batch/{name}", ignoreNullFields=False)


if __name__ == "__main__":
    main()

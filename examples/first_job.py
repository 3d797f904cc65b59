"""Stores each JSON message once in `rides`, and keeps one-minute aggregates in a materialized view.

A message looks like {"at": "2026-01-01T08:00:00+01:00", "city": "Lyon", "fare": 12.5}.
`questdb-sf manual job` explains this job.
"""

import argparse
import os

from pyspark.sql import SparkSession

from questdb_sf.spark import MessageSource, Repair, await_visible, configure, prepare

SCHEMA = "at TIMESTAMP NOT NULL, city STRING, fare DOUBLE"
MINUTES = """SELECT at, city, first_not_null(fare) AS open, max(fare) AS high,
    min(fare) AS low, last_not_null(fare) AS close, count() AS rides FROM rides SAMPLE BY 1m"""
VIEWS = {"ride_minutes": MINUTES}
TABLE = {"table": "rides", "timestamp": "at", "symbols": "city"}
JSON = {"json_column": "value", "json_schema": SCHEMA, "on_row_error": "dead_letter"}
READER = {"maxOffsetsPerTrigger": 1_000_000, "maxFilesPerTrigger": 10}


def main(args):
    spark = configure(SparkSession.builder).getOrCreate()
    source = MessageSource(spark, args.brokers, args.topic, args.files, READER)
    places = {"addr": args.addr, "dead_letter_dir": f"{args.state}/letters"}
    options = source.with_keys(TABLE | JSON | places) | dict(o.split("=", 1) for o in args.options)
    checkpoint = f"{args.state}/checkpoints/rides"

    repair = Repair(spark, checkpoint, args.repair, options) if args.repair else None
    messages = source.read(repair)  # A filter of these messages also applies to a repair.
    if repair:
        repair.write(messages)
        return

    prepare(messages, options, views=VIEWS)
    writer = messages.writeStream.format("questdb-sf").queryName("rides").options(**options)
    writer = writer.trigger(availableNow=True) if args.once else writer
    query = writer.start(checkpointLocation=checkpoint)
    source.await_termination(query, checkpoint)  # fails if Spark skips a file
    await_visible(query, views=VIEWS)


if __name__ == "__main__":
    parser = argparse.ArgumentParser(description=__doc__)
    origin = parser.add_mutually_exclusive_group(required=True)
    origin.add_argument("--brokers", help="Kafka's address, such as localhost:9092")
    origin.add_argument("--files", help="a directory of files with one message in each line")
    parser.add_argument("--topic", default="rides")
    parser.add_argument("--addr", default=os.environ.get("QUESTDB_ADDR", "localhost:9000"))
    parser.add_argument("--state", required=True, help="holds the checkpoint and the dead letters")
    parser.add_argument("--once", action="store_true", help="stop after the existing messages")
    parser.add_argument("--repair", metavar="ALERT_FILE", help="restore lost rows, and stop")
    parser.add_argument("options", nargs="*", metavar="KEY=VALUE", help="options of the connector")
    main(parser.parse_args())

"""Leaves dead letters, checkpoints, slots and recorded types. `record.py` runs it with the Python of a release.

The tests read what it left with the same source and options, so change nothing that exists here: add.
"""

import json
import socket
import sys
from pathlib import Path
from urllib.request import Request, urlopen

START = 1_704_067_200_000_000
BATCH_ROWS = 10
COLUMNS = (
    "value AS id",
    "concat('é', value % 3) AS sym",
    "concat('日本 ', value) AS text",
    "value / 8 AS eighth",
    f"timestamp_micros({START} + value) AS ts",
)
VALUES = "id, sym, text, eighth, ts::LONG"
TIMES = (
    "date_add(DATE '2024-03-05', int(value)) AS day",
    "timestampadd(DAY, value, TIMESTAMP_NTZ '2024-03-05 02:30:00') AS wall",
)
"""Columns whose Spark types are recorded. New York's clocks skip the time of row 5."""
TEXTS = ("'ab' AS kind", "'FRA' AS code", "'Oslo' COLLATE UTF8_LCASE AS city")
LENGTHS = {"kind": "char(5)", "code": "varchar(3)"}
"""Columns whose lengths and collation are recorded, from 796d7606 on."""
UNCAST = (
    "timestamp(date_add(DATE '2024-04-01', int(value))) AS day",
    "timestampadd(DAY, value, TIMESTAMP '2024-04-01 09:30:00') AS wall",
    "'c' AS kind",
)
"""Instants and a plain text for those columns. Without a server, their casts wait in the slot."""


def row(n):
    """What a table answers for VALUES."""
    return [n, f"é{n % 3}", f"日本 {n}", n / 8, START + n]


def options(addr, table, **more):
    fixed = {"timestamp": "ts", "symbols": "sym", "create_table": "on", "max_lanes": "1"}
    return {"addr": addr, "table": table, **fixed, **more}


def run_one_batch(spark, addr, release, commit_on, directory, *more_columns, lengths=None, **more):
    """Starts or resumes the stream that is kept in a directory."""
    chosen = options(addr, f"{commit_on}_{release}", commit_on=commit_on) | more
    if commit_on == "store":
        chosen |= {
            "sf_dir": str(directory / "sf"),
            "target_id": "compat",
            "sf_max_segment_bytes": "4k",
            "frame_bytes": "2k",
            "sf_min_free_bytes": "0",
            "drain_on_stop_millis": "0",
        }
    source = spark.readStream.format("rate-micro-batch")
    rows = source.options(rowsPerBatch=BATCH_ROWS, numPartitions=1).load()
    rows = rows.selectExpr(*COLUMNS, *more_columns)
    for column, length in (lengths or {}).items():  # as a table of Spark's marks its columns
        rows = rows.withMetadata(column, {"__CHAR_VARCHAR_TYPE_STRING": length})
    query = (
        rows.writeStream.format("questdb-sf")
        .options(checkpointLocation=str(directory / "checkpoint"), **chosen)
        .trigger(once=True)
        .start()
    )
    query.awaitTermination()
    return query


def script(addr, **changes):
    body = json.dumps(changes).encode()
    urlopen(Request(f"http://{addr}/qwp/script", body), timeout=30).close()


def write_dead_letters(spark, addr, release, directory):
    def write(first, last, table, *more_columns, **more):
        frame = spark.range(first, last, numPartitions=1).withColumnRenamed("id", "value")
        chosen = options(addr, f"{table}_{release}", dead_letter_dir=str(directory), **more)
        writer = frame.selectExpr(*COLUMNS, *more_columns).write.format("questdb-sf")
        writer.options(**chosen).mode("append").save()

    # BOOLEAN has no null, so the odd rows are diverted.
    write(0, 6, "rows", "if(value % 2 = 0, true, NULL) AS flag", on_row_error="dead_letter")
    # The first frame of a connection is refused, and then a later one that uses the same symbols.
    refusal = {"status": 3, "message": "refused", "table": f"frames_{release}", "times": 1}
    for first, last, accepted in ((0, 5, 0), (5, 15, 1)):
        script(addr, nack={**refusal, "after_messages": accepted})
        write(first, last, "frames", on_schema_error="drop", frame_rows="5")


def main(addr, release, directory):
    from pyspark.sql import SparkSession

    from questdb_sf.spark import configure

    builder = SparkSession.builder.master("local[1]").config("spark.ui.enabled", "false")
    spark = configure(builder.config("spark.driver.host", "127.0.0.1")).getOrCreate()
    write_dead_letters(spark, addr, release, directory / "dead-letters")
    for commit_on in ("ack", "store"):
        # With store, both batches are committed and stay in the slot.
        script(addr, hold_acks=commit_on == "store")
        for _ in range(2):
            run_one_batch(spark, addr, release, commit_on, directory / commit_on)
    # Acknowledgements are still held, so these rows are both in their table and in a slot.
    spark.conf.set("spark.sql.session.timeZone", "America/New_York")
    typed = {"table": f"types_{release}", "ntz_zone": "Europe/Paris"}
    columns = *TIMES, *TEXTS
    run_one_batch(
        spark, addr, release, "store", directory / "types", *columns, lengths=LENGTHS, **typed
    )
    with socket.socket() as away:  # it never listens
        away.bind(("127.0.0.1", 0))
        addr = f"127.0.0.1:{away.getsockname()[1]}"
        run_one_batch(
            spark, addr, release, "store", directory / "casts", *UNCAST, table=typed["table"]
        )
    spark.stop()


if __name__ == "__main__":
    main(sys.argv[1], sys.argv[2], Path(sys.argv[3]))

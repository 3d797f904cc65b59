"""A day-by-day backfill that is killed and resumes, leaving each row in the table once."""

import os
import tempfile
from datetime import date, timedelta
from pathlib import Path

from pyspark.sql import SparkSession

from questdb_sf.spark import await_visible, configure, execute

addr = os.environ.get("QUESTDB_ADDR", "localhost:9000")
spark = configure(SparkSession.builder).getOrCreate()
days = [date(2026, 1, 1) + timedelta(days=n) for n in range(5)]
# In production, a file that outlives the job.
done_file = Path(tempfile.mkdtemp()) / "done"


def trips(day):
    """A day's rows, the same every time; in production, read them as load_parquet.py does."""
    return spark.range(1000).selectExpr(
        "id AS trip",
        "id / 4 AS fare",
        f"TIMESTAMP'{day} 08:00:00Z' + id * INTERVAL '1' SECOND AS ts",
    )


def backfill(killed_in=None):
    done = done_file.read_text().split() if done_file.exists() else []
    left = [day for day in days if str(day) not in done]
    print(len(done), "of", len(days), "days are done; continuing with", left[0])
    for day in left:
        # save() returns when the server has acknowledged all rows of the day, or raises.
        (
            trips(day)
            .write.format("questdb-sf")
            .option("addr", addr)
            .option("table", "backfill")
            .option("timestamp", "ts")
            .option("dedup_keys", "ts,trip")  # a day that is written again changes nothing
            .mode("append")
            .save()
        )
        if day == killed_in:
            raise KeyboardInterrupt(f"killed in {day}: it is written, and not yet noted")
        with done_file.open("a") as file:
            print(day, file=file)


try:
    backfill(killed_in=days[2])
except KeyboardInterrupt as killed:
    print(killed)
backfill()

await_visible(spark, table="backfill")
execute(spark, "SELECT ts, count() FROM backfill SAMPLE BY 1d", addr=addr).show()

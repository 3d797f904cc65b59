"""A local Spark that many tests share."""

from __future__ import annotations

from pathlib import Path
from typing import Any


def builder(name: str, work: Path, cores: int = 2) -> Any:
    """A builder for little data, whose results do not depend on the machine's time zone or network."""
    from pyspark.sql import SparkSession

    return (
        SparkSession.Builder()
        .master(f"local[{cores}]")
        .appName(name)
        .config("spark.driver.host", "127.0.0.1")
        .config("spark.ui.showConsoleProgress", "false")
        .config("spark.sql.session.timeZone", "UTC")
        .config("spark.sql.shuffle.partitions", "2")
        # At the default of 10 ms an idle stream keeps a third of a core busy.
        .config("spark.sql.streaming.pollingDelay", "100ms")
        .config("spark.sql.streaming.stopTimeout", "60s")
        .config("spark.sql.warehouse.dir", str(work / "warehouse"))
    )


def end_writes(spark: Any) -> None:
    """Stops all queries and closes their lanes, which would otherwise keep sending."""
    for query in spark.streams.active:
        query.stop()
    spark.sparkContext._jvm.org.questdbsf.spark.lane.LanePools.shared().closeLanes()

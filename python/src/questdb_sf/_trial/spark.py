"""A local Spark that many tests share."""

from __future__ import annotations

from pathlib import Path
from typing import Any

from questdb_sf._engine import hadoop
from questdb_sf.spark._session import spark_version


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
        .config(map=file_settings())
    )


def file_settings() -> dict[str, Any]:
    """Lets streams keep checkpoints on a Windows that lacks Hadoop's native files."""
    if not hadoop.missing():
        return {}
    package = "org.apache.spark.sql.execution.streaming"
    package += ".checkpointing" if spark_version() >= (4, 1) else ""
    return {
        "spark.hadoop.fs.file.impl": "org.questdbsf.spark.deadletter.WindowsFileSystem",
        "spark.sql.streaming.checkpointFileManagerClass": f"{package}.FileSystemBasedCheckpointFileManager",
    }


def end_writes(spark: Any) -> None:
    """Stops all queries and closes their lanes, which would otherwise keep sending."""
    for query in spark.streams.active:
        query.stop()
    spark.sparkContext._jvm.org.questdbsf.spark.wiring.Features.ALL.pools().closeLanes()

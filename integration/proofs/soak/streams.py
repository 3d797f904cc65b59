"""The Spark application of a soak run: four streams of the workload's rows, restarted when they fail."""

from __future__ import annotations

from pathlib import Path
from typing import Any

from integration.proofs.soak.network import ADDRESSES, DRIVER
from integration.proofs.workload import EXPRESSIONS
from tests.harness.reports import say
from tests.harness.spark import (
    LOG_FORMAT,
    fast_settings,
    keyed,
    offset_logged,
    session,
    write_stream,
)

TABLES = ("ack_keyed", "ack_plain", "store_keyed", "store_plain")
"""Each has one stream. The name gives its ``commit_on``, and whether the table has dedup keys."""
ROWS_PER_SECOND = 250
RETAINED = 5
"""How many jobs, progress reports and the like Spark keeps. By default they pile up for hours, like a leak."""
_RETENTIONS = (
    "spark.ui.retainedJobs",
    "spark.ui.retainedStages",
    "spark.ui.retainedTasks",
    "spark.ui.retainedDeadExecutors",
    "spark.sql.ui.retainedExecutions",
    "spark.sql.streaming.ui.retainedQueries",
    "spark.sql.streaming.ui.retainedProgressUpdates",
    "spark.sql.streaming.numRecentProgressUpdates",
    "spark.sql.streaming.minBatchesToRetain",
)


class Streams:
    """The driver and its queries. :meth:`tend` starts them."""

    def __init__(
        self, work: Path, master: str, addr: str, sf_dir: Path, trigger_seconds: int
    ) -> None:
        self.failures = 0
        self._work, self._addr, self._sf_dir = work, addr, sf_dir
        self._trigger = f"{trigger_seconds} seconds"
        self._queries: dict[str, Any] = {}
        self._stopped = False
        logging = work / "executor-log4j2.properties"
        logging.write_text(LOG_FORMAT.format(file="spark.log"), encoding="utf-8")
        settings = {
            "spark.master": master,
            "spark.driver.host": ADDRESSES[DRIVER],
            "spark.executor.memory": "512m",
            "spark.executor.extraJavaOptions": f"-Dlog4j2.configurationFile=file:{logging}",
            "spark.ui.enabled": "false",
            # A busy machine must not cost the executor that is measured.
            "spark.network.timeout": "600s",
            **dict.fromkeys(_RETENTIONS, str(RETAINED)),
        }
        self._spark = session("soak", work / "driver", settings=fast_settings() | settings)
        self.driver_pid = int(self._spark._jvm.java.lang.ProcessHandle.current().pid())

    def tend(self) -> None:
        """Starts each query that is not running, from its checkpoint. Does nothing after :meth:`stop`."""
        for table in () if self._stopped else TABLES:
            query = self._queries.get(table)
            if query is not None and query.isActive:
                continue
            if query is not None:
                self.failures += 1
                say(f"      {table} failed and is restarted: {str(query.exception())[:500]}")
                self._spark.streams.resetTerminated()
            self._queries[table] = self._start(table)

    def _start(self, table: str) -> Any:
        mode, kind = table.split("_")
        options = keyed(self._addr, self._sf_dir, mode, table=table, symbols="sym") | {
            # Several frames for each task, and many segments in a run.
            "frame_rows": "100",
            "sf_max_segment_bytes": "64k",
            # Some partitions outlast this, and some do not.
            "ack_timeout_millis": "10000",
            "reconnect_max_backoff_millis": "2000",
            # Otherwise an executor opens more lanes when the other is dead, which looks like growth.
            "max_lanes": "1",
        }
        if kind == "plain":
            del options["dedup_keys"]
        # A file source would remember each file, and so grow.
        source = self._spark.readStream.format("rate")
        numbers = source.options(rowsPerSecond=ROWS_PER_SECOND, numPartitions=2).load()
        frame = numbers.selectExpr("value AS id").selectExpr(*EXPRESSIONS)
        return write_stream(frame, self._checkpoint(table), options, processingTime=self._trigger)

    def stop(self) -> None:
        """Stops the queries. The executors stay, and go on sending their slots."""
        self._stopped = True
        while self._queries:
            self._queries.popitem()[1].stop()

    def committed(self, table: str) -> int:
        """Counts the rows of the micro-batches that Spark has committed."""
        return self._rows(table, "commits")

    def begun(self, table: str) -> int:
        """Counts the rows of all micro-batches, committed or not."""
        return self._rows(table, "offsets")

    def batches(self, table: str) -> int:
        """Counts the committed micro-batches."""
        names = (path.name for path in self._checkpoint(table).glob("commits/*"))
        return max((int(name) + 1 for name in names if name.isdigit()), default=0)

    def _rows(self, table: str, log: str) -> int:
        return int(offset_logged(self._checkpoint(table), log) or 0) * ROWS_PER_SECOND

    def _checkpoint(self, table: str) -> Path:
        return self._work / f"checkpoint-{table}"

"""A scenario's two streams. They write the same rows to one table with dedup keys and one without."""

from __future__ import annotations

from pathlib import Path
from typing import Any

import requests

from tests.harness.relay import Relay
from tests.harness.spark import Feed, files_logged, live_metrics, metric, write_stream
from tests.harness.waiting import eventually

KEYED, PLAIN = "with_keys", "without_keys"
FRAME_ROWS = 5
ALL_ROWS = 2**62
_LIMIT = "questdbsf.test.rowLimit"
_SLEEP = "java_method('java.lang.Thread', 'sleep', 5L) = 'null'"
_ADMITTED = f"id < bigint(java_method('java.lang.System', 'getProperty', '{_LIMIT}'))"
_LOOK_AGAIN = "java_method('java.lang.Thread', 'sleep', 20L) = 'null'"
_WAIT = f"exists(sequence(id, id + 30000), i -> {_LOOK_AGAIN} AND {_ADMITTED})"
PACE = f"{_SLEEP} AND ({_ADMITTED} OR {_WAIT})"
"""Delays each row, and holds it in its task until :meth:`Streams.admit` lets it pass. SQL's only loop is ``exists``."""


class Streams:
    """A scenario's two queries and their sink metrics."""

    def __init__(self, spark: Any, source: Feed, work: Path, relay: Relay, commit_on: str) -> None:
        self.relay = relay
        relay.open()
        self._spark = spark
        self.admit(ALL_ROWS)
        self._checkpoints = {table: work / f"checkpoint-{table}" for table in (KEYED, PLAIN)}
        self.queries = {
            table: write_stream(
                source.stream(spark).where(PACE),
                self._checkpoints[table],
                options,
                processingTime="200 milliseconds",
            )
            for table, options in sink_options(relay.addr, work, commit_on).items()
        }

    def admit(self, rows: int) -> None:
        """Lets rows with an id below ``rows`` reach the sink. The others wait, and keep their micro-batch open."""
        self._spark.sparkContext._jvm.java.lang.System.setProperty(_LIMIT, str(rows))

    def alive(self) -> bool:
        """Returns True, or raises the error of a failed query."""
        for query in self.queries.values():
            if (error := query.exception()) is not None:
                raise error
        return True

    def metric(self, name: str) -> int:
        """Sums a metric over both queries."""
        return sum(metric(query, name) for query in self.queries.values())

    def moving(self, files: int) -> bool:
        """Whether any of the first ``files`` files is uncommitted or undelivered. Raises if a query failed."""
        return self.alive() and (
            any(files_logged(path, "commits") < files for path in self._checkpoints.values())
            or self.metric("undelivered_rows") > 0
        )

    def sent(self) -> int:
        """Counts the frames sent so far. Raises if a query failed."""
        self.alive()
        return live_metrics(self._spark, "frames_sent")[0]

    def await_unacked(self) -> int:
        """Waits for unacknowledged frames during an outage and returns their count."""
        return int(
            eventually(
                "frames wait",
                lambda: self.alive() and live_metrics(self._spark, "unacked_frames")[0],
                pause=0.1,
            )
        )

    def on_their_way(self) -> int:
        """Counts the frames in flight."""
        sent, acked = live_metrics(self._spark, "frames_sent", "frames_acked")
        return sent - acked

    def quiet(self) -> bool:
        """Whether every written frame is acknowledged. Raises if a query failed."""
        return self.alive() and live_metrics(self._spark, "unacked_frames") == [0]

    def stop(self) -> None:
        """Waits until all rows are acknowledged, then stops both queries."""
        eventually(
            "nothing is undelivered", lambda: self.metric("undelivered_rows") == 0, pause=0.5
        )
        for query in self.queries.values():
            query.stop()


def unacked_frames(ui_port: int) -> int:
    """Counts the unacknowledged frames of a Spark application in another process."""
    answer = requests.get(f"http://127.0.0.1:{ui_port}/metrics/json/", timeout=60)
    answer.raise_for_status()
    gauges = answer.json()["gauges"]
    return sum(gauges[name]["value"] for name in gauges if name.endswith("SfPlugin.unacked_frames"))


def sink_options(addr: str, work: Path, commit_on: str) -> dict[str, dict[str, Any]]:
    """Returns the options of both queries, by table."""
    options = {
        "addr": addr,
        "timestamp": "ts",
        "symbols": "sym",
        "create_table": "true",
        "commit_on": commit_on,
        "frame_rows": str(FRAME_ROWS),
        "ack_timeout_millis": "5000",
        "reconnect_max_backoff_millis": "500",
    }
    if commit_on == "store":
        options |= {"sf_dir": str(work / "slots"), "sf_min_free_bytes": "64m"}
    return {
        KEYED: {**options, "table": KEYED, "dedup_keys": "ts,id"},
        # The scenarios strike while a task's frames are in flight.
        PLAIN: {**options, "table": PLAIN, "atomic": "off"},
    }

"""One run of an append, in each way, as a user would write it."""

from __future__ import annotations

from concurrent.futures import Future
from pathlib import Path
from typing import Any

from integration.proofs.appends.cells import BATCH_WAYS, SENDER, STAGED, Cell
from integration.proofs.appends.rows import Rows
from integration.proofs.runner import NEW_YORK
from questdb_sf.sender import Sender
from questdb_sf.spark import counters
from tests.harness.relay import in_background
from tests.harness.spark import WITHOUT_GROUPS, finish, sink_metrics
from tests.harness.waiting import PATIENCE_SECONDS, eventually

COUNTER = "possible_duplicates"
_OWNER = "appends.table"
"""A local property, which a stream's thread inherits."""
_CANCELLED_BY_TAG = ("insert", "writeTo")
_SETTINGS = {
    "spark.sql.session.timeZone": NEW_YORK,
    "spark.sql.parquet.outputTimestampType": "TIMESTAMP_MICROS",
    "spark.sql.files.maxPartitionBytes": "1m",  # Each file gets its own task.
    # Otherwise each start of a stream gets a class loader, and compiles its code again.
    "spark.sql.artifact.isolation.enabled": "false",
    "spark.sql.streaming.checkpoint.fileChecksum.enabled": "false",
    "spark.sql.catalog.questdb": "org.questdbsf.spark.QuestDbCatalog",
}


def new_session(spark: Any, addr: str) -> Any:
    """Returns a session with a catalog for this address."""
    session = spark.newSession()
    for key, value in (_SETTINGS | {"spark.sql.catalog.questdb.addr": addr}).items():
        session.conf.set(key, value)
    return session


class Append:
    """Starts at once, in a thread of its own. A second one for the same table is a rerun or a restart.

    :param condition: a filter for the source
    """

    def __init__(
        self, spark: Any, cell: Cell, rows: Rows, addr: str, table: str, work: Path, condition: str
    ) -> None:
        self._spark, self._context = new_session(spark, addr), spark.sparkContext
        for key, value in cell.options.items():
            self._spark.conf.set(f"spark.sql.catalog.questdb.{key}", value)
        if cell.path == STAGED:
            self._spark.conf.set(*WITHOUT_GROUPS)
        self._options = {"addr": addr, "timestamp": "ts", **cell.options}
        self._way, self._rows, self._condition = cell.way, rows, condition
        self._addr, self._table, self._checkpoint = addr, table, work / table
        self._query: Any = None
        self._sender: Sender | None = None
        self.outcome: Future[None] = Future()
        in_background(self._run)

    def cancel(self) -> None:
        """Spark interrupts no task of a batch write or of ``foreachBatch``, and always those of the streaming sink."""
        if self._way in _CANCELLED_BY_TAG:
            self._context.cancelJobsWithTag(self._table)
        elif self._way in BATCH_WAYS:
            self._context.cancelJobGroup(self._table)
        else:
            eventually("the stream's start", lambda: self._query).stop()

    def running_tasks(self) -> int:
        """Asks the scheduler, because Spark's status forgets the tasks of a cancelled stage."""
        tasks = self._context._jsc.sc().taskScheduler().taskIdToTaskSetManager().entrySet()
        sets = (one.getValue().taskSet() for one in tasks.toArray())
        return sum(one.properties().getProperty(_OWNER) == self._table for one in sets)

    def counted(self) -> dict[str, int]:
        """The possible duplicates of a stream or a sender, by where they show."""
        if self._sender:
            return {"the sender's counter": getattr(self._sender.counters(), COUNTER)}
        found = {"counters(query)": getattr(counters(self._query), COUNTER)}
        if self._way != "foreachBatch":
            found["the last progress"] = int(sink_metrics(self._query).get(COUNTER, 0))
        return found

    def _run(self) -> None:
        try:
            if self._way == SENDER:
                self._send()
            else:
                self._spark._jvm.SparkSession.setActiveSession(self._spark._jsparkSession)
                self._context.setLocalProperty(_OWNER, self._table)
                (self._write if self._way in BATCH_WAYS else self._stream)()
        except Exception as error:
            self.outcome.set_exception(error)
        else:
            self.outcome.set_result(None)

    def _send(self) -> None:
        with Sender(f"ws::addr={self._addr};ntz_zone=UTC;") as self._sender:
            self._sender.write(self._rows.parquet, table=self._table, timestamp="ts")
            assert self._sender.drain(PATIENCE_SECONDS), "the rows were not acknowledged"

    def _write(self) -> None:
        self._context.setJobGroup(self._table, self._table, interruptOnCancel=False)
        self._context.addJobTag(self._table)
        rows, name = self._rows.batch(self._spark, self._condition), f"questdb.{self._table}"
        if self._way == "save":
            self._save(rows)
        elif self._way == "insert":
            rows.createOrReplaceTempView("source")
            self._spark.sql(f"INSERT INTO {name} SELECT * FROM source")
        elif self._way == "saveAsTable":
            rows.write.mode("append").saveAsTable(name)
        else:
            rows.writeTo(name).append()

    def _save(self, rows: Any) -> None:
        writer = rows.write.format("questdb-sf").mode("append")
        writer.save(self._table, **self._options)

    def _save_micro_batch(self, rows: Any, _: int) -> None:
        self._context.setInterruptOnCancel(False)
        self._save(rows)

    def _stream(self) -> None:
        writer = self._rows.stream(self._spark, self._condition).writeStream
        writer.trigger(availableNow=True).option("checkpointLocation", str(self._checkpoint))
        if self._way == "stream":
            writer.format("questdb-sf")
            self._query = writer.start(self._table, **self._options)
        elif self._way == "toTable":
            self._query = writer.toTable(f"questdb.{self._table}")
        else:
            self._query = writer.foreachBatch(self._save_micro_batch).start()
        finish(self._query)

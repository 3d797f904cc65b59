"""Runs one query into Parquet and into QuestDB."""

from __future__ import annotations

from collections.abc import Callable
from contextlib import suppress
from dataclasses import dataclass
from datetime import datetime, timezone
from pathlib import Path
from typing import Any

import pyarrow.parquet

from integration.proofs.combinations.model import Row
from integration.proofs.combinations.trial import forget_commit, settings
from integration.proofs.plans import judge, planning
from integration.proofs.plans.queries import DIRECT, ONCE, OVERWRITE, STATIC, VERSIONS, Query
from integration.proofs.plans.shapes import SHAPES
from integration.proofs.plans.ticks import BATCHES, Ticks
from questdb_sf.spark import failure
from tests.harness.database import QuestDb
from tests.harness.reports import short
from tests.harness.spark import finish, recent_progress
from tests.harness.waiting import eventually

_WARNING_SECONDS = 10
"""The sink compares the attempts at a batch in the background."""
_SETTINGS = {
    "spark.sql.ui.explainMode": "simple",
    "spark.sql.streaming.noDataMicroBatches.enabled": "false",
}
_FOR_PARQUET = {
    "spark.sql.adaptive.enabled": "false",
    "spark.sql.shuffle.partitions": "1",
    "spark.sql.files.minPartitionNum": "1",
    "spark.sql.files.maxPartitionBytes": "128m",
    "spark.sql.parquet.outputTimestampType": "TIMESTAMP_MICROS",
}


@dataclass(frozen=True)
class Setup:
    """What all queries share. ``log()`` returns the driver's log."""

    spark: Any
    server: QuestDb
    work: Path
    log: Callable[[], str]


class Trial:
    """One query. Several may run at once, each in a thread of its own."""

    def __init__(self, setup: Setup, name: str, query: Query) -> None:
        self._setup, self._work, self._shape = setup, setup.work / name, SHAPES[query.shape]
        self.name, self.query = name, query
        self._routed = self._shape.routed and query.write != OVERWRITE
        self.tables = [f"{name}_0", f"{name}_1"] if self._routed else [name]
        self.parquet: list[Row] = []
        self.plans: list[str] = []
        self.differing: list[str] = []
        self.problems: list[str] = []
        self._names_in_log = {name}

    def play(self) -> None:
        """A query that fails leaves the others running, and its plans in ``plans.txt``."""
        executions = planning.Executions(self._setup.spark)
        try:
            self._write_parquet()
            self._write_table()
            self.compare()
        except Exception as error:
            self.problems.append(f"{type(error).__name__}: {short(str(failure(error) or error))}")
        self.plans = executions.final_plans(self.name)
        (self._work / "plans.txt").write_text("\n".join(self.plans), encoding="utf-8")

    def _session(self, own: dict[str, str]) -> Any:
        spark = self._setup.spark.newSession()
        spark._jvm.SparkSession.setActiveSession(spark._jsparkSession)
        for key, value in (settings(self._setup.server.addr) | _SETTINGS | own).items():
            spark.conf.set(key, value)
        return spark

    def _write_parquet(self) -> None:
        work, output = self._work / "reference", str(self._work / "parquet")
        ticks = Ticks(self._session(_FOR_PARQUET), self.query.times, work)
        ticks.write(*range(BATCHES))
        if self._shape.in_stream and self.query.write != OVERWRITE:
            writer = self._shape.apply(ticks.stream(), ticks).writeStream.trigger(availableNow=True)
            finish(writer.start(output, "parquet", checkpointLocation=str(work / "checkpoint")))
        else:
            self._shape.apply(ticks.whole(), ticks).coalesce(1).write.parquet(output)
        rows = pyarrow.parquet.read_table(output).to_pylist()
        self.parquet = [row | {"ts": row["ts"].astimezone(timezone.utc)} for row in rows]

    def _write_table(self) -> None:
        spark = self._session(planning.settings(self.query))
        ticks = Ticks(spark, self.query.times, self._work)
        if self.query.write == OVERWRITE:
            self._overwrite(spark, ticks)
        else:
            # The sink may plan a run's first batch in another way than its later ones. Batch 1 meets both.
            self._stream(ticks, 0, 1)
            forget_commit(self._work / "checkpoint", 1)
            self._stream(ticks, 1, 2)

    def _overwrite(self, spark: Any, ticks: Ticks) -> None:
        old = spark.read.parquet(str(self._work / "parquet"))
        self._save(old.withColumn("id", -1 - old.id), "append")
        ticks.write(*range(BATCHES))
        spark.sparkContext.setJobDescription(self.name)
        try:
            self._save(self._transformed(ticks.whole(), ticks), "overwrite", allow_truncate="on")
        finally:
            spark.sparkContext.setJobDescription(None)

    def _stream(self, ticks: Ticks, *batches: int) -> None:
        ticks.write(*batches)
        writer = self._writer(ticks).queryName(self.name).trigger(availableNow=True)
        stream = writer.start(checkpointLocation=str(self._work / "checkpoint"))
        self._names_in_log.add(stream.id)
        finish(stream)
        ran = tuple(one["batchId"] for one in recent_progress(stream) if one["numInputRows"])
        assert ran == batches, f"the micro-batches were {ran}, not {batches}"

    def _writer(self, ticks: Ticks) -> Any:
        def transform_and_save(batch: Any, _: int) -> None:
            # Spark 3.5 has turned adaptive execution off in the stream's session.
            batch.sparkSession.conf.set("spark.sql.adaptive.enabled", self.query.adaptive != STATIC)
            self._save(self._transformed(batch, ticks), "append")

        if self.query.way != DIRECT and not self._shape.in_stream:
            return ticks.stream().writeStream.foreachBatch(transform_and_save)
        writer = self._transformed(ticks.stream(), ticks).writeStream
        if self.query.way == DIRECT:
            return writer.format("questdb-sf").options(**self._options())
        return writer.foreachBatch(lambda batch, _: self._save(batch, "append"))

    def _transformed(self, rows: Any, ticks: Ticks) -> Any:
        rows = self._shape.apply(rows, ticks)
        if self._routed:
            return rows.selectExpr("*", f"concat('{self.name}_', id % 2) AS target")
        return rows

    def _save(self, rows: Any, mode: str, **more: str) -> None:
        rows.write.format("questdb-sf").mode(mode).save(**self._options(), **more)

    def _options(self) -> dict[str, str]:
        write = self.query.write
        options = {"addr": self._setup.server.addr, "timestamp": "ts", "create_table": "on"}
        options |= {"table_column": "target"} if self._routed else {"table": self.name}
        if write == ONCE:
            options["exactly_once"] = "on"
        if write == VERSIONS:
            options["version_column"] = judge.VERSION
        if write in judge.TABLE_KEYS:
            options["dedup_keys"] = ",".join(judge.TABLE_KEYS[write])
        return options

    def compare(self) -> None:
        stored = [row for table in self.tables for row in self._stored(table)]
        self.differing = judge.differences(self.query, self.parquet, stored)
        if self.differing and judge.may_warn(self.query):
            with suppress(AssertionError):
                eventually("the warning on ids", self.warnings, _WARNING_SECONDS)
        self.problems = judge.problems(self.query, self.differing, self.warnings())

    def _stored(self, table: str) -> list[Row]:
        server = self._setup.server
        server.await_applied(table)
        names = [
            name for (name,) in server.sql(f"""SELECT "column" FROM table_columns('{table}')""")
        ]
        rows = [dict(zip(names, row, strict=True)) for row in server.sql(f"SELECT * FROM {table}")]
        for row in rows:
            row.pop("sf_row_id", None)
            row["ts"] = datetime.fromisoformat(row["ts"].replace("Z", "+00:00"))
        return rows

    def warnings(self) -> list[str]:
        """The warnings on this query's ids."""
        lines = judge.id_warnings(self._setup.log())
        return [line for line in lines if any(name in line for name in self._names_in_log)]

"""Hands rows to the product through its five entries, and collects what it says of those that it does not store."""

from __future__ import annotations

import contextlib
import re
from collections import defaultdict
from collections.abc import Sequence
from dataclasses import dataclass, field
from itertools import groupby
from pathlib import Path
from typing import Any

import numpy as np
import pandas as pd
import pyarrow as pa
import pyarrow.parquet as pq
from pyspark.errors import PySparkException

from integration.proofs.fit import oracle
from integration.proofs.fit.agreement.model import DESIGNATED, Case, Row, Series, Way
from integration.proofs.fit.messages import spelled
from integration.proofs.fit.ways import (
    PATIENCE_SECONDS,
    SPARSE_ROWS,
    await_slots,
    sink_options,
    spark_schema,
)
from questdb_sf import dead_letters
from questdb_sf.errors import QuestDBSfError
from questdb_sf.sender import Micros, Sender
from tests.harness.sending import START
from tests.harness.spark import time_zone

GATE, TOO_WIDE = "gate", 2**40
"""Each row that is to be replayed has this value, in a column that is an INT until the letters are written."""
_INSTANT = pa.timestamp("us", "UTC")


@dataclass
class Report:
    """What the product has said."""

    refusals: dict[int, str] = field(default_factory=lambda: defaultdict(str))
    """Errors, and the reasons of letters that remain, by row id."""
    counted: dict[tuple[Way, str], int] = field(default_factory=dict)
    """How many rows a ``Sender`` has counted as dropped without keeping a letter, by way and table."""


def can_express(way: Way, case: Case) -> bool:
    """``row()`` has no argument for a unit, and takes only times as ``at``."""
    series = case.series
    is_time = not isinstance(case.python, (int, str))
    return way.entry != "row" or not (series.unit or (series.column == DESIGNATED and not is_time))


class Passage:
    """The writes of all ways that share a passage, and with it their slots and dead letters. A context manager."""

    def __init__(self, spark: Any, catalog: str, addr: str, work: Path, report: Report) -> None:
        self._spark, self._catalog, self._addr = spark, catalog, addr
        self._work, self._report = work, report
        self._senders: list[tuple[Sender, str, Sequence[Row]]] = []
        work.mkdir(parents=True)

    def write(self, table: str, rows: Sequence[Row]) -> None:
        """Hands over the rows of one way for one table."""
        if not rows[0].way.is_sender:
            self._save(table, rows)
            return
        sender = self._open(table, rows)
        if rows[0].way.entry == "row":
            for row in rows:
                self._row(sender, table, row)
        else:
            for _, of_series in groupby(rows, lambda row: row.case.series):
                self._write(sender, table, list(of_series))
        with contextlib.suppress(QuestDBSfError):
            sender.flush()

    def deliver(self) -> None:
        """Waits until no row is on its way. A sender that has halted leaves its rows lost, and the findings say so."""
        await_slots(self._work)
        for sender, _, _ in self._senders:
            with contextlib.suppress(QuestDBSfError):
                sender.drain(PATIENCE_SECONDS)

    def collect(self) -> None:
        """Reports the dead letters, and the rows that were only counted."""
        letters = self.letters()
        for number, (_, line) in letters.items():
            self._report.refusals[number] += f"{line['reason']}\n"
        for sender, table, rows in self._senders:
            kept = sum(row.id in letters for row in rows)
            self._report.counted[rows[0].way, table] = sender.counters().rows_dropped - kept

    def replay(self) -> None:
        """Replays all letters, and reports those that remain. What is said of a retired letter does not count."""
        whys: dict[tuple[str, int | None], str] = defaultdict(str)
        for directory in self._directories():
            for outcome in dead_letters.replay(directory, self._addr):
                for why in outcome.left:
                    of_row = re.match(r"row (\d+)", why)
                    whys[Path(outcome.file).name, int(of_row[1]) if of_row else None] += why
        for number, (file, line) in self.letters().items():
            # A letter keeps its first reason, unless it is a new part of a frame.
            why = whys[file, line.get("row_number")] or line["reason"]
            self._report.refusals[number] += f"{why}\n"

    def letters(self) -> dict[int, tuple[str, dict[str, Any]]]:
        """The name of the file and the line of each row that is a dead letter, by row id."""
        return {
            line["row"]["id"]: (letter.file.name, line)
            for directory in self._directories()
            for letter in dead_letters.find(directory)
            for line in dead_letters.show(letter)
        }

    def _directories(self) -> list[Path]:
        both = self._work / "letters", self._work / "senders" / ".rejected"
        return [directory for directory in both if directory.is_dir()]

    def _refuse(self, rows: Sequence[Row], error: Exception) -> None:
        for row in rows:
            self._report.refusals[row.id] += f"{error}\n"

    def _save(self, table: str, rows: Sequence[Row]) -> None:
        way, all_series = rows[0].way, _series_of(rows)
        name = f"{way}_{table}"
        options = sink_options(self._work, "store" if way.passage == "outage" else "ack", name)
        if units := [f"{one.column} {one.unit}" for one in all_series if one.unit]:
            options["timestamp_units"] = ", ".join(units)
        numbers = [
            one for one in all_series if one.type in oracle.TEXTS and one.arrow != pa.string()
        ]
        if numbers:
            options["column_types"] = ", ".join(f"{one.column} {one.type}" for one in numbers)
        columns = _frame_columns(rows)
        if way.entry == "json":
            columns["message"] = pa.array([_message(row, all_series) for row in rows])
            fields = ", ".join(f"{one.column} {_declared(one, way)}" for one in all_series)
            options |= {"json_column": "message", "json_schema": fields}
        else:
            columns |= {one.column: _cells(one, rows) for one in all_series}
        data, file = pa.table(columns), self._work / f"{name}.parquet"
        pq.write_table(data, file)
        frame = self._spark.read.schema(spark_schema(data.schema)).parquet(str(file))
        try:
            with time_zone(self._spark, all_series[0].table.session_zone):
                if way.entry == "catalog":
                    frame.writeTo(f"{self._catalog}.{table}").options(**options).append()
                else:
                    writer = frame.write.format("questdb-sf").mode("append")
                    writer.options(addr=self._addr, **options).save(table)
        except PySparkException as error:
            # The error of a whole write may quote its plan, and so name every column.
            self._refuse(rows, RuntimeError(f"the write failed: {str(error).splitlines()[0]}"))

    def _open(self, table: str, rows: Sequence[Row]) -> Sender:
        """One sender for each way and table, so that its counters speak of these rows alone."""
        way = rows[0].way
        conf = f"ws::addr={self._addr};{SPARSE_ROWS}"
        if way.passage != "direct":
            conf += f"sf_dir={self._work / 'senders'};sender_id={way}_{table};sf_min_free_bytes=0;"
        if way.passage == "outage":
            conf += "initial_connect_retry=async;reconnect_max_backoff_millis=300;"
        # With a slot and a handler, a row that does not fit becomes a letter.
        sender = Sender(conf, on_error=None if way.passage == "direct" else lambda _: None)
        self._senders.append((sender, table, rows))
        return sender

    def _row(self, sender: Sender, table: str, row: Row) -> None:
        cells = {"id": row.id, DESIGNATED: Micros(START + row.id)}
        cells |= {GATE: TOO_WIDE} if row.way.passage == "replay" else {}
        cells[row.case.series.column] = row.case.python
        try:
            sender.row(table, at=cells.pop(DESIGNATED), columns=cells)
        except QuestDBSfError as error:
            self._refuse([row], error)

    def _write(self, sender: Sender, table: str, rows: Sequence[Row]) -> None:
        """Writes a series at once. After a refusal, the rest goes row by row to find those at fault."""
        error = _try_write(sender, table, rows)
        if error is None:
            return
        rest = rows[error.rows_written or 0 :]
        alone = {row.id: _try_write(sender, table, [row]) for row in rest}
        for row in rest:
            # If each row fits alone, the first error was about their mixture.
            if own := alone[row.id] or (None if any(alone.values()) else error):
                self._refuse([row], own)

    def __enter__(self) -> Passage:
        return self

    def __exit__(self, *_: object) -> None:
        for sender, _, _ in self._senders:
            with contextlib.suppress(QuestDBSfError):
                sender.close()


def _try_write(sender: Sender, table: str, rows: Sequence[Row]) -> QuestDBSfError | None:
    series, columns = rows[0].case.series, _frame_columns(rows)
    if series.has_objects:
        data = pa.table(columns).to_pandas()
        objects = np.fromiter((row.case.python for row in rows), object)
        data[series.column] = pd.Series(objects, dtype=object)
    else:
        data = pa.table(columns | {series.column: _cells(series, rows)})
    try:
        sender.write(
            data,
            table=table,
            timestamp=DESIGNATED,
            types={series.column: series.type} if series.named else None,
            timestamp_unit={series.column: series.unit} if series.unit else None,
        )
    except QuestDBSfError as error:
        return error
    return None


def _series_of(rows: Sequence[Row]) -> list[Series]:
    return list(dict.fromkeys(row.case.series for row in rows))


def _frame_columns(rows: Sequence[Row]) -> dict[str, Any]:
    """The columns beside those of the series."""
    columns = {"id": pa.array([row.id for row in rows])}
    if rows[0].way.passage == "replay":
        columns[GATE] = pa.array([TOO_WIDE] * len(rows))
    if rows[0].case.series.column != DESIGNATED:
        columns[DESIGNATED] = pa.array([START + row.id for row in rows], _INSTANT)
    return columns


def _value(series: Series, row: Row) -> Any:
    """The rows of other series carry a null, unless that would get them refused."""
    if row.case.series is series:
        return row.case.value
    return series.cases[0].value if series.type in oracle.WITHOUT_NULL else None


def _cells(series: Series, rows: Sequence[Row]) -> Any:
    return pa.array([_value(series, row) for row in rows], series.arrow)


def _declared(series: Series, way: Way) -> str:
    if series.narrow and way.passage == "replay":
        return series.narrow
    own = spark_schema(pa.schema({"x": series.arrow}))["x"].dataType.simpleString()
    return series.json or str(own)


def _message(row: Row, all_series: Sequence[Series]) -> str:
    own = row.case.series
    values = {one.column: _value(one, row) for one in all_series}
    texts = {key: spelled(v) for key, v in values.items() if v is not None or key == own.column}
    if own.json == "DOUBLE":
        texts[own.column] = row.case.value
    if own.twin is not None:
        texts = {own.column.upper(): spelled(own.twin)} | texts
    return "{" + ", ".join(f'"{key}": {text}' for key, text in texts.items()) + "}"

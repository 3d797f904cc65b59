"""The ways in. Each writes rows to tables, and collects what the product says of those that it refuses."""

from __future__ import annotations

import contextlib
import json
import re
from abc import ABC, abstractmethod
from collections import defaultdict
from collections.abc import Mapping, Sequence
from dataclasses import dataclass
from datetime import date
from decimal import Decimal
from itertools import groupby
from pathlib import Path
from typing import Any
from uuid import UUID

import numpy as np
import pyarrow as pa
import pyarrow.parquet as pq
from pyspark.errors import PySparkException

from integration.proofs.fit import oracle
from integration.proofs.fit.pairs import Group, Pair, Row
from questdb_sf import dead_letters, slots
from questdb_sf.errors import QuestDBSfError
from questdb_sf.sender import Micros, Nanos, Sender
from tests.harness.ports import free_port
from tests.harness.sending import START
from tests.harness.spark import write_stream
from tests.harness.waiting import eventually

PATIENCE_SECONDS = 30
"""Rows that are still in a slot after this long are stranded."""


@dataclass(frozen=True)
class Setting:
    """Where a way writes, and what is going to happen: ``up``, ``down`` or ``altered``."""

    spark: Any
    addr: str
    work: Path
    situation: str
    tables: Mapping[str, Group]


class Way(ABC):
    """One way in, for one situation. It keeps its senders and queries from one :meth:`write` to the next."""

    name: str
    api: str
    situations: Sequence[str] = ("up", "down", "altered")

    def __init__(self, setting: Setting) -> None:
        self.setting = setting
        self.work = setting.work / self.name
        self.work.mkdir(parents=True)
        self.refusals: dict[int, str] = defaultdict(str)
        """What errors and dead letters say, by row id."""

    @classmethod
    def takes(cls, pair: Pair, value: Any) -> bool:
        """Whether the API can express the value."""
        return cls.api in pair.source.apis

    def values(self, pair: Pair) -> Sequence[Any]:
        """The values to try, of which the first is ordinary."""
        return pair.values

    def unit(self, column: str) -> int:
        """Nanoseconds in the unit in which this way reads an integer as a time."""
        return oracle.NANOS["TIMESTAMP"] if self.api == "spark" else oracle.NANOS.get(column, 1000)

    def expected(self, row: Row) -> Any:
        """What the table must hold for a row; see :func:`oracle.stored`."""
        return oracle.stored(row.value, row.pair.column, self.unit(row.pair.column))

    @abstractmethod
    def write(self, table: str, rows: Sequence[Row]) -> None:
        """Hands rows over."""

    @abstractmethod
    def settle(self) -> None:
        """Waits until no row is on its way, or until it is clear that the rest will not move."""

    @abstractmethod
    def close(self) -> None:
        """Ends senders and queries."""

    def _refuse(self, rows: Sequence[Row], error: Exception) -> None:
        for row in rows:
            self.refusals[row.id] += f"{error}\n"

    def _read_letters(self, directory: Path) -> None:
        for letter in dead_letters.find(directory) if directory.is_dir() else ():
            for line in dead_letters.show(letter):
                self.refusals[line["row"]["id"]] += f"{line['reason']}\n"


def _arrow_table(rows: Sequence[Row]) -> Any:
    """The columns of the rows' pairs, with ``id`` and ``ts``."""

    def plain(value: Any, kind: Any) -> Any:
        if isinstance(value, oracle.Instant):
            return value.nanos // (1 if kind.unit == "ns" else 1000)
        return value.bytes if isinstance(value, UUID) else value

    columns = {"id": pa.array([row.id for row in rows])}
    for pair in dict.fromkeys(row.pair for row in rows):
        kind, filler = pair.source.arrow, pair.filler
        cells = [plain(row.value, kind) if row.pair is pair else filler for row in rows]
        columns[pair.name] = pa.array(cells, kind)
    times = pa.array([START + row.id for row in rows], pa.timestamp("us", "UTC"))
    return pa.table({**columns, "ts": times})


class _Sink(Way):
    """Batch writes, or one stream for a table whose columns will be altered."""

    api = "spark"
    commit_on = "store"

    def __init__(self, setting: Setting) -> None:
        super().__init__(setting)
        self._queries: dict[str, Any] = {}

    def _options(self, table: str) -> dict[str, str]:
        target = {"addr": self.setting.addr, "table": table}
        return target | sink_options(self.work, self.commit_on, table)

    def _data(self, table: str, rows: Sequence[Row]) -> Any:
        return _arrow_table(rows)

    def write(self, table: str, rows: Sequence[Row]) -> None:
        source = self.work / table
        source.mkdir(exist_ok=True)
        data, stated = self._data(table, rows), {}
        own = {row.pair for row in rows}
        if self.setting.situation != "altered":
            # The sink rejects a write that lacks such a column, or brings numbers for text unasked.
            for pair in self.setting.tables[table].pairs:
                if pair not in own and pair.column in ("BOOLEAN", "BYTE", "SHORT"):
                    data = data.append_column(pair.name, pa.array([True] * len(rows)))
            texts = [f"{p.name} {p.column}" for p in own if p.possible and p.column in oracle.TEXTS]
            if texts and not isinstance(self, Replay):
                stated["column_types"] = ", ".join(sorted(texts))
        # A stream must not see half a file.
        pq.write_table(data, source / ".part")
        (source / ".part").rename(source / f"{rows[0].id}.parquet")
        spark, options = self.setting.spark, self._options(table) | stated
        schema = spark_schema(data.schema)
        try:
            if self.setting.situation != "altered":
                frame = spark.read.schema(schema).parquet(str(source))
                frame.write.format("questdb-sf").mode("append").options(**options).save()
                return
            if table not in self._queries:
                frame = spark.readStream.schema(schema).parquet(str(source))
                self._queries[table] = write_stream(frame, self.work / f"{table}-state", options)
            self._queries[table].processAllAvailable()
        except PySparkException as error:
            self._refuse(rows, error)

    def settle(self) -> None:
        await_slots(self.work)
        self._read_letters(self.work / "letters")

    def close(self) -> None:
        for query in self._queries.values():
            query.stop()


def sink_options(work: Path, commit_on: str, sender_id: str) -> dict[str, str]:
    """The options of a write whose letters go to ``work/letters``, and whose slots to ``work/sf``."""
    options = {
        "timestamp": "ts",
        "commit_on": commit_on,
        "on_row_error": "dead_letter",
        "dead_letter_dir": str(work / "letters"),
        "reconnect_max_backoff_millis": "300",
        "sf_max_segment_bytes": "1m",
        "frame_bytes": "256k",
    }
    stored = {"sf_dir": str(work / "sf"), "sender_id": sender_id, "sf_min_free_bytes": "0"}
    return options | stored if commit_on == "store" else options


def await_slots(work: Path) -> None:
    """Waits until each slot in ``work/sf`` is empty or has halted. The verdict tells of rows that stay."""

    def still() -> bool:
        found = work.glob("sf/[!.]*/")
        return all(not slots.inspect(slot).waiting or _halted(slot) for slot in found)

    with contextlib.suppress(AssertionError):
        eventually("the slots drain", still, PATIENCE_SECONDS)


def _halted(slot: Path) -> bool:
    with contextlib.suppress(FileNotFoundError):
        return " stopped: " in (slot / ".last_error").read_text("utf-8")
    return False


def spark_schema(schema: Any) -> Any:
    """Saves the job in which Spark would read the schema from the file."""
    from pyspark.sql.pandas.types import from_arrow_schema

    return from_arrow_schema(schema, prefer_timestamp_ntz=True)


class SinkAck(_Sink):
    """The sink with ``commit_on=ack``."""

    name = commit_on = "ack"
    situations = ("up", "altered")


class SinkStore(_Sink):
    """The sink with ``commit_on=store``."""

    name = "store"


class TableColumn(_Sink):
    """The sink with ``table_column``."""

    name = "table_column"

    def _options(self, table: str) -> dict[str, str]:
        options = super()._options(table)
        del options["table"]
        return options | {"table_column": "target"}

    def _data(self, table: str, rows: Sequence[Row]) -> Any:
        return _arrow_table(rows).append_column("target", pa.array([table] * len(rows)))


class Replay(_Sink):
    """The sink refuses every row for a null time, without seeing the table. The time is filled in, as in an editor."""

    name = "replay"
    situations = ("up",)

    def _options(self, table: str) -> dict[str, str]:
        return super()._options(table) | {"addr": f"127.0.0.1:{free_port()}"}

    def _data(self, table: str, rows: Sequence[Row]) -> Any:
        data = _arrow_table(rows)
        return data.drop_columns("ts").append_column("ts", pa.nulls(len(rows), data["ts"].type))

    def settle(self) -> None:
        ids = {}
        for file in self.work.glob("letters/*.jsonl"):
            corrected = []
            for text in file.read_text("utf-8").rstrip("\n").split("\n"):
                line = json.loads(text)
                number = ids[file.name, line["row_number"]] = line["row"]["id"]
                time = np.datetime64(START + number, "us")
                corrected.append(text.replace('"ts":null', f'"ts":"{time}Z"') + "\n")
            file.write_text("".join(corrected), "utf-8")
        for outcome in dead_letters.replay(self.work / "letters", self.setting.addr) if ids else ():
            for why in outcome.left:
                if found := re.match(r"row (\d+)", why):
                    self.refusals[ids[Path(outcome.file).name, int(found[1])]] += why


SPARSE_ROWS = (
    "allow=COLUMNS_OMITTED;nulls_boolean=zero;nulls_byte=zero;nulls_short=zero;ntz_zone=UTC;"
)
"""The settings of a ``Sender`` whose rows each have one of a table's columns."""


class _Sending(Way):
    """One ``Sender`` with a slot. While connected it raises what does not fit, unless it has a handler."""

    handled = False

    def __init__(self, setting: Setting) -> None:
        super().__init__(setting)
        retry = "async" if setting.situation == "down" else "off"
        # In an outage a handler changes nothing, and keeps the dead letters out of the log.
        has_handler = self.handled or setting.situation == "down"
        self._sender = Sender(
            f"ws::addr={setting.addr};sf_dir={self.work};sf_min_free_bytes=0;"
            f"initial_connect_retry={retry};reconnect_max_backoff_millis=300;{SPARSE_ROWS}",
            on_error=(lambda _: None) if has_handler else None,
        )

    @classmethod
    def takes(cls, pair: Pair, value: Any) -> bool:
        # Sender rejects these for a text column, whatever their values.
        ordered = isinstance(value, (int, float, Decimal, date, oracle.Single, oracle.Instant))
        return super().takes(pair, value) and not (ordered and pair.column in oracle.TEXTS)

    def expected(self, row: Row) -> Any:
        # Here a value comes with its type, and is refused if that type cannot hold it, whatever the table has.
        own = row.pair.source.natural
        if self.api == "arrow":
            oracle.stored(row.value, own, 1)
        elif row.value is not None:
            oracle.stored(row.value, "LONG" if own == "INT" else own, 1)
        return super().expected(row)

    def settle(self) -> None:
        # A sender that has halted leaves its rows stranded, and the findings say so.
        with contextlib.suppress(QuestDBSfError):
            self._sender.drain(PATIENCE_SECONDS)
        self._read_letters(self.work / ".rejected")

    def close(self) -> None:
        with contextlib.suppress(QuestDBSfError):
            self._sender.close()


class Rows(_Sending):
    """``Sender.row``."""

    name, api = "rows", "row"

    @classmethod
    def takes(cls, pair: Pair, value: Any) -> bool:
        # None means "no value" here, which these columns store as zero.
        no_value = value is None and pair.column in oracle.WITHOUT_NULL
        return super().takes(pair, value) and not no_value

    def write(self, table: str, rows: Sequence[Row]) -> None:
        for row in rows:
            value = row.value
            if isinstance(value, oracle.Instant):
                fine = row.pair.source.name == "nanos"
                value = Nanos(value.nanos) if fine else Micros(value.nanos // 1000)
            elif isinstance(value, list):
                value = np.array(value, np.float64)
            try:
                cells = {"id": row.id, row.pair.name: value}
                self._sender.row(table, columns=cells, at=Micros(START + row.id))
            except QuestDBSfError as error:
                self._refuse([row], error)
        with contextlib.suppress(QuestDBSfError):
            self._sender.flush()


class Arrow(_Sending):
    """``Sender.write``, which goes on behind each refused row."""

    name = api = "arrow"

    def write(self, table: str, rows: Sequence[Row]) -> None:
        for _, of_pair in groupby(rows, lambda row: row.pair):
            self._write(table, list(of_pair))

    def _write(self, table: str, rows: Sequence[Row]) -> None:
        try:
            self._sender.write(_arrow_table(rows), table=table, timestamp="ts")
        except QuestDBSfError as error:
            # The first row that was not written need not be the one at fault.
            rest = rows[error.rows_written or 0 :]
            if len(rows) == 1:
                self._refuse(rest, error)
                return
            for row in rest:
                self._write(table, [row])


class HandledRows(Rows):
    """``Sender.row`` with ``on_error``."""

    name, handled, situations = "handled_rows", True, ("up",)


class HandledArrow(Arrow):
    """``Sender.write`` with ``on_error``."""

    name, handled, situations = "handled_arrow", True, ("up",)


WAYS: Sequence[type[Way]] = (
    SinkAck,
    SinkStore,
    TableColumn,
    Rows,
    Arrow,
    HandledRows,
    HandledArrow,
    Replay,
)

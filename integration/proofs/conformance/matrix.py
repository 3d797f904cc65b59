"""Reads and records how a server handles every pair of wire type and column type.

``matrix.tsv`` has the answers of QuestDB 10.0.0.
Each line has a wire type, a value, a column, the reply status and the answer. The answer is the value read back over
SQL, or the error text of a refusal. Sent and read values are JSON.

``python -m integration.proofs.conformance.matrix PORT`` sends the same values to another server and prints its results.
To test a new value, add a line for it and record again.
"""

from __future__ import annotations

import contextlib
import itertools
import json
import sys
import uuid
from collections.abc import Iterator
from dataclasses import dataclass
from pathlib import Path
from typing import Any

from integration.proofs.conformance.connection import Connection, Reply, Status
from integration.proofs.conformance.wire import Wire, column, designated, message, table
from tests.harness.database import QuestDb

RECORD = Path(__file__).with_name("matrix.tsv")

COLUMNS = {
    "BOOLEAN": "BOOLEAN",
    "BYTE": "BYTE",
    "SHORT": "SHORT",
    "CHAR": "CHAR",
    "INT": "INT",
    "LONG": "LONG",
    "FLOAT": "FLOAT",
    "DOUBLE": "DOUBLE",
    "IPV4": "IPV4",
    "DATE": "DATE",
    "TS_US": "TIMESTAMP",
    "TS_NS": "TIMESTAMP_NS",
    "STRING": "STRING",
    "VARCHAR": "VARCHAR",
    "SYMBOL": "SYMBOL",
    "UUID": "UUID",
    "LONG256": "LONG256",
    "GEO5b": "GEOHASH(1c)",
    "GEO20b": "GEOHASH(4c)",
    "GEO60b": "GEOHASH(12c)",
    "BINARY": "BINARY",
    "DBL1": "DOUBLE[]",
    "DBL2": "DOUBLE[][]",
    "DEC8": "DECIMAL(2,0)",
    "DEC16": "DECIMAL(4,2)",
    "DEC32": "DECIMAL(9,2)",
    "DEC64": "DECIMAL(18,2)",
    "DEC128": "DECIMAL(38,2)",
    "DEC256": "DECIMAL(76,2)",
}
"""The recorded columns and their SQL types."""

_SHOWN = {
    "FLOAT": "FLOAT::double",  # full precision; versions print a FLOAT differently
    "BINARY": "base64(BINARY, 100)",
}

_DECIMALS = (Wire.DECIMAL64, Wire.DECIMAL128, Wire.DECIMAL256)


@dataclass(frozen=True)
class Cell:
    """The result of sending one value to one column."""

    wire: str
    value: str
    column: str
    status: str
    answer: str


def read(path: Path = RECORD) -> list[Cell]:
    """Reads the recorded cells."""
    lines = path.read_text(encoding="utf-8").splitlines()
    return [Cell(*line.split("\t")) for line in lines[1:]]


class Prober:
    """Sends values to a server and reads back the results. Uses one table per column type."""

    def __init__(self, server: QuestDb) -> None:
        self._server = server
        self._connection: Connection | None = None
        self._times = itertools.count(1)
        for name, sql_type in COLUMNS.items():
            server.sql(f"DROP TABLE IF EXISTS {_table(name)}")
            server.sql(
                f"CREATE TABLE {_table(name)} ({name} {sql_type}, ts TIMESTAMP)"
                " TIMESTAMP(ts) PARTITION BY DAY WAL"
            )

    def cells(self, wire: Wire, values: list[str], name: str) -> list[Cell]:
        """Sends each value in a separate frame. ``values`` are JSON."""
        first, replies = next(self._times), []
        times = [next(self._times) for _ in values]
        for at, value in zip(times, values, strict=True):
            replies.append(self._ask(_frame(wire, json.loads(value), name, at)))
        shown = self._shown(name, first) if any(reply.ok for reply in replies) else {}
        return [
            Cell(
                wire.name,
                value,
                name,
                Status(reply.status).name,
                json.dumps(shown[at], ensure_ascii=False) if reply.ok else reply.text,
            )
            for at, value, reply in zip(times, values, replies, strict=True)
        ]

    def close(self) -> None:
        """Drops the tables."""
        if self._connection:
            self._connection.close()
        for name in COLUMNS:
            self._server.sql(f"DROP TABLE {_table(name)}")

    def _ask(self, frame: bytes) -> Reply:
        if not self._connection:
            self._connection = Connection(self._server.port)
        reply = self._connection.ask(frame)
        if not reply.ok:
            self._connection.close()
            self._connection = None
        return reply

    def _shown(self, name: str, first: int) -> dict[int, Any]:
        """Reads the values from timestamp ``first`` onwards, keyed by timestamp."""
        self._server.await_applied(_table(name))
        rows = self._server.sql(
            f"SELECT ts::long, {_SHOWN.get(name, name)} FROM {_table(name)} WHERE ts >= {first}"
        )
        return dict(rows)


def _table(name: str) -> str:
    return f"matrix_{name.lower()}"


def _frame(wire: Wire, value: Any, name: str, at: int) -> bytes:
    symbols: list[str] = []
    scale, precision = 0, 20
    if value is None:
        pass
    elif wire is Wire.SYMBOL:
        symbols, value = [value], 0
    elif wire is Wire.UUID:
        value = uuid.UUID(value)
    elif wire is Wire.GEOHASH:
        value, precision = int(value, 2), len(value)
    elif wire in _DECIMALS:
        value, scale = int(value.replace(".", "")), len(value.partition(".")[2])
    values = column(name, wire, [value], scale=scale, precision=precision)
    return message(table(_table(name), values, designated(at)), symbols=symbols)


@contextlib.contextmanager
def prober(server: QuestDb) -> Iterator[Prober]:
    """Yields a prober and drops its tables afterwards."""
    with contextlib.closing(Prober(server)) as made:
        yield made


def main(port: int) -> None:
    """Records the server at this port and prints the result."""
    server = QuestDb()
    server.port = port
    values: dict[str, list[str]] = {}
    for cell in read():
        known = values.setdefault(cell.wire, [])
        if cell.value not in known:
            known.append(cell.value)
    print("wire", "value", "column", "status", "answer", sep="\t")
    with prober(server) as made:
        for wire in Wire:
            found = [made.cells(wire, values[wire.name], name) for name in COLUMNS]
            for cell in itertools.chain.from_iterable(zip(*found, strict=True)):
                print(cell.wire, cell.value, cell.column, cell.status, cell.answer, sep="\t")


if __name__ == "__main__":
    main(int(sys.argv[1]))

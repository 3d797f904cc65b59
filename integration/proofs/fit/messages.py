"""JSON messages as a way in. Python's ``json`` and ``decimal`` say which value a message spells."""

from __future__ import annotations

import base64
import json
from collections.abc import Sequence
from dataclasses import dataclass
from decimal import Decimal
from typing import Any

import numpy as np
import pyarrow as pa
from pyspark.sql.pandas.types import from_arrow_schema

from integration.proofs.fit import oracle
from integration.proofs.fit.pairs import Pair, Row
from integration.proofs.fit.ways import Replay, SinkStore
from tests.harness.sending import START


@dataclass(frozen=True)
class Literal:
    """JSON text that a producer may put into a field of numbers."""

    text: str

    def number(self) -> Decimal:
        """The number that it spells, with or without quotes."""
        try:
            value = json.loads(self.text.strip('"'), parse_float=Decimal, parse_int=Decimal)
        except ValueError:
            raise oracle.Unfit from None
        if not isinstance(value, Decimal):
            raise oracle.Unfit
        return value

    def declared(self, pair: Pair) -> Any:
        """Its value in the type of the pair's source."""
        number, name = self.number(), pair.source.name
        if name in ("float", "double"):
            near = oracle.stored(f"{number:f}", name.upper(), 1)
            return oracle.Single(near) if name == "float" else near
        return oracle.stored(
            number, name.upper() if name.upper() in oracle.BITS else pair.source.natural, 1
        )


_LITERALS = [
    Literal(text)
    for text in (
        *('"12"', '"12.50"', "12.0", "1.2E+1", "-129", "32768", "2147483648", "1.0005", "16777217"),
        *("0.30000000000000004", "0.30000000000000001", "9007199254740993", "9223372036854775808"),
        *("1e400", "1e-400", '""', '"1,5"', '"007"', "true", "[1]"),
    )
]


def spelled(value: Any) -> str:
    """A value as JSON text."""
    if isinstance(value, Literal):
        return value.text
    if isinstance(value, Decimal):
        return str(value)
    if isinstance(value, oracle.Instant):
        seconds, nanos = divmod(value.nanos, 10**9)
        value = f"{np.datetime64(seconds, 's')}.{nanos:09}Z"
    elif isinstance(value, bytes):
        value = base64.b64encode(value).decode()
    return json.dumps(value, default=lambda time: time.isoformat())


class Messages(SinkStore):
    """The sink with ``json_column``. Each field is declared with the type of its source."""

    name = "json"
    _schema = ""

    def values(self, pair: Pair) -> Sequence[Any]:
        of_numbers = pair.possible and oracle.family(pair.source.natural) in oracle.NUMBERS
        return [*pair.values, *(_LITERALS if of_numbers else ())]

    def expected(self, row: Row) -> Any:
        value = row.value.declared(row.pair) if isinstance(row.value, Literal) else row.value
        return super().expected(Row(row.id, row.pair, value))

    def _options(self, table: str) -> dict[str, str]:
        return super()._options(table) | {"json_column": "message", "json_schema": self._schema}

    def _data(self, table: str, rows: Sequence[Row]) -> Any:
        fillers = {pair: pair.filler for pair in dict.fromkeys(row.pair for row in rows)}
        fields = pa.schema({pair.name: pair.source.arrow for pair in fillers})
        self._schema = from_arrow_schema(fields).simpleString()
        needed = {pair.name: value for pair, value in fillers.items() if value is not None}

        def message(row: Row) -> str:
            values = needed | {row.pair.name: row.value}
            return "{" + ", ".join(f'"{key}": {spelled(v)}' for key, v in values.items()) + "}"

        times = pa.array(map(self._time, rows), pa.timestamp("us", "UTC"))
        return pa.table(
            {"id": [row.id for row in rows], "message": [*map(message, rows)], "ts": times}
        )

    def _time(self, row: Row) -> int | None:
        return START + row.id


class ReplayedMessages(Messages, Replay):
    """As :class:`Replay`, which then parses the messages."""

    name = "json_replay"

    def expected(self, row: Row) -> Any:
        if isinstance(row.value, Literal):
            try:
                number = row.value.number()
            except oracle.Unfit:
                if row.pair.column not in oracle.TEXTS:
                    raise
                return row.value.text.strip('"')  # the column may have been widened for it
            try:
                row.value.declared(row.pair)
            except oracle.Unfit:
                return self._left_to_the_table(row, number)
        return super().expected(row)

    def _left_to_the_table(self, row: Row, number: Decimal) -> Any:
        """A number that its declared type cannot hold goes in if the column can hold it."""
        value: Any = number
        if not row.pair.source.name.startswith("decimal"):
            if number == number.to_integral_value() and abs(number) < 2**63:
                value = int(number)
            elif row.pair.column in oracle.FLOATS:
                value = f"{number:f}"
        return super().expected(Row(row.id, row.pair, value))

    def _time(self, row: Row) -> None:
        return None


JSON_WAYS = (Messages, ReplayedMessages)

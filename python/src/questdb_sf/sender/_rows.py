"""Converts Python values to cells of a row. Errors name the table and column."""

from __future__ import annotations

import ipaddress
import operator
import uuid
from collections.abc import Callable, Iterable, Mapping
from dataclasses import dataclass
from datetime import date, datetime, timedelta, timezone
from decimal import Decimal
from enum import Enum
from typing import Any, Final

from questdb_sf._text.times import EPOCH
from questdb_sf.errors import DataError, ErrorCode
from questdb_sf.sender._jvm import Jvm


@dataclass(frozen=True)
class Micros:
    """A TIMESTAMP.

    :param value: microseconds since 1970, UTC
    """

    value: int


@dataclass(frozen=True)
class Nanos:
    """A TIMESTAMP_NS.

    :param value: nanoseconds since 1970, UTC
    """

    value: int


class _ServerTimestamp(Enum):
    SERVER_TIMESTAMP = "SERVER_TIMESTAMP"


SERVER_TIMESTAMP: Final = _ServerTimestamp.SERVER_TIMESTAMP
"""The time at which the row arrives. Rows that are sent again get another one: they cannot be deduplicated."""

Time = datetime | Micros | Nanos | _ServerTimestamp


def check_table(table: Any) -> None:
    """Refuses an invalid table name."""
    _check_name("the table's name", table)


def check_columns(table: str, symbols: Any, columns: Any) -> None:
    """Refuses invalid columns before the row begins.

    The engine takes the first of two values for one column, as QuestDB's own client does.
    """
    for what, given in (("symbols", symbols), ("columns", columns)):
        if not isinstance(given, Mapping):
            raise DataError(
                ErrorCode.TYPE_UNSUPPORTED,
                f"table '{table}': {what} is {_describe(given)}; pass a dict of values by column name",
            )
        for name in given:
            _check_name(f"table '{table}': a name in {what}", name)
    duplicate = find_duplicate([*symbols, *columns])
    if duplicate is not None:
        raise DataError(
            ErrorCode.NAME_INVALID,
            f"table '{table}': column '{duplicate[1]}' is given twice; names must differ by more than case",
        )


def find_duplicate(names: Iterable[str]) -> tuple[str, str] | None:
    """Returns the first two names that mean the same column. QuestDB folds case character by character."""
    seen: dict[str, str] = {}
    for name in names:
        folded = name.lower() if name.isascii() else "".join(c.lower()[:1] for c in name)
        if folded in seen:
            return seen[folded], name
        seen[folded] = name
    return None


def _check_name(what: str, name: Any) -> None:
    if not isinstance(name, str):
        raise DataError(ErrorCode.TYPE_UNSUPPORTED, f"{what} is {_describe(name)}; pass a str")
    if not name.isascii():
        try:
            name.encode()
        except UnicodeEncodeError as error:
            raise DataError(
                ErrorCode.NAME_INVALID,
                f"{what} is {name!r}, with half of a surrogate pair at character {error.start}",
            ) from error


class RowCells:
    """Puts Python values into a row of the engine."""

    def __init__(self, jvm: Jvm) -> None:
        self._jvm = jvm

    def fill(
        self, row: Any, table: str, symbols: Mapping[str, Any], columns: Mapping[str, Any], at: Any
    ) -> None:
        """Writes all values and ends the row."""
        for name, text in symbols.items():
            if text is not None:
                self._symbol(row, _Cell(table, name), text)
        for name, value in columns.items():
            if value is not None:
                self._value(row, _Cell(table, name), value)
        if at is SERVER_TIMESTAMP:
            row.atNow()
        else:
            row.at(*self._time(_Cell(table, None), at))

    def _symbol(self, row: Any, cell: _Cell, text: Any) -> None:
        if not isinstance(text, str):
            raise cell.unsupported(f"a symbol must be a str, not {_describe(text)}")
        cell.text(row.symbol, text)

    def _value(self, row: Any, cell: _Cell, value: Any) -> None:
        jvm, name = self._jvm, cell.column
        if isinstance(value, str):
            cell.text(row.stringColumn, value)
        elif isinstance(value, bool):
            row.boolColumn(name, value)
        elif isinstance(value, int):
            row.longColumn(name, cell.long(value))
        elif isinstance(value, float):
            row.doubleColumn(name, value)
        elif isinstance(value, (datetime, date, Micros, Nanos)):
            if str(value) != "NaT":  # pandas.NaT is a datetime
                row.timestampColumn(name, *self._time(cell, value))
        elif isinstance(value, Decimal):
            if not value.is_finite():
                raise cell.invalid(f"{value} is not a decimal")
            row.decimalColumn(name, jvm.big_decimal(str(value)))
        elif isinstance(value, (bytes, bytearray, memoryview)):
            row.binaryColumn(name, jvm.jpype.JArray(jvm.jpype.JByte)(bytes(value)))
        elif isinstance(value, uuid.UUID):
            high, low = (_signed(half) for half in divmod(value.int, 1 << 64))
            row.uuidColumn(name, jvm.uuid(high, low))
        elif isinstance(value, ipaddress.IPv4Address):
            row.ipv4Column(name, int(value))
        elif hasattr(value, "dtype"):
            self._numpy(row, cell, value)
        else:
            raise cell.unsupported(
                f"{_describe(value)} is not supported; see row() for the supported types"
            )

    def _numpy(self, row: Any, cell: _Cell, value: Any) -> None:
        if not callable(getattr(value, "mask", callable)):
            # Masked elements hold arbitrary numbers; numpy.ma.masked itself is 0.0.
            raise cell.unsupported("a masked numpy value is not supported; fill it, or pass None")
        if value.dtype.kind == "f" and value.dtype.itemsize > 8:
            raise cell.unsupported(
                f"a numpy value of {value.dtype} is wider than DOUBLE; convert it to float64"
            )
        if value.shape == () and value.dtype.kind in "biufU":
            self._value(row, cell, value.item())
            return
        if value.shape == () or value.dtype.kind != "f":
            raise cell.unsupported(
                f"a numpy value of {value.dtype} is not supported; QuestDB stores only arrays of doubles"
            )
        jpype = self._jvm.jpype
        flat = jpype.JArray(jpype.JDouble)(value.astype("float64", copy=False).ravel())
        row.doubleArrayColumn(cell.column, flat, jpype.JArray(jpype.JInt)(list(value.shape)))

    def _time(self, cell: _Cell, value: Any) -> tuple[int, Any]:
        units = self._jvm.units
        if isinstance(value, Micros):
            return cell.long(value.value), units.MICROS
        if isinstance(value, Nanos):
            return cell.long(value.value), units.NANOS
        if hasattr(value, "as_unit"):  # pandas.Timestamp: a datetime that knows nanoseconds
            return int(value.as_unit("ns").value), units.NANOS
        if isinstance(value, datetime):
            if value.tzinfo is None:
                value = value.replace(tzinfo=timezone.utc)
            return (value - EPOCH) // timedelta(microseconds=1), units.MICROS
        if isinstance(value, date):
            return (value - EPOCH.date()).days * 86_400_000_000, units.MICROS
        raise cell.unsupported(
            f"{_describe(value)} is not a time; pass a datetime, Micros, Nanos or SERVER_TIMESTAMP"
        )


@dataclass(frozen=True)
class _Cell:
    """A value's destination. Without a column, it is the designated timestamp."""

    table: str
    column: str | None

    def __str__(self) -> str:
        column = "designated timestamp" if self.column is None else f"column '{self.column}'"
        return f"table '{self.table}', {column}"

    def unsupported(self, why: str) -> DataError:
        return DataError(ErrorCode.TYPE_UNSUPPORTED, f"{self}: {why}")

    def invalid(self, why: str) -> DataError:
        return DataError(ErrorCode.VALUE_INVALID, f"{self}: {why}")

    def text(self, setter: Callable[[str | None, str], Any], text: str) -> None:
        try:
            setter(self.column, text)
        except UnicodeEncodeError as error:
            raise self.invalid(
                f"the text has half of a surrogate pair at character {error.start}"
            ) from error

    def long(self, value: Any) -> int:
        try:
            number = operator.index(value)
        except TypeError as error:
            raise self.unsupported(f"{_describe(value)} is not an integer") from error
        if not -(2**63) < number < 2**63:
            raise self.invalid(f"{number} is not between -(2^63 - 1) and 2^63 - 1")
        return number


def _describe(value: Any) -> str:
    text = repr(value)
    return f"{text if len(text) <= 60 else text[:57] + '...'} of type {type(value).__name__}"


def _signed(half: int) -> int:
    return half - (1 << 64) if half >> 63 else half

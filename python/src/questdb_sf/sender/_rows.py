"""Converts Python values to cells of a row. Errors name the table and column."""

from __future__ import annotations

import ipaddress
import math
import numbers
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

ServerTime = _ServerTimestamp
Time = datetime | Micros | Nanos | _ServerTimestamp

_YEARS_OF_NANOS = range(1678, 2262)
_NANOS_IN = {"s": 1_000_000_000, "ms": 1_000_000, "us": 1_000, "ns": 1}
_MAX_DIMENSIONS = 32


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
            if text is None:
                row.nullColumn(name)
            else:
                self._symbol(row, _Cell(table, name), text)
        for name, value in columns.items():
            if value is None:
                row.nullColumn(name)
            else:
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
            if str(value) == "NaT":  # pandas.NaT is a datetime
                row.nullColumn(name)
            else:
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
        elif isinstance(value, (list, tuple)):
            shape, elements = cell.rectangle(value)
            self._array(row, cell, [cell.double(element) for element in elements], shape)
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
        if value.shape == () or value.dtype.kind not in "fiu":
            raise cell.unsupported(
                f"a numpy value of {value.dtype} is not supported; QuestDB stores only arrays of numbers"
            )
        flat = value.astype("float64", copy=False).ravel()
        if value.dtype.kind != "f":
            for large in value.ravel()[abs(flat) >= 2**53]:
                cell.double(large)
        self._array(row, cell, flat, list(value.shape))

    def _array(self, row: Any, cell: _Cell, flat: Any, shape: list[int]) -> None:
        jpype = self._jvm.jpype
        doubles, ints = jpype.JArray(jpype.JDouble), jpype.JArray(jpype.JInt)
        row.doubleArrayColumn(cell.column, doubles(flat), ints(shape))

    def _time(self, cell: _Cell, value: Any) -> tuple[int, Any]:
        units = self._jvm.units
        if isinstance(value, Micros):
            return cell.long(value.value), units.MICROS
        if isinstance(value, Nanos):
            return cell.long(value.value), units.NANOS
        if hasattr(value, "as_unit"):  # pandas.Timestamp: a datetime that knows nanoseconds
            if value.year in _YEARS_OF_NANOS or value.nanosecond or str(value) == "NaT":
                return int(value.as_unit("ns").value), units.NANOS
            ticks = int(value.asm8.astype("int64"))
            return cell.long(ticks * _NANOS_IN[value.unit] // 1_000), units.MICROS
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

    def rectangle(self, nested: Any) -> tuple[list[int], list[Any]]:
        """The shape of nested lists, and their elements in row-major order."""
        shape: list[int] = []
        level = [nested]
        while any(isinstance(one, (list, tuple)) for one in level):
            lengths = {len(one) if isinstance(one, (list, tuple)) else -1 for one in level}
            if len(lengths) > 1:
                raise self.invalid("the array is not rectangular; give its lists one length")
            if len(shape) == _MAX_DIMENSIONS:
                raise self.invalid(f"an array has at most {_MAX_DIMENSIONS} dimensions")
            shape.append(lengths.pop())
            level = [element for one in level for element in one]
        return shape, level

    def double(self, element: Any) -> float:
        if element is None:
            return math.nan
        if isinstance(element, bool) or not isinstance(element, numbers.Real):
            raise self.unsupported(f"{_describe(element)} in an array; pass floats or integers")
        # numpy would compare an integer as a float.
        number: Any = int(element) if isinstance(element, numbers.Integral) else element
        too_large = isinstance(number, int) and number.bit_length() > 1023
        if too_large or (float(number) != number and not math.isnan(number)):
            raise self.invalid(
                f"DOUBLE would round {_describe(element)} in the array; convert it to float"
            )
        return float(number)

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

"""Says what a column must hold for a value, or that the value must be refused. Imports nothing of the product.

Values are plain Python values, :class:`Single` and :class:`Instant`. Column types are written as in DDL.
"""

from __future__ import annotations

import math
import re
import struct
from collections.abc import Callable
from dataclasses import dataclass
from datetime import date, datetime, time, timedelta, timezone
from decimal import Decimal
from fractions import Fraction
from ipaddress import IPv4Address
from typing import Any
from uuid import UUID
from zoneinfo import ZoneInfo

BITS = {"BYTE": 8, "SHORT": 16, "INT": 32, "LONG": 64}
NANOS = {"DATE": 10**6, "TIMESTAMP": 10**3, "TIMESTAMP_NS": 1}
"""Nanoseconds in the unit of each time column."""
FLOATS = {"FLOAT", "DOUBLE"}
NUMBERS = {*BITS, *FLOATS, "DECIMAL"}
TEXTS = {"VARCHAR", "STRING", "SYMBOL"}
WITHOUT_NULL = {"BOOLEAN", "BYTE", "SHORT", "CHAR"}
_EPOCH = datetime(1970, 1, 1, tzinfo=timezone.utc)
_DAY = 86_400 * 10**9
_YEAR_10000 = 253_402_300_800 * 10**9
_LONG_NULL = 1 << 63
"""The bits of a null LONG. UUID and LONG256 are null if all their words have them."""
_TIME_TEXT = re.compile(
    r"(\d{4})[-/]?(\d\d)[-/]?(\d\d)(?:[Tt ](\d\d):?(\d\d)(?::?(\d\d)(?:[.,](\d+))?)?)?"
    r"(?: ?(?P<offset>[Zz]|UTC|GMT|[+-]\d\d(?::?\d\d)?)(?:\[[\w/]+]| [A-Z]{3,5})?)?"
)


class Single(float):
    """A number that the source holds in 32 bits."""


@dataclass(frozen=True)
class Instant:
    """A time, in nanoseconds since 1970."""

    nanos: int


class Unfit(Exception):
    """The column cannot hold the value."""


@dataclass(frozen=True)
class Spelling:
    """Any text that ``parse`` reads as ``value``."""

    parse: Callable[[str], Any]
    value: Any


def family(column: str) -> str:
    """A column type without its parameters."""
    return column.partition("(")[0]


def convertible(value: Any, column: str) -> bool:
    """Whether any value of this one's type can go into the column."""
    if isinstance(value, list):
        return column == "DOUBLE" + "[]" * _dimensions(value) or (not value and "[]" in column)
    takers = {
        bool: {"BOOLEAN", *NUMBERS, *TEXTS},
        int: {*NUMBERS, *TEXTS, *NANOS},
        float: {*NUMBERS, *TEXTS},
        Single: {*NUMBERS, *TEXTS},
        Decimal: {*NUMBERS, *TEXTS},
        str: {*NUMBERS, *TEXTS, *NANOS, *_PARSERS},
        bytes: {"BINARY", "UUID", "LONG256"},
        Instant: {*NANOS, *TEXTS},
        date: {*NANOS, *TEXTS},
        datetime: {*NANOS, *TEXTS},
        UUID: {"UUID", *TEXTS},
        IPv4Address: {"IPv4", *TEXTS},
    }
    return family(column) in takers[type(value)]


def stored(value: Any, column: str, unit: int) -> Any:
    """What the column must hold. Times are counts of the column's unit.

    :param unit: nanoseconds in the unit of an integer that becomes a time
    :raises Unfit: if the row must be refused
    """
    if value is None or (isinstance(value, float) and math.isnan(value)):
        _require(column not in WITHOUT_NULL)
        return None
    _require(convertible(value, column))
    if isinstance(value, date):
        value = instant(value, "UTC")
    if isinstance(value, list):
        return _array(value)
    if column in TEXTS:
        return _text(value)
    if column in NANOS:
        return _time(value, column, unit)
    if family(column) in NUMBERS:
        return _number(value, column)
    if isinstance(value, bytes):
        return _of_bytes(value, column)
    return value if isinstance(value, bool) else _PARSERS[family(column)](str(value), column)


def recorded(value: Any, spark_type: str, zone: str) -> Any:
    """What a value becomes in a column that was created from a Spark type, before :func:`stored`.

    :param zone: in which the column keeps local times
    :raises Unfit: if the type cannot hold it
    """
    if value is None:
        return None
    if spark_type == "TIMESTAMP_NTZ":
        return instant(value, zone) if isinstance(value, date) else value
    if spark_type == "DATE":
        at = instant(value, "UTC") if isinstance(value, date) else time_in_text(value)
        _require(at.nanos % _DAY == 0)
        return at
    text, length = _text(value), int(spark_type.partition("(")[2][:-1])
    _require(not text[length:].strip(" "))
    return text[:length].ljust(length if family(spark_type) == "CHAR" else 0)


def instant(value: date, zone: str) -> Instant:
    """A day's start or a time. ``zone`` applies unless it has its own, and must not skip it."""
    at = value if isinstance(value, datetime) else datetime.combine(value, time())
    if at.tzinfo is None:
        at = at.replace(tzinfo=ZoneInfo(zone))
        # Only in a gap does the second reading of the clock come before the first.
        _require(at - _EPOCH <= at.replace(fold=1) - _EPOCH)
    return Instant((at - _EPOCH) // timedelta(microseconds=1) * 1000)


def time_in_text(text: str, zone: str | None = None) -> Instant:
    """The time that a text spells. Without a ``zone``, it needs an offset."""
    found = _TIME_TEXT.fullmatch(text)
    if found is None or text.isdigit():
        raise Unfit
    *parts, fraction, offset = found.groups("")
    _require((offset or zone) and not fraction[9:].strip("0"))
    year, month, day, hour, minute, second = (int(part or 0) for part in parts)
    try:
        local = datetime(year, month, day, hour, minute, second)
    except ValueError:
        raise Unfit from None
    whole = instant(local, "UTC" if offset else str(zone)).nanos
    if offset.startswith(("+", "-")):
        minutes = 60 * int(offset[1:3]) + int(offset[3:].lstrip(":") or 0)
        whole -= int(f"{offset[0]}{minutes}") * 60 * 10**9
    return Instant(whole + int(f"{fraction[:9]:0<9}"))


def expired(at: Instant, newest: Instant, ttl_days: int) -> bool:
    """Whether QuestDB may discard a row, in a table whose newest row is not in the future."""
    return at.nanos + ttl_days * _DAY < newest.nanos


def holds(cell: Any, wanted: Any) -> bool:
    """Whether a cell is what :func:`stored` asked for. 0.0 is not -0.0, and True is not 1."""
    if isinstance(wanted, Spelling):
        try:
            return cell is not None and holds(wanted.parse(cell), wanted.value)
        except (Unfit, ValueError, ArithmeticError):
            return False
    return bool(cell == wanted) if isinstance(wanted, Decimal) else repr(cell) == repr(wanted)


def single(number: float | str) -> float:
    """The nearest number of 32 bits."""
    try:
        return float(struct.unpack("f", struct.pack("f", float(number)))[0])
    except OverflowError:
        return math.inf


def _require(condition: object) -> None:
    if not condition:
        raise Unfit


def _shortest(number: float, narrow: Callable[[str], float]) -> Decimal:
    """Of at least two digits, as Java prints numbers: the smallest FLOAT is 1.4e-45."""
    forms = (f"{number:.{digits}e}" for digits in range(1, 17))
    return Decimal(next(form for form in forms if narrow(form) == number))


def _prints_as(number: float, printed: Decimal, narrow: Callable[[str], float]) -> bool:
    """In its shortest form, or a DOUBLE rounded to as many digits, as by ``%.17g``."""
    rounded = Decimal(f"{number:.{len(printed.as_tuple().digits) - 1}e}")
    return printed == _shortest(number, narrow) or (narrow is float and printed == rounded)


def _number(value: Any, column: str) -> Any:
    if isinstance(value, float):
        _require(math.isfinite(value))
    if isinstance(value, str):
        _require(re.fullmatch(r"-?[0-9]+(\.[0-9]+)?([eE][+-]?[0-9]+)?", value))
    exact = Fraction(value)
    if column in FLOATS:
        narrow = single if column == "FLOAT" else float
        near = narrow(value)
        _require(math.isfinite(near))
        reads_back = isinstance(value, str) and _prints_as(near, Decimal(value), narrow)
        _require(reads_back or Fraction(near) == exact)
        return near
    if column in BITS:
        limit = 1 << BITS[column] - 1
        lowest = -limit if column in WITHOUT_NULL else 1 - limit
        _require(exact.denominator == 1 and lowest <= exact < limit)
        return int(exact)
    digits, scale = map(int, re.findall(r"\d+", column))
    if isinstance(value, float) and exact.denominator != 1:
        exact = Fraction(_shortest(value, single if isinstance(value, Single) else float))
    unscaled = exact * 10**scale
    _require(unscaled.denominator == 1 and abs(unscaled) < 10**digits)
    return Decimal(f"{unscaled}e-{scale}")


def _text(value: Any) -> Any:
    if isinstance(value, bool):
        return str(value).lower()
    if isinstance(value, float):
        _require(math.isfinite(value))
        return Spelling(single if isinstance(value, Single) else float, float(value))
    if isinstance(value, Decimal):
        return Spelling(Decimal, value)
    return Spelling(_iso, value) if isinstance(value, Instant) else str(value)


def _iso(text: str) -> Instant:
    """Many spellings go in, but a time that becomes text has the strict one."""
    _require(re.fullmatch(r"\d{4}-\d\d-\d\dT\d\d:\d\d:\d\d(\.\d{1,9})?(Z|[+-]\d\d:\d\d)", text))
    return time_in_text(text)


def _time(value: Any, column: str, unit: int) -> int:
    if isinstance(value, int):
        # Today's time in seconds, milliseconds and microseconds.
        for coarser, low in ((10**9, 10**8), (10**6, 10**11), (10**3, 10**14)):
            _require(coarser <= unit or not low <= value < 100 * low)
        _require(value == 0 or not -365 * _DAY <= value * unit < 365 * _DAY)
        _require(value * unit < _YEAR_10000)
        value = Instant(value * unit)
    at = time_in_text(value) if isinstance(value, str) else value
    count, rest = divmod(at.nanos, NANOS[column])
    _require(rest == 0 and abs(count) < _LONG_NULL)
    return int(count)


def _dimensions(value: Any) -> int:
    return 1 + _dimensions(value[0] if value else None) if isinstance(value, list) else 0


def _array(value: Any) -> Any:
    if not isinstance(value, list):
        return stored(value, "DOUBLE", 1)
    _require(len({len(part) for part in value if isinstance(part, list)}) <= 1)
    return [_array(part) for part in value]


def _words(number: int, count: int) -> int:
    _require(number != sum(_LONG_NULL << 64 * word for word in range(count)))
    return number


def _of_bytes(value: bytes, column: str) -> Any:
    if column == "BINARY":
        return value
    _require(len(value) == (16 if column == "UUID" else 32))
    number = _words(int.from_bytes(value, "big"), len(value) // 8)
    return UUID(int=number) if column == "UUID" else number


def _boolean(text: str, _: str) -> bool:
    _require(text in ("true", "false"))
    return text == "true"


def _char(text: str, _: str) -> str:
    _require(len(text) == 1 and 0 < ord(text) <= 0xFFFF)
    return text


def _uuid(text: str, _: str) -> UUID:
    _require(re.fullmatch(r"(?i)[0-9a-f]{8}(-[0-9a-f]{4}){3}-[0-9a-f]{12}", text))
    return UUID(int=_words(UUID(text).int, 2))


def _ipv4(text: str, _: str) -> IPv4Address:
    try:
        address = IPv4Address(text)
    except ValueError:
        raise Unfit from None
    _require(int(address))
    return address


def _long256(text: str, _: str) -> int:
    _require(re.fullmatch(r"0x[0-9a-fA-F]{1,64}", text))
    return _words(int(text, 16), 4)


def _geohash(text: str, column: str) -> str:
    alphabet = "[0-9b-hjkmnp-z]" if column.endswith("c)") else "[01]"
    _require(re.fullmatch(f"{alphabet}{{{column[len('GEOHASH(') : -2]}}}", text))
    return text


_PARSERS: dict[str, Callable[[str, str], Any]] = {
    "BOOLEAN": _boolean,
    "CHAR": _char,
    "UUID": _uuid,
    "IPv4": _ipv4,
    "LONG256": _long256,
    "GEOHASH": _geohash,
    "BINARY": lambda text, _: text.encode(),
}

"""Packs one Python value as a cell of a row: a letter for its type, and its bytes."""

from __future__ import annotations

import ipaddress
import math
import numbers
import operator
import struct
import uuid
from collections.abc import Callable, Sequence
from datetime import date, datetime, timedelta
from decimal import Decimal
from functools import lru_cache
from typing import Any

from questdb_sf._text.times import EPOCH
from questdb_sf.errors import ErrorCode
from questdb_sf.sender._rows import (
    SERVER_TIMESTAMP,
    Micros,
    Nanos,
    describe,
)

_YEARS_OF_NANOS = range(1678, 2262)
_NANOS_IN = {"s": 1_000_000_000, "ms": 1_000_000, "us": 1_000, "ns": 1}
NAIVE_EPOCH = EPOCH.replace(tzinfo=None)
_MICROSECOND = timedelta(microseconds=1)
MAX_DIMENSIONS = 32

_NULL = b"-"
_sized = struct.Struct("<ci").pack
_integer = struct.Struct("<cq").pack
_float = struct.Struct("<cd").pack


class Unfit(Exception):
    """A refused value. Whoever catches this knows its table and column."""

    def __init__(self, why: str, code: ErrorCode = ErrorCode.VALUE_INVALID) -> None:
        super().__init__(why)
        self.code = code


def unsupported(why: str) -> Unfit:
    """The refusal of a value for its type."""
    return Unfit(why, ErrorCode.TYPE_UNSUPPORTED)


def symbol(value: Any) -> bytes:
    """The cell for a value in ``symbols``."""
    if isinstance(value, str):
        return _text(value, b"s")
    if value is None:
        return _NULL
    raise unsupported(f"a symbol must be a str, not {describe(value)}")


def column(value: Any) -> bytes:
    """The cell for a value in ``columns``."""
    if value is None:
        return _NULL
    if isinstance(value, float):
        return _float(b"d", value)
    return _packer(value.__class__)(value)


def designated(value: Any) -> bytes:
    """The cell for ``at``."""
    return _NULL if value is SERVER_TIMESTAMP else _time(value)


@lru_cache(maxsize=256)
def _packer(kind: Any) -> Callable[[Any], bytes]:
    packers: dict[type | tuple[type, ...], Callable[[Any], bytes]] = {
        str: _text,
        bool: lambda value: _integer(b"b", value),
        int: lambda value: _integer(b"l", as_long(value)),
        date: lambda value: _NULL if is_nan(value) else _time(value),
        (Micros, Nanos): _time,
        Decimal: _decimal,
        (bytes, bytearray, memoryview): _binary,
        uuid.UUID: lambda value: struct.pack("<cQQ", b"u", *divmod(value.int, 1 << 64)),
        ipaddress.IPv4Address: lambda value: _integer(b"i", int(value)),
        (list, tuple): _lists,
    }
    return next((pack for base, pack in packers.items() if issubclass(kind, base)), _numpy)


def _text(text: str, letter: bytes = b"v") -> bytes:
    try:
        utf8 = text.encode()
    except UnicodeEncodeError as error:
        raise Unfit(f"the text has half of a surrogate pair at character {error.start}") from error
    return _sized(letter, len(utf8)) + utf8


def _binary(value: Any) -> bytes:
    content = bytes(value)
    return _sized(b"x", len(content)) + content


def _decimal(value: Decimal) -> bytes:
    if not value.is_finite():
        raise Unfit(f"{value} is not a decimal")
    return _text(str(value), b"e")


def _time(value: Any) -> bytes:
    if isinstance(value, Micros):
        return _integer(b"t", as_long(value.value))
    if isinstance(value, Nanos):
        return _integer(b"n", as_long(value.value))
    if hasattr(value, "as_unit"):  # pandas.Timestamp: a datetime that knows nanoseconds
        if value.year in _YEARS_OF_NANOS or value.nanosecond or is_nan(value):
            return _integer(b"n", value.value)
        ticks = int(value.asm8.astype("int64"))
        return _integer(b"t", as_long(ticks * _NANOS_IN[value.unit] // 1_000))
    if isinstance(value, date):
        return _integer(b"t", micros_of(value))
    raise unsupported(
        f"{describe(value)} is not a time; pass a datetime, Micros, Nanos or SERVER_TIMESTAMP"
    )


def is_nan(value: Any) -> bool:
    """Whether a float is NaN, or a time is NaT."""
    return bool(operator.ne(value, value))


def micros_of(value: date) -> int:
    """Microseconds since 1970. A date, or a datetime without a zone, is in UTC."""
    if isinstance(value, datetime):
        return (value - (NAIVE_EPOCH if value.tzinfo is None else EPOCH)) // _MICROSECOND
    return (value - EPOCH.date()) // _MICROSECOND


def as_long(value: Any) -> int:
    """An integer of any type, if a LONG holds it."""
    try:
        number = operator.index(value)
    except TypeError as error:
        raise unsupported(f"{describe(value)} is not an integer") from error
    if not -(2**63) < number < 2**63:
        raise Unfit(f"{Decimal(number):.80g} is not between -(2^63 - 1) and 2^63 - 1")
    return number


def check_numpy(value: Any) -> None:
    """Refuses a numpy value that a conversion would change."""
    if not callable(getattr(value, "mask", callable)):
        # Masked elements hold arbitrary numbers; numpy.ma.masked itself is 0.0.
        raise unsupported("a masked numpy value is not supported; fill it, or pass None")
    if value.dtype.kind == "f" and value.dtype.itemsize > 8:
        raise unsupported(
            f"a numpy value of {value.dtype} is wider than DOUBLE; convert it to float64"
        )


def _numpy(value: Any) -> bytes:
    if not hasattr(value, "dtype"):
        raise unsupported(f"{describe(value)} is not supported; see row() for the supported types")
    check_numpy(value)
    if value.shape == () and value.dtype.kind in "biufU":
        return column(value.item())
    if value.shape == () or value.dtype.kind not in "fiu":
        raise unsupported(
            f"a numpy value of {value.dtype} is not supported; QuestDB stores only arrays of numbers"
        )
    import numpy as np

    flat = np.asarray(value.astype("<f8", copy=False)).ravel()
    if value.dtype.kind != "f":
        for large in value.ravel()[abs(flat) >= 2**53]:
            _element(large)
    return _array(value.shape, flat.tobytes())


def _lists(nested: Any) -> bytes:
    shape: list[int] = []
    level = [nested]
    while any(isinstance(one, (list, tuple)) for one in level):
        lengths = {len(one) if isinstance(one, (list, tuple)) else -1 for one in level}
        if len(lengths) > 1:
            raise Unfit("the array is not rectangular; give its lists one length")
        if len(shape) == MAX_DIMENSIONS:
            raise Unfit(f"an array has at most {MAX_DIMENSIONS} dimensions")
        shape.append(lengths.pop())
        level = [element for one in level for element in one]
    return _array(shape, struct.pack(f"<{len(level)}d", *map(_element, level)))


def _array(shape: Sequence[int], doubles: bytes) -> bytes:
    return struct.pack(f"<ci{len(shape)}ii", b"a", len(shape), *shape, len(doubles) // 8) + doubles


def _element(element: Any) -> float:
    if isinstance(element, float):
        return element
    if element is None:
        return math.nan
    if isinstance(element, bool) or not isinstance(element, numbers.Real):
        raise unsupported(f"{describe(element)} in an array; pass floats or integers")
    # numpy would compare an integer as a float.
    number: Any = int(element) if isinstance(element, numbers.Integral) else element
    too_large = isinstance(number, int) and number.bit_length() > 1023
    if too_large or (float(number) != number and not math.isnan(number)):
        raise Unfit(f"DOUBLE would round {describe(element)} in the array; convert it to float")
    return float(number)

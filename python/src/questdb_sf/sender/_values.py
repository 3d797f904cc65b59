"""The Python types that ``row()`` and ``write()`` take, and what their values mean."""

from __future__ import annotations

import ipaddress
import operator
import sys
import uuid
from contextlib import suppress
from datetime import date, datetime, timedelta
from decimal import Decimal
from functools import lru_cache
from typing import Any

from questdb_sf._text.times import EPOCH
from questdb_sf.errors import ConfigError, DataError, ErrorCode, QuestDBSfError
from questdb_sf.sender._rows import Micros, Nanos, describe

MAX_DIMENSIONS = 32
NAIVE_EPOCH = EPOCH.replace(tzinfo=None)

# A text names a class of a package that need not be installed. The first family that fits counts.
_FAMILIES: dict[str | None, tuple[type | str, ...]] = {
    None: ("numpy.timedelta64",),  # numpy derives it from its integers
    "null": (type(None),),
    "text": (str,),
    "boolean": (bool, "numpy.bool_"),
    "integer": (int, "numpy.integer"),
    "float": (float, "numpy.floating"),
    "decimal": (Decimal,),
    "time": (date, "numpy.datetime64", Micros, Nanos),
    "binary": (bytes, bytearray, memoryview),
    "uuid": (uuid.UUID,),
    "ipv4": (ipaddress.IPv4Address,),
    "array": (list, tuple, "numpy.ndarray"),
    "arrow": ("pyarrow.Scalar",),
}
_MICROSECOND = timedelta(microseconds=1)
_SECONDS_IN = {"W": 604_800, "D": 86_400, "h": 3_600, "m": 60, "s": 1}
_PER_SECOND = {"ms": 10**3, "us": 10**6, "ns": 10**9, "ps": 10**12, "fs": 10**15, "as": 10**18}


class Unfit(Exception):
    """A refused value. Whoever catches this knows its table and column."""

    def __init__(self, why: str, code: ErrorCode = ErrorCode.VALUE_INVALID) -> None:
        super().__init__(why)
        self.code = code

    def at(self, place: str, rows_written: int | None = None) -> QuestDBSfError:
        """The error for the caller."""
        kind = ConfigError if self.code in ConfigError.codes else DataError
        return kind(self.code, f"{place}: {self}", rows_written)


def unsupported(why: str) -> Unfit:
    """The refusal of a value for its type."""
    return Unfit(why, ErrorCode.TYPE_UNSUPPORTED)


@lru_cache(maxsize=256)
def family(kind: Any) -> str | None:
    """What the values of a class are; None if QuestDB has nothing for them."""
    if kind.__name__ == "NAType":
        return "null"
    for name, bases in _FAMILIES.items():
        if any(issubclass(kind, _loaded(base)) for base in bases):
            return name
    return None


def _loaded(base: type | str) -> Any:
    """A package that was never imported has made no values."""
    if not isinstance(base, str):
        return base
    package, _, name = base.partition(".")
    return getattr(sys.modules.get(package), name, ())


def is_null(value: Any) -> bool:
    """Whether it is None, NA, NaN or NaT."""
    kind = family(value.__class__)
    if kind == "decimal":
        return bool(value.is_nan())
    return kind == "null" or (kind in ("float", "time") and bool(operator.ne(value, value)))


def plain(value: Any) -> Any:
    """Replaces a value of Arrow or numpy with Python's own, unless it is a time of numpy."""
    kind = family(value.__class__)
    if kind == "arrow":
        return value.as_py()
    if kind in ("time", None) or not hasattr(value, "dtype"):
        return value
    check_numpy(value)
    if value.dtype.kind in "mMV":
        raise unsupported(f"an array of {value.dtype}; QuestDB stores only arrays of numbers")
    return value.tolist()


def check_numpy(value: Any) -> None:
    """Refuses a numpy value that a conversion would change."""
    mask: Any = getattr(value, "mask", None)
    if mask is not None and mask.any():
        # Masked elements hold arbitrary numbers; numpy.ma.masked itself is 0.0.
        raise unsupported("a masked numpy value is not supported; fill it, or pass None")
    if value.dtype.kind == "f" and value.dtype.itemsize > 8:
        raise unsupported(
            f"a numpy value of {value.dtype} is wider than DOUBLE; convert it to float64"
        )


def as_long(value: Any) -> int:
    """An integer of any type, if a LONG holds it."""
    try:
        number = operator.index(value)
    except TypeError as error:
        raise unsupported(f"{describe(value)} is not an integer") from error
    if not -(2**63) < number < 2**63:
        raise Unfit(f"{Decimal(number):.80g} is not between -(2^63 - 1) and 2^63 - 1")
    return number


def micros_of(value: date) -> int:
    """Microseconds since 1970. A date, or a datetime without a zone, is in UTC."""
    if isinstance(value, datetime):
        return (value - (NAIVE_EPOCH if value.tzinfo is None else EPOCH)) // _MICROSECOND
    return (value - EPOCH.date()) // _MICROSECOND


def in_nanos(value: Any) -> bool:
    """Whether the type of a time says that it counts nanoseconds."""
    return isinstance(value, Nanos) or getattr(value, "dtype", "") == "M8[ns]"


def nanos_of(value: Any) -> int:
    """Nanoseconds since 1970 of any time that is not null."""
    if isinstance(value, (Micros, Nanos)):
        return as_long(value.value) * (1 if isinstance(value, Nanos) else 1_000)
    if hasattr(value, "asm8"):  # pandas.Timestamp
        with suppress(OverflowError):
            return int(value.value)
        value = value.asm8
    if isinstance(value, date):
        return micros_of(value) * 1_000
    unit, step = sys.modules["numpy"].datetime_data(value.dtype)
    if unit in ("Y", "M"):
        return nanos_of(value.astype("M8[D]"))
    # In Python's integers, since numpy's casts overflow silently.
    scaled = int(value.astype("int64")) * step * _SECONDS_IN.get(unit, 1) * 10**9
    nanos, rest = divmod(scaled, _PER_SECOND.get(unit, 1))
    if rest:
        raise Unfit(f"{describe(value)} is finer than nanoseconds; round it")
    return int(nanos)

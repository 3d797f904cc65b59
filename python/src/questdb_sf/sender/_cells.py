"""Packs one Python value as a cell of a row: a letter for its type, and its bytes."""

from __future__ import annotations

import math
import numbers
import struct
from collections.abc import Callable, Sequence
from datetime import date
from decimal import Decimal
from typing import Any

from questdb_sf.sender import _values, _zones
from questdb_sf.sender._rows import SERVER_TIMESTAMP, describe
from questdb_sf.sender._values import MAX_DIMENSIONS, Unfit, as_long, family, is_null, unsupported

_YEARS_OF_NANOS = range(1678, 2262)

_NULL = b"-"
_sized = struct.Struct("<ci").pack
_integer = struct.Struct("<cq").pack
_float = struct.Struct("<cd").pack


def symbol(value: Any) -> bytes:
    """The cell for a value in ``symbols``."""
    if isinstance(value, str):
        return _text(value, b"s")
    if family(value.__class__) == "arrow":
        return symbol(value.as_py())
    if is_null(value):
        return _NULL
    raise unsupported(f"a symbol must be a str, not {describe(value)}")


def column(value: Any) -> bytes:
    """The cell for a value in ``columns``."""
    return _PACKERS[family(value.__class__)](value)


def designated(value: Any) -> bytes:
    """The cell for ``at``."""
    if value is SERVER_TIMESTAMP:
        return _NULL
    time = value.as_py() if family(value.__class__) == "arrow" else value
    if family(time.__class__) != "time":
        raise unsupported(
            f"{describe(value)} is not a timestamp; pass a datetime, Micros, Nanos or SERVER_TIMESTAMP"
        )
    if is_null(time):
        raise Unfit("the timestamp is NaT; pass a timestamp, or SERVER_TIMESTAMP")
    return _time(time)


def zoned(pack: Callable[[Any], bytes]) -> Callable[[Any], bytes]:
    """Makes :func:`column` or :func:`designated` reject a timestamp without a zone."""

    def checked(value: Any) -> bytes:
        cell = pack(value)
        if cell[0] in b"tn":
            _zones.check_value(value)
        return cell

    return checked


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
    if value.is_infinite():
        raise Unfit(f"{value} is not a decimal")
    return _NULL if value.is_nan() else _text(str(value), b"e")


def _time(value: Any) -> bytes:
    if is_null(value):
        return _NULL
    if type(value) is date:
        return _integer(b"D", _values.micros_of(value))
    nanos = _values.nanos_of(value)
    of_pandas = hasattr(value, "asm8") and value.year in _YEARS_OF_NANOS
    fine = of_pandas or nanos % 1_000 or _values.in_nanos(value)
    return _integer(b"n", as_long(nanos)) if fine else _integer(b"t", as_long(nanos // 1_000))


def _wrapped(value: Any) -> bytes:
    inner = _values.plain(value)
    return _NULL if inner is None else column(inner)


def _other(value: Any) -> bytes:
    if _has_numbers(value):  # such as a pandas Series
        return _numbers(value)
    raise unsupported(f"{describe(value)} is not supported; see row() for the supported types")


def _has_numbers(value: Any) -> bool:
    return getattr(getattr(value, "dtype", None), "kind", "O") in "fiu"


def _numbers(value: Any) -> bytes:
    """Packs an array of numpy without making an object of each element."""
    import numpy as np

    _values.check_numpy(np.asanyarray(value))
    if value.shape == ():
        return column(value.item())
    flat = np.asarray(value.astype("<f8", copy=False)).ravel()
    if value.dtype.kind != "f":
        for large in np.asarray(value).ravel()[abs(flat) >= 2**53]:
            _element(large)
    return _array(value.shape, flat.tobytes())


def _lists(nested: Any) -> bytes:
    if hasattr(nested, "dtype"):
        return _numbers(nested) if _has_numbers(nested) else _wrapped(nested)
    shape: list[int] = []
    level = [nested]
    while any(isinstance(one, (list, tuple)) for one in level):
        lengths = {len(one) if isinstance(one, (list, tuple)) else -1 for one in level}
        if len(lengths) > 1:
            raise Unfit("the array is not rectangular; give its lists one length")
        if len(shape) == MAX_DIMENSIONS:
            raise Unfit(f"an array has at most {MAX_DIMENSIONS} dimensions")
        shape.append(lengths.pop())
        level = [
            element if isinstance(element, float) else _unwrapped(element)
            for one in level
            for element in one
        ]
    return _array(shape, struct.pack(f"<{len(level)}d", *map(_element, level)))


def _unwrapped(element: Any) -> Any:
    return _values.plain(element) if family(element.__class__) in ("array", "arrow") else element


def _array(shape: Sequence[int], doubles: bytes) -> bytes:
    return struct.pack(f"<ci{len(shape)}ii", b"a", len(shape), *shape, len(doubles) // 8) + doubles


def _element(element: Any) -> float:
    if isinstance(element, float):
        return element
    if is_null(element):
        return math.nan
    if isinstance(element, bool) or not isinstance(element, (numbers.Real, Decimal)):
        raise unsupported(f"{describe(element)} in an array; pass floats or integers")
    # numpy would compare an integer as a float.
    number: Any = int(element) if isinstance(element, numbers.Integral) else element
    too_large = isinstance(number, int) and number.bit_length() > 1023
    if too_large or float(number) != number:
        raise Unfit(f"DOUBLE would round {describe(element)} in the array; convert it to float")
    return float(number)


_PACKERS: dict[str | None, Callable[[Any], bytes]] = {
    None: _other,
    "null": lambda _: _NULL,
    "text": _text,
    "boolean": lambda value: _integer(b"b", bool(value)),
    "integer": lambda value: _integer(b"l", as_long(value)),
    "float": lambda value: _float(
        b"d", value if isinstance(value, float) else _values.plain(value)
    ),
    "decimal": _decimal,
    "time": _time,
    "binary": _binary,
    "uuid": lambda value: struct.pack("<cQQ", b"u", *divmod(value.int, 1 << 64)),
    "ipv4": lambda value: _integer(b"i", int(value)),
    "array": _lists,
    "arrow": _wrapped,
}

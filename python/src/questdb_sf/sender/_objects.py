"""Converts a column of Python objects to Arrow: each value exactly, or the column is refused.

Arrow infers a type from the first values and forces the others into it. It cuts nanoseconds, drops the time of day
after a date, and reads a number beside a time as a time. So it only gets values that it is known to keep.

Dates and times in any mixture become TIMESTAMP, or TIMESTAMP_NS if one has nanoseconds. Integers become LONG. Among
floats they become DOUBLE, unless that would round one. Among decimals they become a DECIMAL with the largest scale of
the column. All other mixtures are refused.
"""

from __future__ import annotations

import ipaddress
from collections.abc import Callable
from contextlib import suppress
from datetime import date
from decimal import Decimal
from itertools import chain
from typing import Any

import pyarrow as pa

from questdb_sf.errors import DataError, ErrorCode
from questdb_sf.sender import _cells, _values, _zones
from questdb_sf.sender._ipv4 import Ipv4Texts
from questdb_sf.sender._packages import missing
from questdb_sf.sender._rows import describe
from questdb_sf.sender._values import MAX_DIMENSIONS, Unfit, as_long, is_null, unsupported

try:
    import numpy as np
except ImportError as _error:
    raise missing("numpy") from _error

_NONE = type(None)
_MIXTURES = ({"integer", "float"}, {"integer", "decimal"})
# Beside texts, the only float that Arrow takes is NaN.
_KEPT_BY_ARROW = ({str, float}, {bytes}, {bool}, {int, float}, {Decimal}, {date})
_ARROW_ERRORS = (pa.ArrowException, OverflowError, TypeError, ValueError)


def exact_array(values: Any, table: str, column: Any, naive_is_utc: bool) -> Any:
    """The Arrow array of a list or a numpy array of objects. NaN, NaT and NA are nulls, as in pandas."""
    if _kept_by_arrow(values):
        # If this fails, the slower way finds the row.
        with suppress(*_ARROW_ERRORS):
            return pa.array(values, from_pandas=True)
    return _Objects(values, table, column, naive_is_utc).array()


def _kept_by_arrow(values: Any) -> bool:
    """Whether Arrow converts these values exactly or not at all. Looks only at types, which is fast."""
    for _ in range(MAX_DIMENSIONS):
        kinds = set(map(type, values)) - {_NONE}
        if kinds == {np.ndarray}:
            dtypes = {one.dtype for one in values if one is not None}
            return len(dtypes) == 1 and dtypes.pop().kind in "fiu"
        if not kinds or not kinds <= {list, tuple}:
            return any(kinds <= kept for kept in _KEPT_BY_ARROW)
        values = list(chain.from_iterable(filter(None, values)))
    return False


class _Objects:
    """A column that must be judged value by value."""

    def __init__(self, values: Any, table: str, column: Any, naive_is_utc: bool) -> None:
        self._values = [None if is_null(value) else value for value in values]
        self._column = column
        self._naive_is_utc = naive_is_utc
        self._place = f"table '{table}', column '{column}'"
        self._examples: dict[str, Any] = {}  # the first value of each family, in arrays too

    def array(self) -> Any:
        """Converts the column."""
        plain = self._each(self._plain, self._values)
        if "time" in self._examples:
            return self._times(plain)
        if "ipv4" in self._examples:
            self._each(self._refuse_array, plain)
            return Ipv4Texts().wrap_array(pa.array(plain, pa.string()))
        if all(one is None or isinstance(one, (np.number, pa.Scalar)) for one in self._values):
            # Such values keep their own type, if that holds them all.
            with suppress(*_ARROW_ERRORS):
                typed = pa.array(self._values)
                if typed.to_pylist() == plain:
                    return typed
        if "integer" in self._examples:
            plain = self._each(self._with_fitting_integers, plain)
        try:
            return pa.array(plain)
        except _ARROW_ERRORS as error:
            raise DataError(
                ErrorCode.TYPE_UNSUPPORTED,
                f"{self._place}: no type holds all of its values: {error}; convert them to one type",
            ) from error

    def _each(self, convert: Callable[[Any], Any], values: list[Any]) -> list[Any]:
        done: list[Any] = []
        try:
            for value in values:
                done.append(None if value is None else convert(value))
        except Unfit as unfit:
            written = 0 if unfit.code is ErrorCode.VALUE_INVALID else None
            raise unfit.at(f"{self._place}, row {len(done)}", written) from None
        return done

    def _plain(self, value: Any, depth: int = 0) -> Any:
        """The value in Python's own types; a time in nanoseconds."""
        value = _values.plain(value)
        if is_null(value):
            return None
        family = _values.family(value.__class__)
        if family is None or (depth and family in ("time", "ipv4")):
            raise unsupported(
                f"{describe(value)} is not supported; convert it, or leave the column out"
            )
        if family == "array":
            if depth == MAX_DIMENSIONS:
                raise Unfit(f"an array has at most {MAX_DIMENSIONS} dimensions")
            return [None if is_null(one) else self._plain(one, depth + 1) for one in value]
        if family not in self._examples:
            self._admit(family, value)
        if family in ("text", "decimal"):
            _cells.column(value)  # refuses half a surrogate pair, and infinity
        if family == "ipv4":
            return str(ipaddress.IPv4Address(int(value)))  # an interface would add its mask
        return _values.nanos_of(value) if family == "time" else value

    def _admit(self, family: str, value: Any) -> None:
        for other, example in self._examples.items():
            if {family, other} not in _MIXTURES:
                raise unsupported(
                    f"{describe(value)} follows {describe(example)}; convert column {self._column} to one type"
                )
        self._examples[family] = value

    def _with_fitting_integers(self, value: Any) -> Any:
        """Gives integers the type of the numbers beside them."""
        if isinstance(value, list):
            return [self._with_fitting_integers(one) for one in value]
        if not isinstance(value, int):
            return value
        if "decimal" in self._examples:
            return Decimal(value)
        if "float" not in self._examples:
            return as_long(value)
        if value.bit_length() > 1023 or float(value) != value:
            raise unsupported(
                f"the column has floats, and DOUBLE would round {Decimal(value):.80g}; "
                "convert all its values to int, Decimal or float"
            )
        return float(value)

    def _times(self, nanos: list[Any]) -> Any:
        """Microseconds, unless a value needs nanoseconds or its type says so."""
        self._each(self._refuse_array, nanos)
        if not self._naive_is_utc:
            self._each(_zones.check_value, self._values)
        fine = any(one and one % 1_000 for one in nanos) or all(
            one is None or _values.in_nanos(one) for one in self._values
        )
        step, name = (1, "TIMESTAMP_NS") if fine else (1_000, "TIMESTAMP")

        def ticks(time: int) -> int:
            if not -(2**63) < time // step < 2**63:
                raise Unfit(
                    f"{describe(self._values[nanos.index(time)])} is out of range for {name}; "
                    + ("round the column to microseconds" if fine else "correct it, or pass None")
                )
            return time // step

        zone = None if self._naive_is_utc else "UTC"  # so that the column passes as its values have
        return pa.array(self._each(ticks, nanos), pa.timestamp("ns" if fine else "us", zone))

    def _refuse_array(self, value: Any) -> None:
        if isinstance(value, list):
            self._admit("array", value)

"""Rejects timestamps without a time zone, which may be local times or UTC.

The rule applies outside UTC, unless ``ntz_zone`` is set. Dates, nulls and NaT have no time of day, and pass.
"""

from __future__ import annotations

import sys
from datetime import datetime
from typing import Any

from questdb_sf.errors import ConfigError, ErrorCode
from questdb_sf.sender._values import Unfit, family, is_null, plain

_UNITS_OF_DATES = ("Y", "M", "W", "D")


def check_value(value: Any) -> None:
    """Raises :class:`Unfit` for a value without a zone."""
    time = _unwrapped(value)
    if not _is_naive(time):
        return
    if family(value.__class__) == "arrow":
        fix = "pass pyarrow.compute.assume_timezone(value, ZONE)"
    elif not isinstance(time, datetime):
        fix = "pass pandas.Timestamp(value).tz_localize(ZONE)"
    elif hasattr(time, "tz_localize"):
        fix = "call .tz_localize(ZONE) on it"
    else:
        fix = "call .astimezone() on it"
    raise Unfit(f"{time} has {_problem(fix)}", ErrorCode.CONFIG_MISSING)


def _unwrapped(value: Any) -> Any:
    """The content of an Arrow scalar, or of a numpy array without dimensions."""
    kind = family(value.__class__)
    wraps = kind == "arrow" or (kind == "array" and getattr(value, "shape", None) == ())
    return _unwrapped(plain(value)) if wraps else value


def _is_naive(value: Any) -> bool:
    if isinstance(value, datetime):
        return value.tzinfo is None and not is_null(value)
    if family(value.__class__) != "time" or not hasattr(value, "dtype") or is_null(value):
        return False
    return sys.modules["numpy"].datetime_data(value.dtype)[0] not in _UNITS_OF_DATES


def check_columns(table: str, arrow: Any, data: Any, packages: list[str]) -> None:
    """Raises for a column of timestamps without a zone.

    :param arrow: the Arrow table that was made from ``data``
    :param packages: those of the class of ``data`` and of its base classes
    """
    import pyarrow as pa
    import pyarrow.compute as pc

    for name, values in zip(arrow.column_names, arrow.columns, strict=True):
        kind = values.type
        while pa.types.is_dictionary(kind) or pa.types.is_run_end_encoded(kind):
            kind = kind.value_type
        if not pa.types.is_timestamp(kind) or kind.tz is not None or not pc.count(values).as_py():
            continue
        if "polars" in packages:
            fix = f"use polars.col({name!r}).dt.replace_time_zone(ZONE)"
        elif "pandas" not in packages:
            column = f"data[{name!r}]"
            if pa.types.is_dictionary(values.type):
                column += f".cast('{kind}')"
            elif pa.types.is_run_end_encoded(values.type):
                column = f"pyarrow.compute.run_end_decode({column})"
            fix = f"use pyarrow.compute.assume_timezone({column}, ZONE)"
        elif name in data.index.names and name not in data.columns:
            fix = f"use data.tz_localize(ZONE, level={name!r})"
        else:
            fix = f"use data[{name!r}].dt.tz_localize(ZONE)"
        raise ConfigError(
            ErrorCode.CONFIG_MISSING, f"table '{table}', column '{name}' has {_problem(fix)}"
        )


def _problem(fix: str) -> str:
    zone = ", where ZONE is a name such as 'Europe/Paris'" if "ZONE" in fix else ""
    return (
        "no time zone, and this process does not run in UTC. If it is local time, as from datetime.now() or "
        f"Spark's toPandas(), {fix}{zone}. If it is UTC, open the sender with ntz_zone='UTC'"
    )

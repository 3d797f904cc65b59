"""Checks the arguments of ``Sender.write`` and converts its data to an Arrow table."""

from __future__ import annotations

from collections.abc import Callable, Collection, Mapping
from dataclasses import dataclass
from functools import partial
from typing import Any, Literal

import pyarrow as pa

from questdb_sf.errors import DataError, ErrorCode
from questdb_sf.sender import _zones

_UNITS = ("s", "ms", "us", "ns")
_ExactArray = Callable[[Any, Any], Any]
"""Converts the objects of a column, given with its name."""


@dataclass(frozen=True)
class ColumnChoices:
    """The caller's choices for columns."""

    timestamp: str | None
    symbols: Collection[str] | Literal["auto"]
    types: Mapping[str, str]
    zero_for_null: Collection[str]
    timestamp_unit: str | Mapping[str, str] | None

    def __post_init__(self) -> None:
        if self.symbols != "auto":
            self._check_names("symbols", self.symbols)
        self._check_names("zero_for_null", self.zero_for_null)
        if not isinstance(self.types, Mapping):
            raise _bad_argument("types", self.types, "pass a dict of QuestDB types by column name")
        for name, requested in self.types.items():
            if not isinstance(requested, str):
                raise _bad_argument(
                    f"types['{name}']", requested, "pass the name of a QuestDB type"
                )
        if self.timestamp is not None and not isinstance(self.timestamp, str):
            raise _bad_argument("timestamp", self.timestamp, "pass the name of a column, or None")
        units = self.timestamp_unit
        for unit in units.values() if isinstance(units, Mapping) else [units]:
            if units is not None and unit not in _UNITS:
                raise _bad_argument(
                    "timestamp_unit", unit, "pass s, ms, us or ns, or a dict of them by column name"
                )

    @property
    def units_by_column(self) -> Mapping[str, str]:
        """The columns that ``timestamp_unit`` names."""
        return self.timestamp_unit if isinstance(self.timestamp_unit, Mapping) else {}

    def unit(self, name: str) -> str | None:
        """The unit in which a column's integers become times."""
        units = self.timestamp_unit
        return units if isinstance(units, str) else self.units_by_column.get(name)

    def renamed(self, names: Mapping[str, str]) -> ColumnChoices:
        """The same choices for columns with new names."""

        def new(name: str) -> str:
            return names.get(name, name)

        units = {new(name): unit for name, unit in self.units_by_column.items()}
        return ColumnChoices(
            None if self.timestamp is None else new(self.timestamp),
            self.symbols if isinstance(self.symbols, str) else [new(n) for n in self.symbols],
            {new(name): requested for name, requested in self.types.items()},
            [new(name) for name in self.zero_for_null],
            units or self.timestamp_unit,
        )

    def _check_names(self, what: str, names: Any) -> None:
        # A text is a collection too: of its characters.
        if isinstance(names, str) or not isinstance(names, Collection):
            raise _bad_argument(what, names, "pass a list of column names")

    def symbol(self, name: str, dictionary: bool) -> bool:
        """Whether a column of texts becomes a SYMBOL."""
        return dictionary if isinstance(self.symbols, str) else name in self.symbols


def _bad_argument(argument: str, given: Any, advice: str) -> DataError:
    return DataError(
        ErrorCode.TYPE_UNSUPPORTED,
        f"write(): {argument} is {given!r} of type {type(given).__name__}; {advice}",
    )


def as_table(data: Any, table: str, naive_is_utc: bool) -> Any:
    """Converts the data to a pyarrow.Table, without copying if possible.

    :param naive_is_utc: false to reject timestamps without a zone
    """

    def exact(values: Any, column: Any) -> Any:
        from questdb_sf.sender._objects import exact_array

        return exact_array(values, table, column, naive_is_utc)

    # The package of the data's class, and those of its base classes.
    packages = [kind.__module__.split(".")[0] for kind in type(data).__mro__]
    arrow = _converted(data, table, packages, exact)
    if not naive_is_utc:
        _zones.check_columns(table, arrow, data, packages)
    return arrow


def _converted(data: Any, table: str, packages: list[str], exact_array: _ExactArray) -> Any:
    if isinstance(data, pa.Table):
        return data
    if isinstance(data, pa.RecordBatch):
        return pa.Table.from_batches([data])
    if packages[0] == "pandas" and hasattr(data, "columns"):
        return _from_pandas(data, table, exact_array)
    if hasattr(data, "__arrow_c_stream__"):
        if "pandas" in packages and hasattr(data, "columns"):
            return _with_exact_objects(data, exact_array, pa.table)
        if "polars" in packages and hasattr(data, "get_columns"):
            return _from_polars(data, exact_array)
        return pa.table(data)
    raise TypeError(
        "write() takes a pyarrow Table or RecordBatch, a pandas DataFrame, or an object with __arrow_c_stream__, not "
        f"{type(data).__name__}"
    )


def _from_pandas(frame: Any, table: str, exact_array: _ExactArray) -> Any:
    """Writes a named index as columns, and omits pandas' default row numbers."""
    index = frame.index
    default_index = index.nlevels == 1 and index.name is None and index.dtype.kind in "iu"
    unnamed = [level for level, name in enumerate(index.names) if name is None]
    if unnamed and not default_index and len(frame):
        kind = index.dtype if index.nlevels == 1 else index.levels[unnamed[0]].dtype
        raise DataError(
            ErrorCode.NAME_INVALID,
            f"table '{table}': the index of the DataFrame (level {unnamed[0]}, of {kind}) has no name; name it to "
            "write it (frame.rename_axis('name')), or leave it out (frame.reset_index(drop=True))",
        )
    try:
        convert = partial(pa.Table.from_pandas, preserve_index=not default_index)
        arrow = _with_exact_objects(frame, exact_array, convert)
    except pa.ArrowException as error:
        raise DataError(
            ErrorCode.TYPE_UNSUPPORTED,
            f"table '{table}': cannot convert the DataFrame to Arrow: {error}; use one type per column",
        ) from error
    return arrow.replace_schema_metadata(None)


def _with_exact_objects(frame: Any, exact_array: _ExactArray, convert: Callable[[Any], Any]) -> Any:
    """Converts a pandas frame with placeholders for its objects, and then puts those in."""
    import numpy as np
    import pandas as pd

    levels = [frame.index.get_level_values(level) for level in range(frame.index.nlevels)]
    width = frame.shape[1]
    placeholder: Any = np.zeros(len(frame), "int8")
    rest, exact = frame.copy(deep=False), {}
    # Arrow puts the levels of the index after the columns.
    for at, dtype in enumerate([*frame.dtypes, *(level.dtype for level in levels)]):
        categories = getattr(dtype, "categories", None)
        as_it_is = categories is None or categories.inferred_type in ("string", "empty")
        if (dtype if as_it_is else dtype.categories.dtype) != "object":
            continue
        values = frame.iloc[:, at] if at < width else levels[at - width]
        exact[at] = exact_array(values.to_numpy(object), values.name)
        if at < width:
            rest.isetitem(at, placeholder)
        else:
            levels[at - width] = pd.Index(placeholder, name=values.name)
            rest.index = pd.MultiIndex.from_arrays(levels)
    arrow = convert(rest if exact else frame)
    for at, array in exact.items():
        arrow = arrow.set_column(at, arrow.field(at).name, array)
    return arrow


def _from_polars(frame: Any, exact_array: _ExactArray) -> Any:
    """Converts a polars frame. For a column of objects, polars would export their addresses."""
    names = [name for name, dtype in frame.schema.items() if str(dtype) == "Object"]
    if not names:
        return pa.table(frame)
    exact = {name: exact_array(frame[name].to_list(), name) for name in names}
    rest = pa.table(frame.drop(names))
    return pa.table({name: exact[name] if name in exact else rest[name] for name in frame.columns})

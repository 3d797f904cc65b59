"""The times that a row takes, and the checks of its names."""

from __future__ import annotations

from collections.abc import Iterable, Mapping
from dataclasses import dataclass
from datetime import datetime
from enum import Enum
from typing import Any, Final

from questdb_sf.errors import DataError, ErrorCode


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
                f"table '{table}': {what} is {describe(given)}; pass a dict of values by column name",
            )
        for name in given:
            _check_name(f"table '{table}': a name in {what}", name)
    duplicate = find_duplicate([*symbols, *columns])
    if duplicate is not None:
        raise DataError(
            ErrorCode.NAME_INVALID,
            f"table '{table}': column '{duplicate[1]}' is given twice; names must differ by more than case",
        )


def fold(name: str) -> str:
    """A name as QuestDB compares it, which folds case character by character."""
    return name.lower() if name.isascii() else "".join(c.lower()[:1] for c in name)


def find_duplicate(names: Iterable[str]) -> tuple[str, str] | None:
    """Returns the first two names that mean the same column."""
    seen: dict[str, str] = {}
    for name in names:
        folded = fold(name)
        if folded in seen:
            return seen[folded], name
        seen[folded] = name
    return None


def _check_name(what: str, name: Any) -> None:
    if not isinstance(name, str):
        raise DataError(ErrorCode.TYPE_UNSUPPORTED, f"{what} is {describe(name)}; pass a str")
    if not name.isascii():
        try:
            name.encode()
        except UnicodeEncodeError as error:
            raise DataError(
                ErrorCode.NAME_INVALID,
                f"{what} is {name!r}, with half of a surrogate pair at character {error.start}",
            ) from error


def describe(value: Any) -> str:
    """A value and its type, short enough for a message."""
    text = repr(value)
    return f"{text if len(text) <= 60 else text[:57] + '...'} of type {type(value).__name__}"

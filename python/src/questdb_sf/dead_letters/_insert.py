"""Turns a dead-letter row into an ``INSERT`` statement. Refuses values that SQL would alter."""

from __future__ import annotations

from typing import Any

_NO_NULL = {"BOOLEAN", "BYTE", "SHORT", "CHAR"}
_NULLS = {"INT": -(1 << 31), "LONG": -(1 << 63)}
"""Numbers that QuestDB shows as null."""
_INTEGERS = {"BYTE", "SHORT", "INT", "LONG"}
_FLOATING = {"FLOAT", "DOUBLE"}
_MAX_EXACT = {"FLOAT": 1 << 24, "DOUBLE": 1 << 53}
"""Each type represents all integers up to this value exactly."""


class Number(str):
    """A number with a point or an exponent, as it was written: a float would have other digits."""

    __slots__ = ()


class NotWritableError(ValueError):
    """A value that no statement carries unchanged; the text says which, why, and what to do."""


class UnknownColumnError(NotWritableError):
    """The row has a column that the table lacks."""


def statement(line: dict[str, Any], table: dict[str, Any]) -> str:
    """The statement for one line of a file of rows.

    :param table: ``name``, ``designated`` and ``columns`` (type by name), as the server has them
    """
    types = {name.lower(): (name, kind) for name, kind in table["columns"].items()}
    names, values = [], []
    for column, value in line["row"].items():
        if column == line.get("table_column"):
            continue
        wanted = table["designated"] if column == line.get("timestamp") else column
        name, kind = types.get(wanted.lower(), (wanted, None))
        if kind is None:
            raise UnknownColumnError(f"column {wanted} is not in the table; add it")
        names.append(_identifier(name))
        values.append(_literal(value, kind.upper(), name))
    return f"INSERT INTO {_identifier(table['name'])} ({', '.join(names)}) VALUES ({', '.join(values)})"


def _identifier(name: str) -> str:
    if '"' in name or "\0" in name:
        raise NotWritableError(f"the name {name!r} cannot be written in SQL")
    return f'"{name}"'


def _literal(value: Any, kind: str, column: str) -> str:
    if value is None:
        if kind in _NO_NULL:
            raise NotWritableError(
                f"column {column} is null, but {kind} is not nullable; set a value"
            )
        return "null"
    literal = _exact_literal(value, kind)
    if literal is None:
        raise NotWritableError(
            f"column {column}: the value {str(value)[:60]!r} cannot be written to {kind} in SQL "
            "unchanged; correct it, or use Spark"
        )
    return literal


def _exact_literal(value: Any, kind: str) -> str | None:
    """The literal, or None if SQL cannot express the value exactly."""
    if isinstance(value, bool):
        return str(value).lower() if kind == "BOOLEAN" else None
    if isinstance(value, list):
        return f"ARRAY{_array(value, kind)}" if kind.startswith("DOUBLE[") else None
    if isinstance(value, int):
        if kind in _INTEGERS:
            return None if value == _NULLS.get(kind) else str(value)
        if kind.startswith("DECIMAL"):
            return f"{value}m"
        return str(value) if abs(value) <= _MAX_EXACT.get(kind, -1) else None
    if isinstance(value, Number):
        if kind.startswith("DECIMAL"):
            return f"{value}m"
        return str(value) if kind in _FLOATING else None
    if not isinstance(value, str) or "\0" in value:
        return None
    # NaN and infinities come as texts, and the server would show null.
    if kind in _INTEGERS | _FLOATING or kind in ("BINARY", "BOOLEAN") or kind.startswith("DOUBLE["):
        return None
    return "'" + value.replace("'", "''") + "'"


def _array(value: list[Any], kind: str) -> str:
    parts = []
    for element in value:
        if isinstance(element, list):
            parts.append(_array(element, kind))
        elif isinstance(element, (int, Number)) and not isinstance(element, bool):
            parts.append(str(element))
        else:
            raise NotWritableError(
                f"{element!r} in an array cannot be written to {kind} in SQL; use Spark"
            )
    return f"[{', '.join(parts)}]"

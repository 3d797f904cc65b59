"""Checks the sink's options that a replay takes, before anything is sent. The engine reads their lists."""

from __future__ import annotations

from collections.abc import Collection, Mapping

from questdb_sf.errors import ConfigError, ErrorCode

# Each option with its choices, or with none if it is a list.
_TAKEN: dict[str, tuple[str, ...]] = {
    "json_nulls": (),
    "json_fields": (),
    "json_formats": (),
    "decimals_double": (),
    "timestamp_units": (),
    "version_column": (),
    "timestamp_unit": ("s", "ms", "us", "ns"),
    "time_precision": ("exact", "truncate"),
    "sentinel_values": ("error", "null"),
    **{f"nulls_{kind}": ("error", "zero") for kind in ("boolean", "byte", "short", "char")},
}
NAMING = ("json_formats", "decimals_double", "timestamp_units")
"""The options whose names the engine looks up among the letters' columns."""


def _text(value: object) -> str | None:
    """A collection of texts becomes its literal, as in PySpark's options."""
    if isinstance(value, list | tuple | set | dict):
        is_plain = value and all(isinstance(one, str) for one in value) and "\\" not in str(value)
        return str(value) if is_plain else None
    return value if isinstance(value, str) else None


def added(
    flags: Mapping[str, str | None], options: Mapping[str, str | Collection[str]]
) -> dict[str, str | None]:
    """Returns the arguments of a replay together with its options."""
    both = dict(flags)
    for given, setting in options.items():
        key = given.lower()
        if key not in _TAKEN:
            raise ConfigError(
                ErrorCode.CONFIG_UNKNOWN_KEY,
                f"a replay does not take the option {given!r}; it takes {', '.join(_TAKEN)}",
            )
        choices, value = _TAKEN[key], _text(setting)
        if value is None or (choices and value.lower() not in choices):
            wanted = " or ".join(choices) or "a text, with commas between its parts"
            raise ConfigError(ErrorCode.CONFIG_INVALID_VALUE, f"the option {key} must be {wanted}")
        text = value.lower() if choices else value
        if both.get(key) not in (None, "exact", text):
            raise ConfigError(ErrorCode.CONFIG_CONFLICT, f"{key} is given twice; keep one")
        both[key] = text
    return both

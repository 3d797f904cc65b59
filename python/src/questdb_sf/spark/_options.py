"""The sink's options, typed and checked before Spark sees them, with the JVM's messages."""

from __future__ import annotations

import json
import os
import re
import zoneinfo
from collections.abc import Iterable, Mapping
from dataclasses import dataclass
from functools import cache
from pathlib import Path
from typing import Any

from questdb_sf.errors import ConfigError, ErrorCode
from questdb_sf.spark._fields import OptionFields

_CATEGORIES = ("schema", "parse", "security", "write", "internal", "unknown", "server")
_ACK = (
    "a task commits when the server has acknowledged all its rows; until then they are buffered in memory, and "
    "recovery relies on Spark's checkpoint"
)
_STORE = "a task commits when its rows are in the local slot, and recovery relies on that slot"
_REFERENCES = ("${env:", "${file:")
_INTEGER = re.compile(r"[+-]?[0-9]+\Z")
_SIZE = re.compile(r"([+-]?[0-9]+)([kmgt])b?\Z", re.IGNORECASE)
_OFFSET = re.compile(r"(?:Z|(?:UTC|GMT|UT)?[+-](?:\d|\d\d(?::?\d\d){0,2})|UTC|GMT|UT)\Z")
_MAX_LONG = 2**63 - 1


@dataclass(frozen=True, kw_only=True, repr=False)
class SinkOptions(OptionFields):
    """The options of ``format("questdb-sf")``, validated on creation. See the options page for what each one does.

    ::

        options = SinkOptions(addr="localhost:9000", table="trips", timestamp="ts", symbols=["city"])
        stream.writeStream.format("questdb-sf").options(**options)

    Numbers, switches and lists may also be given as text, as Spark takes them. An invalid option raises
    :class:`~questdb_sf.errors.ConfigError` with the JVM's code and message. Anything that needs a server or a
    query (a schema that does not fit, a mode) is checked when the query starts. Equal and hashable by value;
    ``dataclasses.replace`` makes variants. Its ``repr`` shows no secret; references such as ``${env:NAME}`` are shown,
    and are resolved by the driver at the start, and by executors at each connect.
    """

    def __new__(cls, **options: Any) -> SinkOptions:
        """Suggests the nearest name for an unknown option, which ``__init__`` would only reject."""
        for name in options:
            if name not in table():
                raise unknown(name)
        return super().__new__(cls)

    def __post_init__(self) -> None:
        for name, option in table().items():
            value = getattr(self, name)
            if value is not None:
                object.__setattr__(self, name, _typed(option, value))
        _check_combinations(_connect_string_options(self.connect_string) | self.to_options())

    @classmethod
    def of(cls, options: Mapping[str, Any]) -> SinkOptions:
        """Creates options from a mapping.

        :param options: values by name or alias, in any case
        :raises ~questdb_sf.errors.ConfigError: if an option is unknown, invalid, missing or conflicts with another
        """
        known: dict[str, Any] = {}
        for name, value in options.items():
            option = _by_alias().get(name.lower())
            if option is None:
                raise unknown(name.lower())
            key = option["key"]
            if key in known and known[key] != value:
                raise _conflict(
                    f"option {key} is set twice (also as '{name}') with different values; keep one.",
                )
            known[key] = value
        return cls(**known)

    @classmethod
    def from_env(
        cls, prefix: str = "QUESTDB_SINK_", environ: Mapping[str, str] | None = None
    ) -> SinkOptions:
        """Creates options from environment variables: ``QUESTDB_SINK_ADDR`` is ``addr``, and so on.

        :param prefix: the prefix of the variables' names
        :param environ: the variables, by default ``os.environ``; empty ones count as unset
        :raises ~questdb_sf.errors.ConfigError: as for :meth:`of`, so a misspelt variable with this prefix is an
            error
        """
        source = os.environ if environ is None else environ
        return cls.of(
            {
                name[len(prefix) :].lower(): value
                for name, value in source.items()
                if name.startswith(prefix) and value
            }
        )

    def to_options(self) -> dict[str, str]:
        """The options that are set, as text, for ``writeStream.options(**...)``; secrets included."""
        return {
            name: _text(value) for name in table() if (value := getattr(self, name)) is not None
        }

    def keys(self) -> Iterable[str]:
        """Names of the options that are set; with :meth:`__getitem__` this makes ``**options`` work."""
        return self.to_options().keys()

    def __getitem__(self, name: str) -> str:
        return self.to_options()[name]

    def __repr__(self) -> str:
        shown = ", ".join(
            f"{name}={'***' if _is_literal_secret(name, text) else text!r}"
            for name, text in self.to_options().items()
        )
        return f"SinkOptions({shown})"


@cache
def tables() -> dict[str, Any]:
    """The JVM's tables of options and metrics."""
    text = (Path(__file__).parent / "_tables.json").read_text(encoding="utf-8")
    return dict(json.loads(text))


@cache
def table() -> dict[str, dict[str, Any]]:
    """The options by name."""
    return {option["key"]: option for option in tables()["options"]}


@cache
def _by_alias() -> dict[str, dict[str, Any]]:
    return {
        name: option
        for option in table().values()
        for name in (option["key"], *filter(None, option["aliases"].split(",")))
    }


def _typed(option: dict[str, Any], value: Any) -> Any:
    """Converts a value to the option's type, or raises the JVM's error."""
    kind, name = option["kind"], option["key"]
    text = _text(value)
    if text == "":
        raise _invalid(name, text, f"is empty; use {option['takes']} or remove the key")
    if kind == "BOOL":
        switch = {"on": True, "true": True, "off": False, "false": False}.get(text.lower())
        if switch is None:
            raise _invalid(name, text, "is not valid; use on or off")
        return switch
    if kind == "ENUM":
        for word in option["words"]:
            if word.lower() == text.lower():
                return word
        raise _invalid(name, text, f"is not valid; use {option['takes']}")
    if kind == "LIST":
        entries = tuple(entry.strip() for entry in text.split(","))
        if "" in entries:
            at = entries.index("") + 1
            shown = "…" if "@" in text or "=" in text else text  # may hold credentials
            raise _invalid(name, shown, f"has an empty entry at position {at}; remove it")
        return entries
    if kind == "SECRET":
        _check_secret(name, text)
        return text
    if kind in ("INT", "MILLIS", "SIZE"):
        number = _number(option, text)
        return value if kind == "SIZE" and isinstance(value, str) else number
    return text


def _number(option: dict[str, Any], text: str) -> int:
    size = _SIZE.match(text) if option["kind"] == "SIZE" else None
    if size:
        number = int(size[1]) << 10 * ("kmgt".index(size[2].lower()) + 1)
        valid = 0 <= number <= _MAX_LONG
    else:
        valid = bool(_INTEGER.match(text)) and -_MAX_LONG - 1 <= int(text) <= _MAX_LONG
        number = int(text) if valid else 0
    if not valid:
        expected = {
            "INT": "a whole number",
            "MILLIS": "a whole number of milliseconds",
            "SIZE": "bytes or a whole number with k, m, g or t (1024-based), for example 64m",
        }[option["kind"]]
        raise _invalid(option["key"], text, f"is not valid; use {expected}")
    if not option["min"] <= number <= option["max"]:
        raise _invalid(option["key"], text, f"is out of range; use {option['takes']}")
    return number


def _text(value: Any) -> str:
    if isinstance(value, bool):
        return "on" if value else "off"
    if isinstance(value, str | os.PathLike):
        return os.fspath(value)
    if isinstance(value, Iterable):
        return ",".join(str(entry) for entry in value)
    return str(value)


def _check_secret(name: str, text: str) -> None:
    if not text.startswith("${"):
        return
    known = text.startswith(_REFERENCES) and text.endswith("}")
    if not known or not text[text.index(":") + 1 : -1].strip():
        raise _invalid(
            name, "", "is not a valid secret reference; use ${env:NAME} or ${file:/path}"
        )


def _is_literal_secret(name: str, text: str) -> bool:
    return table()[name]["kind"] == "SECRET" and not text.startswith(_REFERENCES)


def _connect_string_options(text: str | None) -> dict[str, str]:
    """The options in a connect string; the JVM reports any errors in it."""
    if text is None or "::" not in text:
        return {}
    pairs = re.findall(r"([a-z0-9_]+)=((?:[^;]|;;)*)(?:;|\Z)", text.split("::", 1)[1])
    known = _by_alias()
    return {known[name]["key"]: value.replace(";;", ";") for name, value in pairs if name in known}


def _check_combinations(given: dict[str, str]) -> None:
    """Checks the rules that involve several options, in the JVM's order."""
    if given.get("connect_string", "").startswith(_REFERENCES):
        return  # only the JVM resolves the reference
    if "addr" not in given:
        raise _missing("addr is not set; set it to the server, for example addr=host:9000.")
    _check_table(given)
    _check_slots(given)
    _check_dead_letters(given)
    _check_zone(given.get("ntz_zone", "UTC"))
    _check_scope(given)


def _check_scope(given: dict[str, str]) -> None:
    problems = {}
    if (commit_on := given.get("commit_on", "ack")) != "store":
        problems["STORE"] = f"with commit_on={commit_on}; remove it or set commit_on=store"
    if "sf_dir" not in given:
        problems["SF_DIR"] = "without sf_dir; remove it"
    if not _on(given, "create_table") and given.get("on_missing_table") != "create":
        problems["CREATE_TABLE"] = "without create_table=on; remove it"
    for name, option in table().items():
        if name in given and option["where"] in problems:
            raise _conflict(f"{name} has no effect {problems[option['where']]}.")


def _check_table(given: dict[str, str]) -> None:
    if "table" not in given and "table_column" not in given:
        raise _missing("table is not set; set either table or table_column.")
    if "table" in given and "table_column" in given:
        raise _conflict("table and table_column are both set; keep one.")
    if "timestamp" in given and _on(given, "server_timestamp"):
        raise _conflict("timestamp and server_timestamp=on are both set; keep one.")


def _check_slots(given: dict[str, str]) -> None:
    if "sf_dir" in given and "commit_on" not in given:
        raise _missing(
            f"sf_dir is set without commit_on; choose a mode. commit_on=ack: {_ACK} (sf_dir is then used only to "
            f"drain the slots of earlier runs). commit_on=store: {_STORE}."
        )
    if "sf_dir" not in given and given.get("commit_on") == "store":
        raise _missing(
            "commit_on=store needs sf_dir, a directory on a local disk that outlives the executor."
        )


def _check_dead_letters(given: dict[str, str]) -> None:
    if "dead_letter_dir" in given:
        return
    if given.get("on_row_error") == "dead_letter":
        raise _missing("on_row_error=dead_letter needs dead_letter_dir.")
    for policy in (f"on_{category}_error" for category in _CATEGORIES):
        if given.get(policy) == "drop":
            raise _missing(f"{policy}=drop needs dead_letter_dir, where dropped frames are saved.")


def _check_zone(zone: str) -> None:
    names = zoneinfo.available_timezones()
    # Without a time zone database here, only the JVM can tell.
    if names and zone not in names and not _OFFSET.match(zone):
        raise _invalid(
            "ntz_zone", zone, "is not a time zone; use a name such as Europe/Paris or UTC"
        )


def _on(given: dict[str, str], name: str) -> bool:
    return given.get(name, "off").lower() in ("on", "true")


def _invalid(name: str, text: str, what: str) -> ConfigError:
    shown = f"{name}={text}" if text else name
    return ConfigError(ErrorCode.CONFIG_INVALID_VALUE, f"{shown} {what}.")


def _missing(message: str) -> ConfigError:
    return ConfigError(ErrorCode.CONFIG_MISSING, message)


def _conflict(message: str) -> ConfigError:
    return ConfigError(ErrorCode.CONFIG_CONFLICT, message)


def unknown(name: str) -> ConfigError:
    """The error for an option that does not exist, with the nearest name."""
    near = _nearest(name, _by_alias())
    advice = f"; did you mean {near}" if near else "; see the Options page of the documentation"
    return ConfigError(ErrorCode.CONFIG_UNKNOWN_KEY, f"'{name}' is not a known key{advice}.")


def _nearest(typed: str, names: Iterable[str]) -> str | None:
    """The nearest name, if it differs in at most a third of its letters."""
    distance, name = min((_distance(typed, name), name) for name in names)
    return name if distance <= max(2, len(typed) // 3) else None


def _distance(a: str, b: str) -> int:
    """Insertions, deletions, replacements and swaps of neighbours that turn one into the other."""
    rows = [list(range(len(b) + 1))]
    for i in range(1, len(a) + 1):
        row = [i]
        for j in range(1, len(b) + 1):
            same = a[i - 1] == b[j - 1]
            least = min(rows[i - 1][j] + 1, row[j - 1] + 1, rows[i - 1][j - 1] + (not same))
            if i > 1 and j > 1 and a[i - 1] == b[j - 2] and a[i - 2] == b[j - 1]:
                least = min(least, rows[i - 2][j - 2] + 1)
            row.append(least)
        rows.append(row)
    return rows[-1][-1]

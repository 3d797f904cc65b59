"""The sink's options, typed and checked before Spark sees them.

This module converts values, and applies the rules that ``make reference`` generates from the JVM's table of options.
To change a rule, change it there.
"""

from __future__ import annotations

import difflib
import inspect
import json
import os
import re
import textwrap
import zoneinfo
from collections.abc import Collection, Iterable, Mapping
from dataclasses import dataclass
from functools import cache
from importlib import resources
from typing import Any

from questdb_sf._text.shown import excerpt
from questdb_sf.errors import ConfigError, ErrorCode
from questdb_sf.spark._fields import OptionFields

_PAIR = re.compile(r"([^=;]*)=?((?:[^;]|;;)*);?")
_INTEGER = re.compile(r"[+-]?[0-9]{1,64}\Z")
_SIZE = re.compile(r"([+-]?[0-9]{1,64})([kmgt])b?\Z", re.IGNORECASE)
_OFFSET = re.compile(r"(?:Z|(?:UTC|GMT|UT)?[+-](?:\d|\d\d(?::?\d\d){0,2})|UTC|GMT|UT)\Z")


@dataclass(frozen=True, kw_only=True, repr=False)
class SinkOptions(OptionFields):
    """The options of ``format("questdb-sf")``, validated on creation.

    ::

        options = SinkOptions(addr="localhost:9000", table="trips", timestamp="ts", symbols=["city"])
        stream.writeStream.format("questdb-sf").options(**options)

    Numbers, switches and lists may also be given as text, as Spark takes them. An invalid option raises
    :class:`~questdb_sf.errors.ConfigError` with the JVM's code; so do options that lack another or exclude each
    other. The JVM checks the rest when the query starts. Equal and hashable by value;
    ``dataclasses.replace`` makes variants. Its ``repr`` shows no secret; references such as ``${env:NAME}`` are shown,
    and are resolved by the driver at the start, and by executors at each connect. Without an address, the connect
    string in ``QDB_CLIENT_CONF`` is used; set it before the Spark session starts.
    """

    def __new__(cls, **options: Any) -> SinkOptions:
        """Suggests the nearest name for an unknown option, which ``__init__`` would only reject."""
        _refuse_unknown([name for name in options if name not in table()])
        return super().__new__(cls)

    def __post_init__(self) -> None:
        for name, option in table().items():
            value = getattr(self, name)
            if value is not None:
                object.__setattr__(self, name, _typed(option, value))
        own = self.to_options()
        pasted = _connect_string_options(self.connect_string)
        variable = tables()["syntax"]["variable"]
        if "addr" not in own | pasted and (text := os.environ.get(variable, "").strip()):
            # The driver reads the variable itself, so that Spark never holds its secrets as options.
            pasted = {"addr": variable} | _connect_string_options(text) | pasted
        _check_combinations(pasted | own, pasted.keys())

    @classmethod
    def of(cls, options: Mapping[str, Any]) -> SinkOptions:
        """Creates options from a mapping.

        Example::

            options = SinkOptions.of({"addr": "localhost:9000", "table": "trips"})

        :param options: values by name or alias, in any case; ``host`` and ``port`` may stand for ``addr``
        :raises ~questdb_sf.errors.ConfigError: if an option is unknown, invalid, missing or conflicts with another
        """
        known: dict[str, Any] = {}
        strange = []
        for name, value in _with_addr(options).items():
            option = _by_alias().get(name.lower())
            if option is None:
                strange.append(name.lower())
                continue
            key = option["key"]
            if key in known and known[key] != value and not strange:
                raise _conflict(
                    f"option {key} is set twice (also as '{name}') with different values; keep one.",
                )
            known[key] = value
        _refuse_unknown(strange)
        return cls(**known)

    @classmethod
    def from_env(
        cls, prefix: str = "QUESTDB_SINK_", environ: Mapping[str, str] | None = None
    ) -> SinkOptions:
        """Creates options from environment variables: ``QUESTDB_SINK_ADDR`` is ``addr``, and so on.

        Example::

            # With QUESTDB_SINK_ADDR and QUESTDB_SINK_TABLE set:
            options = SinkOptions.from_env()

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
        """The options that are set, as text, for ``writeStream.options(**...)``; secrets included.

        Example::

            SinkOptions(addr="localhost:9000", table="trips").to_options()
        """
        return {
            name: _text(value) for name in table() if (value := getattr(self, name)) is not None
        }

    def keys(self) -> Iterable[str]:
        """Names of the options that are set; with :meth:`__getitem__` this makes ``**options`` work.

        Example::

            list(SinkOptions(addr="localhost:9000", table="trips").keys())
        """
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
    text = (resources.files("questdb_sf.spark") / "_tables.json").read_text(encoding="utf-8")
    return dict(json.loads(text))


@cache
def table() -> dict[str, dict[str, Any]]:
    """The options by name."""
    return {option["key"]: option for option in tables()["options"]}


def document(cls: type, rows: Iterable[Mapping[str, Any]]) -> None:
    """Adds a table of options or metrics to a class's docstring, because ``help()`` shows no docstring of a field."""
    entries = []
    for row in rows:
        text = row["doc"] + (f" Unit: {row['unit']}." if "unit" in row else "")
        text += f" Default: {row['default']}." if row.get("default") else ""
        text += f" Needs {row['needs']}." if row.get("needs") else ""
        entries.append(textwrap.fill(f":param {row['key']}: {text}", 100, subsequent_indent="    "))
    cls.__doc__ = "\n".join([inspect.cleandoc(cls.__doc__ or ""), "", *entries])


document(SinkOptions, tables()["options"])


@cache
def _by_alias() -> dict[str, dict[str, Any]]:
    return {
        name: option
        for option in table().values()
        for name in (option["key"], *filter(None, option["aliases"].split(",")))
    }


def _with_addr(options: Mapping[str, Any]) -> Mapping[str, Any]:
    """Replaces ``host`` and ``port`` with ``addr``, as the JVM does."""
    given = {name.lower(): value for name, value in options.items() if value is not None}
    host, port = given.get("host"), given.get("port")
    if host is None and port is None:
        return options
    if "addr" in given:
        raise _conflict("addr and host or port are both set; keep only addr=HOST:PORT.")
    if host is None:
        raise _missing("port is set without host; set addr=HOST:PORT instead.")
    entries = []
    for name in _text(host).split(","):
        entry = name.strip().removesuffix("/")
        entry = f"[{entry}]" if re.fullmatch("(?i)[0-9a-f]*:[0-9a-f]*:[^/]*", entry) else entry
        if port is not None and re.search(r":[0-9]+\Z", entry):
            raise _conflict("host has a port, and port is set too; keep one.")
        entries.append(entry if port is None else f"{entry}:{str(port).strip()}")
    others = {
        name: v for name, v in options.items() if name.lower() not in ("addr", "host", "port")
    }
    return {**others, "addr": entries}


def _typed(option: dict[str, Any], value: Any) -> Any:
    """Converts a value to the option's type, or raises an error with the JVM's code."""
    kind, name = option["kind"], option["key"]
    text = _text(value)
    if len(text) > option.get("max_length", len(text)):
        raise _invalid(name, "", f"is longer than the limit of {option['max_length']} characters")
    for rule in option["rejects"]:
        if re.search(rule["pattern"], text):
            raise ConfigError(ErrorCode.CONFIG_INVALID_VALUE, rule["message"])
    if kind == "BOOL":
        switch = {"on": True, "true": True, "off": False, "false": False}.get(text.lower())
        if switch is not None:
            return switch
    if kind in ("BOOL", "ENUM"):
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
    if kind in ("INT", "MILLIS", "SIZE"):
        number = _number(option, text)
        return value if kind == "SIZE" and isinstance(value, str) else number
    return text


def _number(option: dict[str, Any], text: str) -> int:
    size = _SIZE.match(text) if option["kind"] == "SIZE" else None
    number = int(text) if _INTEGER.match(text) else None
    if size:
        number = int(size[1]) << 10 * ("kmgt".index(size[2].lower()) + 1)
    if number is None or not option["min"] <= number <= option["max"]:
        raise _invalid(option["key"], text, f"is not valid; use {option['takes']}")
    return number


def as_texts(options: SinkOptions | Mapping[str, Any]) -> dict[str, str]:
    """The options that are set, as text. A mapping is left for the JVM to check."""
    if isinstance(options, SinkOptions):
        return options.to_options()
    return {name: _text(value) for name, value in options.items() if value is not None}


def _text(value: Any) -> str:
    if isinstance(value, bool):
        return "on" if value else "off"
    if isinstance(value, str | bytes | os.PathLike):
        return os.fsdecode(value)
    if isinstance(value, Mapping):
        return ",".join(f"`{k}` {v}" if " " in k else f"{k} {v}" for k, v in value.items())
    if isinstance(value, Iterable):
        return ",".join(str(entry) for entry in value)
    return str(value)


def _is_reference(text: str) -> bool:
    return text.startswith(tuple(tables()["syntax"]["references"]))


def _is_literal_secret(name: str, text: str) -> bool:
    return table()[name]["kind"] == "SECRET" and not _is_reference(text)


def _connect_string_options(text: str | None) -> dict[str, str]:
    """The options in a connect string; the JVM reports any errors in it."""
    if text is None or "::" not in text:
        return {}
    found = _PAIR.findall(text.split("::", 1)[1].rstrip())
    pairs = [(name.lstrip(), value) for name, value in found]
    known = _by_alias()
    return {known[name]["key"]: value.replace(";;", ";") for name, value in pairs if name in known}


def without_pass(name: str, text: str) -> tuple[str, str]:
    """Spells ``pass`` as ``password`` in an option or a connect string. Spark hides only settings with that word."""
    if name.lower() == "connect_string" and "::" in text:
        scheme, pairs = text.split("::", 1)
        spelled = _PAIR.sub(lambda pair: re.sub(r"^(\s*)pass=", r"\1password=", pair[0]), pairs)
        return name, f"{scheme}::{spelled}"
    return "password" if name.lower() == "pass" else name, text


def has_literal_secret(name: str, text: str) -> bool:
    """Whether an option is a secret that is not a reference, or a connect string with one."""
    option = _by_alias().get(name.lower())
    if option is None or not _is_literal_secret(option["key"], text):
        return False
    if option["key"] == "connect_string" and "::" in text:
        return any(has_literal_secret(*pair) for pair in _connect_string_options(text).items())
    return True


def _check_combinations(given: dict[str, str], pasted: Collection[str]) -> None:
    """``pasted`` has the keys from a connect string. Only the JVM can tell whether some of those may be idle."""
    if _is_reference(given.get("connect_string", "")):
        return  # only the JVM resolves the reference
    words = {name: "on" if text.lower() == "true" else text.lower() for name, text in given.items()}
    is_set = {*given, *(f"{name}={word}" for name, word in words.items())}
    for implied in tables()["implications"]:
        if (
            words.get(implied["when_on"], "off") not in ("off", "false")
            and implied["key"] not in given
        ):
            is_set |= {implied["key"], f"{implied['key']}={implied['value']}"}
    for rule in tables()["combinations"]:
        match rule["kind"], rule["first"] in is_set, rule["second"] in is_set:
            case ("OR", False, False) | ("NEEDS", True, False):
                raise _missing(rule["message"])
            case ("EXCLUDES", True, True):
                raise _conflict(rule["message"])
    for name, text in given.items():
        if (problem := table()[name].get("not_a_zone")) and not _may_be_zone(text):
            raise _invalid(name, text, problem)
    for name in given:
        needs = table()[name]["needs"]
        may_be_idle = name in pasted and "may_be_idle" in table()[name]
        if needs and not may_be_idle and is_set.isdisjoint(needs.split(" or ")):
            raise _conflict(f"{name} has no effect without {needs}; remove it.")


def _may_be_zone(zone: str) -> bool:
    names = zoneinfo.available_timezones()
    # Without a time zone database here, only the JVM can tell.
    return not names or zone in names or _OFFSET.match(zone) is not None


def _invalid(name: str, text: str, what: str) -> ConfigError:
    shown = f"{name}={excerpt(text)}" if text else name
    return ConfigError(ErrorCode.CONFIG_INVALID_VALUE, f"{shown} {what}.")


def _missing(message: str) -> ConfigError:
    return ConfigError(ErrorCode.CONFIG_MISSING, message)


def _conflict(message: str) -> ConfigError:
    return ConfigError(ErrorCode.CONFIG_CONFLICT, message)


def _refuse_unknown(names: list[str]) -> None:
    if names:
        problems = " Also, ".join(unknown(name).message for name in names)
        raise ConfigError(ErrorCode.CONFIG_UNKNOWN_KEY, problems)


def unknown(name: str) -> ConfigError:
    """The error for an option that does not exist, with its equivalent or else the nearest name."""
    limit = tables()["syntax"]["max_key_length"]
    if len(name) > limit:
        return ConfigError(
            ErrorCode.CONFIG_UNKNOWN_KEY,
            f"'{name[:60]}…' is not a known key; a key has at most {limit} characters.",
        )
    for foreign in tables()["foreign"]:
        if re.fullmatch(foreign["pattern"], re.sub("[-_.]", "", name.lower())):
            return ConfigError(ErrorCode.CONFIG_UNKNOWN_KEY, f"'{name}' {foreign['refusal']}")
    for unsupported in tables()["unsupported"]:
        if name.lower() == unsupported["key"]:
            return ConfigError(ErrorCode.CONFIG_UNKNOWN_KEY, unsupported["message"])
    near = difflib.get_close_matches(name, _by_alias(), 1, 0.7)
    advice = "`questdb-sf manual options` lists them."
    if near:  # the constructor takes no alias
        advice = f"did you mean {_by_alias()[near[0]]['key']}?"
    return ConfigError(ErrorCode.CONFIG_UNKNOWN_KEY, f"'{name}' is not a known key; {advice}")

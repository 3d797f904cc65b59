"""Reads a sender's settings from its connect string and its keywords. The engine checks both by the same rules."""

from __future__ import annotations

import os
import re
import time
from collections.abc import Callable, Mapping, Sequence
from functools import partial
from numbers import Integral
from typing import Any

from questdb_sf._other_clients import WORKING_CALL
from questdb_sf.errors import ConfigError, ErrorCode
from questdb_sf.sender._jvm import Jvm

_CONTROL = re.compile(r"[\x00-\x1f\x7f-\x9f]")
_OTHER_SCHEME = re.compile(r"\s*(http|tcp)s?:")
_EQUIVALENTS = {
    "protocol": "remove it, and set tls=True for TLS",
    "error_handler": "use on_error",
    "conf": "pass the connect string as the first argument",
}


def config_of(jvm: Jvm, connect_string: str | None, keywords: Mapping[str, object]) -> Any:
    """The engine's settings. One error names all wrong keywords, and has the code of the first."""
    values = jvm.map()
    set_by: dict[str, str] = {}
    steps: list[Callable[[], object]] = []
    if connect_string is not None:
        steps.append(lambda: values.putAll(jvm.connect_string.parse(connect_string)))
    for name, value in keywords.items():
        if value is not None:
            steps.append(partial(_add_keyword, jvm, values, set_by, name, value))
    refusals: list[ConfigError] = []
    for step in steps:
        try:
            jvm.translated(step)
        except ConfigError as refusal:
            refusals.append(refusal)
    if refusals:
        text = " Also, ".join(refusal.message for refusal in refusals)
        if _OTHER_SCHEME.match(connect_string or "") or "host" in keywords:
            text += f" {WORKING_CALL}"
        raise ConfigError(refusals[0].code, text) from refusals[0].__cause__
    return jvm.sender_config.of(values)


def naive_is_utc(config: Any) -> bool:
    """Whether a timestamp without a zone means UTC, by ``ntz_zone`` or by the zone of this process."""
    zone = config.ntzZone().orElse(None)
    if zone is None:
        return time.timezone == time.altzone == 0
    if str(zone).upper() != "UTC":
        raise ConfigError(
            ErrorCode.CONFIG_INVALID_VALUE,
            f"ntz_zone is {str(zone)!r}, but Sender takes only UTC. Give the timestamps their zone instead: "
            "call .replace(tzinfo=...) on a datetime, or .dt.tz_localize(...) on a pandas column.",
        )
    return True


def _add_keyword(jvm: Jvm, values: Any, set_by: dict[str, str], name: str, value: object) -> None:
    """As in the sink, a keyword must not contradict the connect string."""
    try:
        # Each has a connect string of its own, so that an error never quotes its neighbour.
        parsed = jvm.translated(
            lambda: jvm.connect_string.parse(_connect_string(name, _text(name, value)))
        )
    except ConfigError as refusal:
        advice = _EQUIVALENTS.get(name) or jvm.connect_string.replacement(name).orElse(None)
        if advice is None or not name.isidentifier():
            raise
        raise ConfigError(
            refusal.code, f"'{name}' is not supported by this client; {advice}."
        ) from None
    for entry in parsed.entrySet():
        key = str(entry.getKey().key())
        if key == "tls" and name != "tls":
            continue  # it only comes from the scheme
        before = values.put(entry.getKey(), entry.getValue())
        if before is not None and before != entry.getValue():
            raise ConfigError(
                ErrorCode.CONFIG_CONFLICT,
                f"the keyword {name} contradicts {set_by.get(key, 'the connect string')}; keep one.",
            )
        set_by[key] = f"the keyword {name}"


def _connect_string(name: str, text: str) -> str:
    if not name.isidentifier():  # it is not shown, since it may be a whole connect string
        raise ConfigError(
            ErrorCode.CONFIG_UNKNOWN_KEY,
            "a keyword is not the name of a key; `questdb-sf manual options` lists them.",
        )
    if name in ("on_row_error", "dead_letter_dir"):  # the nearest key would do something else
        raise ConfigError(
            ErrorCode.CONFIG_UNKNOWN_KEY,
            f"{name} is an option of the Spark sink. Sender keeps dead letters if it has sf_dir and on_error;"
            " see `questdb-sf manual python`.",
        )
    if found := _CONTROL.search(text):
        raise ConfigError(
            ErrorCode.CONFIG_INVALID_VALUE,
            f"the value of {name} has a control character (U+{ord(found[0]):04X}); remove it.",
        )
    scheme = "wss" if name == "tls" and text.lower() in ("on", "true") else "ws"
    return f"{scheme}::{name}={text.replace(';', ';;')};"


def _text(name: str, value: object) -> str:
    """Refuses other types: what ``str`` makes of an object that guards a secret is not that secret."""
    if isinstance(value, bool):
        return "on" if value else "off"
    if isinstance(value, str | bytes | os.PathLike):
        return os.fsdecode(value)
    if isinstance(value, Integral):
        return str(int(value))
    if name in ("addr", "allow") and isinstance(value, Sequence):
        return ",".join(_text(name, entry) for entry in value)
    raise ConfigError(
        ErrorCode.CONFIG_INVALID_VALUE,
        f"{name} is of type {type(value).__name__}; pass a str, an int, a bool or a path.",
    )

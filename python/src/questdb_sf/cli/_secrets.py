"""Keeps the secrets among a command's arguments out of its errors, which often end up in a log."""

from __future__ import annotations

import argparse
import os
import re
from collections.abc import Iterator, Sequence

_MASK = "***"
_KEY = r"[\w.-]*(?:pass(?:word|wd|phrase)?|pwd|token|secret|(?:api|access)[_-]?key)"
_SETTING = re.compile(rf"(?i)(?:^|[;:?&=\s])({_KEY}|--?p)\s*=((?:;;|[^;])*)")
_OPTION = re.compile(rf"(?i)-[pW]|--{_KEY}")
_IN_URL = re.compile(r"^(?:[^/]*//)?[^/:@\s=]+:([^/].*)@")
_NAME = re.compile(r"--[A-Za-z][\w-]{0,30}(?:=|$)|-[A-Za-z]|[A-Za-z_][\w.]{0,40}=(?=[^=])")
_TAKE_SETTINGS = frozenset({"server", "addr", "to", "connect_string", "option", "extra"})
_SHORTEST = 3
"""A shorter text is also part of many messages, which masking would garble."""


def outline(unknown: Sequence[str]) -> str:
    """Shows only the names among unknown arguments, because any value may be a secret."""
    parts = []
    for before, argument in zip(["", *unknown], unknown, strict=False):
        found = None if _OPTION.fullmatch(before) else _NAME.match(argument)
        name = found[0] if found else ""
        parts.append(name if name == argument else name + _MASK)
    return " ".join(parts)


def misplaced(options: argparse.Namespace) -> str | None:
    """The key of a secret that was taken for a table, a path or a statement, which output may repeat."""
    for name, given in vars(options).items():
        for value in given if isinstance(given, list) else [given]:
            if name in _TAKE_SETTINGS or not isinstance(value, str) or os.path.lexists(value):
                continue
            first_word = "".join(value.split()[:1])  # SQL may compare a column named token
            if found := _SETTING.search(first_word):
                return found[1]
    return None


def masked(message: str, arguments: Sequence[str]) -> str:
    """Removes from a message each value that the arguments mark as a secret."""
    secrets = {one for secret in _secrets(arguments) for one in (secret, repr(secret)[1:-1])}
    for secret in sorted(secrets, key=len, reverse=True):
        if len(secret) >= _SHORTEST and not secret.startswith("${"):  # that only names a secret
            message = re.sub(rf"(?<![^\W_]){re.escape(secret)}(?![^\W_])", _MASK, message)
    return message


def _secrets(arguments: Sequence[str]) -> Iterator[str]:
    for before, argument in zip(["", *arguments], arguments, strict=False):
        if _OPTION.fullmatch(before):
            yield argument
        yield from (found[2] for found in _SETTING.finditer(argument))
        yield from _IN_URL.findall(argument)

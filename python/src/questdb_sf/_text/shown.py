"""Makes text from users and servers safe for a message or a terminal, by the rules of the JVM's ``Escaping``."""

from __future__ import annotations

import re
import unicodedata
from typing import Final

_HIDDEN: Final = frozenset({"Cc", "Cf", "Zl", "Zp", "Cs"})
_NAMED: Final = {"\n": "\\n", "\r": "\\r", "\t": "\\t"}
_CUT: Final = "..."
_MAX_VALUE: Final = 60
_MAX_EXCERPT: Final = 200
_MAX_MESSAGE: Final = 8000
_QUOTED: Final = re.compile(r"(?<!\w)'([^']*)'(?!\w)")
_PLACE: Final = re.compile(r"(?:\w+:)?/")
"""A path or a URI, which is of use only if it is whole."""


def text(given: str) -> str:
    """Escapes control characters, line and paragraph separators, and invisible format characters.

    Backslashes are kept, so text that was shown once passes unchanged.
    """
    return given if given.isprintable() else "".join(map(_escaped, given))


def value(given: object, limit: int = _MAX_VALUE) -> str:
    """Escapes a value and cuts it to ``limit`` characters, the last three of which then are dots."""
    shown = text(str(given)[: limit + 1])
    return shown if len(shown) <= limit else shown[: limit - len(_CUT)] + _CUT


def excerpt(given: str) -> str:
    """Escapes a user's text, such as an option, and cuts it to 200 characters."""
    return _without_middle(text(given), _MAX_EXCERPT)


def message(given: str) -> str:
    """Escapes a whole message, and cuts each text in quotes to an :func:`excerpt`.

    A message that is still very long loses its middle, since the remedy comes last.
    """
    return _without_middle(_QUOTED.sub(_quoted, text(given)), _MAX_MESSAGE)


def _quoted(found: re.Match[str]) -> str:
    return found[0] if _PLACE.match(found[1]) else f"'{excerpt(found[1])}'"


def _without_middle(shown: str, limit: int) -> str:
    half = (limit - len(_CUT)) // 2
    return shown if len(shown) <= limit else shown[:half] + _CUT + shown[-half:]


def _escaped(character: str) -> str:
    if unicodedata.category(character) not in _HIDDEN:
        return character
    point = ord(character)
    return _NAMED.get(character, f"\\u{point:04x}" if point <= 0xFFFF else f"\\U{point:08x}")

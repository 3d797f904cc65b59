"""Makes text from users and servers safe for a message or a terminal, by the rules of the JVM's ``Escaping``."""

from __future__ import annotations

import unicodedata
from typing import Final

_HIDDEN: Final = frozenset({"Cc", "Cf", "Zl", "Zp", "Cs"})
_NAMED: Final = {"\n": "\\n", "\r": "\\r", "\t": "\\t"}
_CUT: Final = "..."
_MAX_VALUE: Final = 60
_MAX_MESSAGE: Final = 8000


def text(given: str) -> str:
    """Escapes control characters, line and paragraph separators, and invisible format characters.

    Backslashes are kept, so text that was shown once passes unchanged.
    """
    return given if given.isprintable() else "".join(map(_escaped, given))


def value(given: object, limit: int = _MAX_VALUE) -> str:
    """Escapes a value and cuts it to ``limit`` characters, the last three of which then are dots."""
    shown = text(str(given)[: limit + 1])
    return shown if len(shown) <= limit else shown[: limit - len(_CUT)] + _CUT


def message(given: str) -> str:
    """Escapes a whole message. A very long one loses its middle, since the remedy comes last."""
    shown = text(given)
    half = (_MAX_MESSAGE - len(_CUT)) // 2
    return shown if len(shown) <= _MAX_MESSAGE else shown[:half] + _CUT + shown[-half:]


def _escaped(character: str) -> str:
    if unicodedata.category(character) not in _HIDDEN:
        return character
    point = ord(character)
    return _NAMED.get(character, f"\\u{point:04x}" if point <= 0xFFFF else f"\\U{point:08x}")

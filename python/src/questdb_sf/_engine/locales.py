"""Gives a JVM a UTF-8 locale. In the C locale it loses all non-ASCII text of arguments, variables and paths."""

from __future__ import annotations

import locale
import os
from collections.abc import Iterator
from contextlib import contextmanager


def variables() -> dict[str, str]:
    """The variables to set for a JVM; none if the user's locale is installed and not limited to ASCII."""
    if not hasattr(locale, "nl_langinfo"):
        return {}  # Windows, where variables do not set the locale
    before = locale.setlocale(locale.LC_ALL)
    try:
        locale.setlocale(locale.LC_ALL, "")
        usable = locale.nl_langinfo(locale.CODESET) not in ("ANSI_X3.4-1968", "US-ASCII")
    except locale.Error:
        usable = False
    finally:
        locale.setlocale(locale.LC_ALL, before)
    return {} if usable else {"LC_ALL": "C.UTF-8"}


def encoded(text: str) -> bytes | str:
    """An argument or variable in the encoding of a JVM that has :func:`variables`."""
    if not os.supports_bytes_environ:
        return text
    return text.encode("utf-8", "surrogateescape") if variables() else os.fsencode(text)


@contextmanager
def for_jvm() -> Iterator[None]:
    """Sets :func:`variables` while a JVM starts in this process."""
    changes = variables()
    before = {name: os.environ[name] for name in changes if name in os.environ}
    os.environ.update(changes)
    try:
        yield
    finally:
        for name in changes:
            del os.environ[name]
        os.environ.update(before)

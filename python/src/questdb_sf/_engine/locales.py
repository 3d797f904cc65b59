"""Gives a JVM a UTF-8 locale. In the C locale it loses all non-ASCII text of arguments, variables and paths."""

from __future__ import annotations

import os
from collections.abc import Iterator
from contextlib import contextmanager
from typing import Final

VARIABLES: Final = {"LC_ALL": "C.UTF-8"}


def encoded(text: str) -> bytes | str:
    """An argument or variable in the encoding of a JVM that has :data:`VARIABLES`."""
    if not os.supports_bytes_environ:
        return text
    return text.encode("utf-8", "surrogateescape")


@contextmanager
def for_jvm() -> Iterator[None]:
    """Sets :data:`VARIABLES` while a JVM starts in this process."""
    before = {name: os.environ[name] for name in VARIABLES if name in os.environ}
    os.environ.update(VARIABLES)
    try:
        yield
    finally:
        for name in VARIABLES:
            del os.environ[name]
        os.environ.update(before)

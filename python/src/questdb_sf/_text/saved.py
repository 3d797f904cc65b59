"""Reads the text that users save: UTF-8, with or without a byte-order mark, and with any line ending."""

from __future__ import annotations

import io
import re
from collections.abc import Iterator
from typing import BinaryIO

_NOT_TEXT = re.compile("[\0\udc80-\udcff]")
"""An undecodable byte, or a NUL character: UTF-16 without a byte-order mark can be valid UTF-8."""


class NotText(ValueError):
    """The text is not UTF-8. The message is a clause that follows the file's name."""


def decode(content: bytes) -> str:
    """Returns the text with ``\\n`` as its line ending."""
    return "".join(lines(io.BytesIO(content)))


def lines(source: BinaryIO) -> Iterator[str]:
    """Like :func:`decode`, but line by line. Closes the source."""
    with io.TextIOWrapper(source, "utf-8", "surrogateescape") as text:
        for number, line in enumerate(text, 1):
            if _NOT_TEXT.search(line):
                raise NotText(
                    f"is not UTF-8 text in line {number} (it may be UTF-16 or Windows-1252); save it as UTF-8"
                )
            yield line.removeprefix("\ufeff")  # concatenated files have one in each part

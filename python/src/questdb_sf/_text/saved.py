"""Reads the text that users save, by the rules of the JVM's ``UserText``: UTF-8 or UTF-16, with or without a mark."""

from __future__ import annotations

import codecs
import io
from collections.abc import Iterable, Iterator


class NotText(ValueError):
    """The encoding cannot be known. The message is a clause that follows the file's name."""


def decode(content: bytes) -> str:
    """Returns the text with ``\\n`` as its line end. A code page cannot be told from the others, so it is refused."""
    return "\n".join(lines([content]))


def lines(chunks: Iterable[bytes]) -> Iterator[str]:
    """Like :func:`decode`, but line by line. The first chunk tells the encoding."""
    rest = iter(chunks)
    chunk = next(rest, b"")
    encoding = _encoding(chunk)
    characters = codecs.getincrementaldecoder(encoding)()
    line_ends = io.IncrementalNewlineDecoder(None, translate=True)
    number, begun = 1, ""
    while True:
        is_end = not chunk
        try:
            text = line_ends.decode(characters.decode(chunk, is_end), is_end)
        except UnicodeDecodeError as error:
            valid = error.object[: error.start].decode(encoding)
            number += line_ends.decode(valid, True).count("\n")
            guess = " (it may be Windows-1252)" if encoding == "UTF-8" else ""
            raise NotText(f"is not {encoding} in line {number}{guess}; save it as UTF-8") from None
        if "\0" in text:
            raise NotText("has NUL characters, so it is not UTF-8 or UTF-16 text; save it as UTF-8")
        whole = (begun + text).split("\n")
        begun = "" if is_end else whole.pop()
        number += len(whole)
        yield from (line.removeprefix("\ufeff") for line in whole)
        if is_end:
            return
        chunk = next(rest, b"")


def for_display(content: bytes) -> str:
    """Like :func:`decode`, but marks what cannot be decoded. Only for text that is never sent."""
    return _clean(content.decode(_encoding(content), "replace"))


def _encoding(content: bytes) -> str:
    """Detects UTF-16 by its mark, or by the zero bytes of text that is mostly ASCII."""
    if content.startswith(codecs.BOM_UTF16_BE):
        return "UTF-16BE"
    if content.startswith(codecs.BOM_UTF16_LE) or content[1::2].count(0) > len(content) // 4:
        return "UTF-16LE"
    return "UTF-16BE" if content[::2].count(0) > len(content) // 4 else "UTF-8"


def _clean(text: str) -> str:
    """Files that were joined have a mark at the start of each part."""
    unified = text.replace("\r\n", "\n").replace("\r", "\n")
    return unified.removeprefix("\ufeff").replace("\n\ufeff", "\n")

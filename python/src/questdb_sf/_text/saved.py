"""Reads the text that users save, by the rules of the JVM's ``UserText``: UTF-8 or UTF-16, with or without a mark."""

from __future__ import annotations

import codecs


class NotText(ValueError):
    """The encoding cannot be known. The message is a clause that follows the file's name."""


def decode(content: bytes) -> str:
    """Returns the text with ``\\n`` as its line end. A code page cannot be told from the others, so it is refused."""
    encoding = _encoding(content)
    try:
        text = content.decode(encoding)
    except UnicodeDecodeError as error:
        line = _clean(content[: error.start].decode(encoding)).count("\n") + 1
        guess = " (it may be Windows-1252)" if encoding == "UTF-8" else ""
        raise NotText(f"is not {encoding} in line {line}{guess}; save it as UTF-8") from None
    if "\0" in text:
        raise NotText("has NUL characters, so it is not UTF-8 or UTF-16 text; save it as UTF-8")
    return _clean(text)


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
    lines = text.replace("\r\n", "\n").replace("\r", "\n")
    return lines.removeprefix("\ufeff").replace("\n\ufeff", "\n")

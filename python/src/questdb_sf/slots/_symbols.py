"""Rebuilds a slot's symbol dictionary, by the rules of the engine's ``ReplayPlan``. Touches no file."""

from __future__ import annotations

import contextlib
from collections.abc import Iterable, Iterator

from questdb_sf import frames
from questdb_sf.slots._segments import Frame
from questdb_sf.slots._side_files import DICTIONARY, symbol_text, varint


class Dictionary:
    """The stored symbols, then those of each frame. A frame that redefines an id replaces all from that id on."""

    def __init__(self, stored: Iterable[str], acked: int = -1) -> None:
        self.texts = list(stored)
        self.first_unsendable: Frame | None = None
        self._acked = acked
        self._gap: str | None = None
        self._redefinition: str | None = None
        self._deltas = False  # a pending frame needs the symbols of earlier ones

    @property
    def damage(self) -> str | None:
        """Why the frames so far cannot be sent: a server would store wrong symbols, or none."""
        return self._gap or (self._redefinition if self._deltas else None)

    @property
    def redefined(self) -> bool:
        """Whether an id has had two texts."""
        return self._redefinition is not None

    def read(self, frame: Frame) -> None:
        """Takes the next frame."""
        known = len(self.texts)
        start, texts = delta(frame.payload)
        for symbol, text in enumerate(texts, start):
            if symbol < len(self.texts) and self.texts[symbol] != text:
                del self.texts[symbol:]
                self._redefinition = self._redefinition or (
                    f"frame {frame.fsn} gives a symbol another text than {DICTIONARY} or an earlier frame"
                )
            if symbol == len(self.texts):
                self.texts.append(text)
        if frame.fsn is None or frame.fsn <= self._acked:
            return
        self._deltas |= start > 0
        if start > known and self._gap is None:
            self._gap = (
                f"frame {frame.fsn} needs the symbols {known} to {start - 1}, which are neither in {DICTIONARY} nor "
                "in an earlier frame"
            )
        if self.damage and self.first_unsendable is None:
            self.first_unsendable = frame


def delta(message: bytes) -> tuple[int, Iterator[str]]:
    """The first id of a message's dictionary section, and its symbols as far as they can be read."""
    if message.startswith(frames.MAGIC + b"\x01"):
        with contextlib.suppress(IndexError):
            if message[5] & frames.FLAG_DELTA_SYMBOLS:
                start, at = varint(message, frames.HEADER_BYTES)
                return start, _entries(message, at)
    return 0, iter(())


def _entries(message: bytes, at: int) -> Iterator[str]:
    with contextlib.suppress(IndexError):
        count, at = varint(message, at)
        for _ in range(count):
            text, at = symbol_text(message, at)
            yield text

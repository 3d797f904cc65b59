"""Formats tables, colours and findings for terminals and notebooks."""

from __future__ import annotations

import html
import os
import sys
import unicodedata
from collections.abc import Callable, Iterable, Mapping, Sequence
from typing import Any, Final, TextIO

from questdb_sf import _platform
from questdb_sf._text import shown

_CODES: Final = {"good": "32", "warning": "33", "bad": "31", "faint": "2"}
_LEVEL_COLOURS: Final = {"ok": "good", "warning": "warning", "action": "bad", "error": "bad"}
_LEVEL_WIDTH: Final = 9
_MAX_CELL: Final = 200


def coloured(file: TextIO) -> bool:
    """Whether to use colours: the file is a terminal, and ``NO_COLOR`` is not set."""
    if _platform.WINDOWS and not any(map(os.environ.get, ("WT_SESSION", "TERM", "TERM_PROGRAM"))):
        return False  # the classic console prints the codes as text
    return file.isatty() and not os.environ.get("NO_COLOR") and os.environ.get("TERM") != "dumb"


def paint(text: str, kind: str, colours: bool) -> str:
    """The text in a colour: ``good``, ``warning``, ``bad`` or ``faint``."""
    return f"\x1b[{_CODES[kind]}m{text}\x1b[0m" if colours else text


def aligned(rows: Sequence[Sequence[object]], *, numbers: bool = False) -> list[str]:
    """Pads cells into columns. With ``numbers``, all columns but the first are right-aligned."""
    return list(map(aligner(rows, numbers=numbers), rows))


def aligner(
    rows: Iterable[Sequence[object]], *, numbers: bool = False
) -> Callable[[Sequence[object]], str]:
    """Measures rows without keeping them. Returns a function that pads one as :func:`aligned` does."""
    widths: dict[int, int] = {}
    for row in rows:
        for index, cell in enumerate(row):
            widths[index] = max(widths.get(index, 0), width(shown.message(str(cell))))

    def padded(index: int, cell: object) -> str:
        text = shown.message(str(cell))
        blanks = " " * (widths[index] - width(text))
        return blanks + text if numbers and index else text + blanks

    return lambda row: "  ".join(map(padded, range(len(row)), row)).rstrip()


def width(text: str) -> int:
    """The columns that a terminal gives a text: two for a wide character, and none for a combining mark."""
    spacing = (c for c in text if unicodedata.category(c) not in ("Mn", "Me"))
    return sum(2 if unicodedata.east_asian_width(c) in ("W", "F") else 1 for c in spacing)


def html_rows(rows: Iterable[Sequence[str]]) -> str:
    """Returns escaped ``<tr>`` elements."""
    return "".join(
        "<tr>" + "".join(f"<td>{html.escape(cell)}</td>" for cell in row) + "</tr>" for row in rows
    )


def say(line: str, file: TextIO | None = None) -> None:
    """Prints one line for people. Text in it cannot end the line or control the terminal."""
    print(shown.message(line), file=file)


def say_row(row: Mapping[str, object]) -> None:
    """Prints the values of a row on one indented line. JSON output has long values in full."""
    cells = (f"{shown.text(name)}={shown.value(value, _MAX_CELL)}" for name, value in row.items())
    print("    " + ", ".join(cells))


def print_table(head: Sequence[str], rows: Sequence[Sequence[object]]) -> None:
    """Prints a header and rows in aligned columns."""
    print(*aligned([head, *rows]), sep="\n")


def print_findings(found: Iterable[Mapping[str, Any]]) -> None:
    """Prints one line per finding, with the suggested fix below it."""
    colours = coloured(sys.stdout)
    for finding in found:
        level = paint(
            finding["level"].ljust(_LEVEL_WIDTH), _LEVEL_COLOURS[finding["level"]], colours
        )
        print(level + shown.message(f"{finding['about']}: {finding['what']}"))
        if finding["todo"]:
            say(f"{'':{_LEVEL_WIDTH}}-> {finding['todo']}")

"""What the command line prints: tables and findings."""

from __future__ import annotations

import sys
from collections.abc import Iterable, Mapping, Sequence
from typing import Any, Final

from questdb_sf._colours import coloured, paint

_OF_LEVEL: Final = {"ok": "good", "warning": "warning", "action": "bad", "error": "bad"}
_LEVEL_WIDTH: Final = 9


def table(head: Sequence[str], rows: Sequence[Sequence[object]]) -> None:
    """A table for people, columns as wide as what is in them."""
    lines = [list(head), *[[str(cell) for cell in row] for row in rows]]
    widths = [max(len(line[i]) for line in lines) for i in range(len(head))]
    for line in lines:
        print(
            "  ".join(cell.ljust(width) for cell, width in zip(line, widths, strict=True)).rstrip()
        )


def findings(found: Iterable[Mapping[str, Any]]) -> None:
    """A line for each finding: level, what it is about, what is so; and what to do below it."""
    colours = coloured(sys.stdout)
    for one in found:
        level = paint(one["level"].ljust(_LEVEL_WIDTH), _OF_LEVEL[one["level"]], colours)
        print(f"{level}{one['about']}: {one['what']}")
        if one["todo"]:
            print(f"{'':{_LEVEL_WIDTH}}-> {one['todo']}")

"""Draws the ratios."""

from __future__ import annotations

from collections.abc import Mapping
from pathlib import Path
from typing import Any

import matplotlib
from matplotlib.figure import Figure

from integration.bench.bars import BARS
from integration.bench.report import Row

_MET, _MISSED, _INK = "#2a7ab0", "#d9730d", "#333333"
_TITLES = {
    "Times as many rows a second: longer is better": False,
    "Times the time or the bytes: shorter is better": True,
}


def _panel(axes: Any, results: Mapping[str, Row], title: str) -> None:
    for row, (key, found) in enumerate(results.items()):
        axes.barh(row, found.value, 0.6, color=_MET if found.met else _MISSED)
        axes.plot(found.spread, [row, row], color=_INK, linewidth=1.5)
        label = f"{found.value:.2f}  (goal {BARS[key]}{'' if found.met else ', missed'})"
        axes.annotate(
            label, (1.02, row), xycoords=("axes fraction", "data"), va="center", color=_INK
        )
    axes.axvline(1, color=_INK, linestyle="--", linewidth=1)
    axes.set_yticks(range(len(results)), [BARS[key].what for key in results])
    axes.set(xlim=(0, None), ylim=(len(results) - 0.5, -0.5))
    axes.set_title(title, loc="left", fontsize="medium", fontweight="bold")
    axes.spines[["top", "right"]].set_visible(False)


def draw(results: Mapping[str, Row], path: Path) -> None:
    """Writes an SVG with a panel for rates and one for costs. Each length is its ratio."""
    panels = {
        title: rows
        for title, at_most in _TITLES.items()
        if (rows := {key: row for key, row in results.items() if BARS[key].at_most == at_most})
    }
    figure = Figure(figsize=(10, 0.8 * len(panels) + 0.32 * len(results)), layout="constrained")
    heights = [len(rows) for rows in panels.values()]
    grid = figure.subplots(len(panels), squeeze=False, height_ratios=heights)
    for (axes,), (title, rows) in zip(grid, panels.items(), strict=True):
        _panel(axes, rows, title)
    with matplotlib.rc_context({"svg.hashsalt": "bench", "svg.fonttype": "none"}):
        figure.savefig(path, format="svg", metadata={"Date": None, "Creator": None})

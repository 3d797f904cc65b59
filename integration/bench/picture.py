"""Draws each ratio against its bar."""

from __future__ import annotations

from collections.abc import Mapping
from pathlib import Path

import matplotlib
from matplotlib.figure import Figure

from integration.bench.bars import BARS
from integration.bench.report import Row

_MET, _MISSED, _INK = "#2a7ab0", "#d9730d", "#333333"


def draw(results: Mapping[str, Row], path: Path) -> None:
    """Writes an SVG. Each ratio is scaled by its bar, so that longer is better in every row."""
    figure = Figure(figsize=(8, 1 + 0.36 * len(results)), layout="constrained")
    axes = figure.subplots()
    longest = 1.0
    for row, (key, found) in enumerate(results.items()):
        bar, met = BARS[key], found.met
        low, high = sorted(map(bar.margin, found.spread))
        longest = max(longest, high)
        axes.barh(row, bar.margin(found.value), 0.6, color=_MET if met else _MISSED)
        axes.plot([low, high], [row, row], color=_INK, linewidth=1.5)
        label = f"{found.value:.2f}  (bar {bar}{'' if met else ', missed'})"
        axes.annotate(
            label, (1.02, row), xycoords=("axes fraction", "data"), va="center", color=_INK
        )
    axes.axvline(1, color=_INK, linestyle="--", linewidth=1)
    axes.set_yticks(range(len(results)), list(results), family="monospace")
    axes.set(xlim=(0, 1.05 * longest), ylim=(len(results) - 0.5, -0.5))
    axes.set_xlabel("times as good as the bar; lines show the spread")
    axes.spines[["top", "right"]].set_visible(False)
    with matplotlib.rc_context({"svg.hashsalt": "bench", "svg.fonttype": "none"}):
        figure.savefig(path, format="svg", metadata={"Date": None, "Creator": None})

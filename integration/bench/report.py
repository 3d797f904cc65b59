"""The results as a table, and their places in the pages."""

from __future__ import annotations

import os
import platform
import re
import statistics
import subprocess
from collections.abc import Mapping
from dataclasses import dataclass
from importlib.metadata import version
from pathlib import Path

from integration.bench.bars import BARS, CPU
from integration.bench.rounds import Comparison

Results = Mapping[str, Comparison]

_HEAD = ("key", "what", "ours", "theirs", "ratio", "spread", "goal", "result")
_START, _END = "<!-- Written by `make bench ARGS=--write`. -->\n", "<!-- End of the figures. -->"
_SEPARATE = " had a separate run, on this machine:\n"
_HEADLINES = {
    "A batch write into a database, timed until its rows are visible, runs at": {
        "database_vs_java": "a Spark sink that uses QuestDB's Java client",
        "database_vs_released": "QuestDB's Python client in Spark",
        "database_vs_jdbc": "Spark's JDBC sink",
    },
    "One task reads": {
        "read_vs_released": "QuestDB's Python client in Spark",
        "read_vs_jdbc": "Spark's JDBC source",
    },
}


@dataclass(frozen=True)
class Row:
    """One key as the table and the picture show it."""

    ours: str
    theirs: str
    value: float
    spread: tuple[float, float]
    met: bool


def _figure(key: str, values: list[float]) -> str:
    median, unit = statistics.median(values), BARS[key].unit
    return f"{median:.1f} {unit}" if unit in ("ms", CPU) else f"{median / 1e6:.3g} {unit}"


def rows_of(results: Results) -> dict[str, Row]:
    """Sums up each key's rounds."""
    return {
        key: Row(
            _figure(key, found.ours),
            _figure(key, found.theirs),
            found.value,
            found.spread,
            BARS[key].met(found.value),
        )
        for key, found in results.items()
    }


def merge(written: str, new: Mapping[str, Row], new_setting: str) -> tuple[dict[str, Row], str]:
    """Returns the rows and the settings of a page's figures, with the ``new`` rows in place of theirs."""
    rows = {}
    for line in re.findall(r"^\| `.*", written, re.MULTILINE):
        key, _, ours, theirs, ratio, spread, _, result = map(str.strip, line.split("|")[1:-1])
        low, high = map(float, spread.split(" to "))
        rows[key.strip("`")] = Row(ours, theirs, float(ratio), (low, high), result == "met")
    runs = []
    unnamed = [key for key in rows if key in BARS and key not in new]
    # The last paragraphs are the later runs, which name their keys. The first one measured all others.
    for paragraph in reversed(written.rpartition("|\n")[2].strip().split("\n\n")):
        named, _, setting_of_run = paragraph.rpartition(_SEPARATE)
        keys = [key for key in unnamed if not named or f"`{key}`" in named]
        unnamed = [key for key in unnamed if key not in keys]
        if keys:
            runs.insert(0, (keys, setting_of_run))
    (_, first), *later = [*runs, (list(new), new_setting)]
    notes = (", ".join(f"`{key}`" for key in keys) + _SEPARATE + text for keys, text in later)
    rows.update(new)
    return {key: rows[key] for key in BARS if key in rows}, "\n\n".join([first, *notes])


def table(shown: Mapping[str, Row]) -> str:
    """Returns a Markdown table whose columns also line up in a terminal."""
    rows = [
        (
            f"`{key}`",
            BARS[key].what,
            row.ours,
            row.theirs,
            f"{row.value:.2f}",
            "{:.2f} to {:.2f}".format(*row.spread),
            str(BARS[key]),
            "met" if row.met else "missed",
        )
        for key, row in shown.items()
    ]
    widths = [max(map(len, column)) for column in zip(_HEAD, *rows, strict=True)]
    return "\n".join(
        "| " + " | ".join(cell.ljust(width) for cell, width in zip(row, widths, strict=True)) + " |"
        for row in (_HEAD, ["-" * width for width in widths], *rows)
    )


def setting(database: str | None, load: float) -> str:
    """Describes the machine and the versions. ``load`` is the load average before the run."""
    cpus = Path("/proc/cpuinfo")
    models = re.findall(r"model name\s*: (.*)", cpus.read_text() if cpus.exists() else "")
    memory = os.sysconf("SC_PHYS_PAGES") * os.sysconf("SC_PAGE_SIZE") / 2**30
    java = subprocess.run(["java", "--version"], check=True, capture_output=True, text=True).stdout
    return (
        f"{os.cpu_count()} cores ({models[0] if models else platform.machine()}), {memory:.0f} GiB, "
        f"{platform.system()}, load {load:.1f} at the start. Java {java.split()[1]}, Spark {version('pyspark')}, "
        f"Python {platform.python_version()}, `questdb` {version('questdb')}."
        + (f"\nThe database is {database}." if database else "")
    )


def _compared(row: Row, rival: str) -> str:
    """Claims a difference only if the whole spread shows it."""
    low, high = row.spread
    return (
        f"about as fast as {rival}"
        if low <= 1 <= high
        else f"{row.value:.1f} times as fast as {rival}"
    )


def headlines(rows: Mapping[str, Row]) -> str:
    """Returns what the README repeats: a write into a database and a scan, each against its fastest rival."""
    lines = []
    for what, rivals in _HEADLINES.items():
        key = min((key for key in rivals if key in rows), key=lambda key: rows[key].value)
        rate = float(rows[key].ours.split()[0])
        lines.append(
            f"- {what} {rate:.1f} million rows a second. That is {_compared(rows[key], rivals[key])}, "
            "which was the fastest alternative measured."
        )
    return "\n".join(lines)


def parts(page: Path) -> tuple[str, str, str]:
    """Returns what stands before, between and after a page's two marks."""
    before, _, rest = page.read_text(encoding="utf-8").partition(_START)
    between, found, after = rest.partition(_END)
    if not found:
        raise LookupError(f"{page} lacks the lines {_START.strip()} and {_END}; put them back")
    return before, between, after


def rewrite(page: Path, text: str) -> None:
    """Replaces what stands between a page's two marks."""
    before, _, after = parts(page)
    page.write_text(f"{before}{_START}{text}\n\n{_END}{after}", encoding="utf-8")

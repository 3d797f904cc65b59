"""The results as a table, and their places in the pages."""

from __future__ import annotations

import os
import platform
import re
import statistics
import subprocess
from collections.abc import Mapping, Sequence
from dataclasses import dataclass
from importlib.metadata import version
from pathlib import Path

from integration.bench.bars import BARS, CPU
from integration.bench.rounds import Comparison

Results = Mapping[str, Comparison]

_START, _END = "<!-- Written by `make bench ARGS=--write`. -->\n", "<!-- End of the figures. -->"
_JAVA, _PYTHON = "QuestDB's Java client", "QuestDB's Python client"
_WRITE, _READ = "A batch write of a million rows", "Reading a table in one task"
_DIRECT, _UNCHECKED = "the same with `atomic=off`", "the same with `allow=ROWS_MERGED`"
PUBLISHED = {
    "default_vs_jdbc": (_WRITE, "Spark's JDBC sink"),
    "default_vs_java": (_WRITE, f"{_JAVA} in Spark"),
    "default_vs_released": (_WRITE, f"{_PYTHON} in Spark"),
    "exact_bulk_vs_direct": ("A batch write of five million rows", _DIRECT),
    "exact_small_vs_direct": ("A micro-batch of 100 rows", _DIRECT),
    "upsert_vs_unchecked": ("An upsert of ten million rows", _UNCHECKED),
    "warm_keys_vs_unchecked": ("A micro-batch of a million JSON messages with keys", _UNCHECKED),
    "store_vs_ack": ("Sending a stream with `commit_on=store`", "a stream with `atomic=off`"),
    "json_vs_from_json": ("Sending JSON messages", "Spark's `from_json`"),
    "read_vs_jdbc": (_READ, "Spark's JDBC source"),
    "read_vs_released": (_READ, f"{_PYTHON} in Spark"),
    "merge_vs_delta": ("Merging 1,000 rows into ten million", "Delta Lake"),
}
"""The keys that the pages show, with the task and the alternative in plain words."""
_HEADLINES = (_WRITE, _READ)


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
    if unit == "M rows/s":
        return f"{float(f'{median:.2g}'):,.0f} rows/s"
    return f"{median:,.1f} {unit}" if unit in ("ms", CPU) else f"{median / 1e6:.3g} {unit}"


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


def _markdown(head: Sequence[str], rows: Sequence[Sequence[str]]) -> str:
    """Returns a table whose columns also line up in a terminal."""
    widths = [max(map(len, column)) for column in zip(head, *rows, strict=True)]
    return "\n".join(
        "| " + " | ".join(cell.ljust(width) for cell, width in zip(row, widths, strict=True)) + " |"
        for row in (head, ["-" * width for width in widths], *rows)
    )


def table(shown: Mapping[str, Row], figures: bool = True) -> str:
    """Returns each key's ratio and goal, and with ``figures`` also what the ratio is made of."""
    sides = slice(None if figures else 0)
    head = ("key", "what", *("ours", "theirs")[sides], "ratio", "spread", "goal", "result")
    rows = [
        (
            *(f"`{key}`", BARS[key].what, *(row.ours, row.theirs)[sides]),
            *(f"{row.value:.2f}", "{:.2f} to {:.2f}".format(*row.spread)),
            *(str(BARS[key]), "met" if row.met else "missed"),
        )
        for key, row in shown.items()
    ]
    return _markdown(head, rows)


def _verdict(key: str, row: Row) -> str:
    """Claims a difference only if the whole spread shows it."""
    gain = 1 / row.value if BARS[key].at_most else row.value
    factor = f"{max(gain, 1 / gain):.1f}"
    if row.spread[0] <= 1 <= row.spread[1] or factor == "1.0":
        return "about as fast"
    return f"{factor} times as {'fast' if gain > 1 else 'slow'}"


def for_users(rows: Mapping[str, Row]) -> str:
    """Returns each published figure beside its alternative."""
    lines = [
        (task, rows[key].ours, rival, re.sub(r".*slow", r"**\g<0>**", _verdict(key, rows[key])))
        for key, (task, rival) in PUBLISHED.items()
    ]
    return _markdown(("task", "questdb-sf", "compared with", "questdb-sf is"), lines)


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


def headlines(rows: Mapping[str, Row]) -> str:
    """Returns what the README repeats: a write and a read, against JDBC and the faster client."""
    lines = []
    for task in _HEADLINES:
        jdbc, *clients = (key for key, (what, _) in PUBLISHED.items() if what == task)
        closest = min(clients, key=lambda key: rows[key].value)
        compared = (f"{_verdict(key, rows[key])} as {PUBLISHED[key][1]}" for key in (jdbc, closest))
        lines.append(f"- {task}: {rows[closest].ours}, {', and '.join(compared)}.")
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

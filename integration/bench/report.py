"""The results as a table, and their places in the pages."""

from __future__ import annotations

import os
import platform
import re
import statistics
import subprocess
from collections.abc import Mapping
from importlib.metadata import version
from pathlib import Path

from integration.bench.bars import BARS
from integration.bench.rounds import Comparison

Results = Mapping[str, Comparison]

_HEAD = ("key", "what", "ours", "theirs", "ratio", "spread", "bar", "result")


def _figure(key: str, values: list[float]) -> str:
    median = statistics.median(values)
    return f"{median:.1f} ms" if BARS[key].of_times else f"{median / 1e6:.3g} M rows/s"


def table(results: Results) -> str:
    """Returns a Markdown table whose columns also line up in a terminal."""
    rows = [
        (
            f"`{key}`",
            BARS[key].what,
            _figure(key, found.ours),
            _figure(key, found.theirs),
            f"{found.value:.2f}",
            "{:.2f} to {:.2f}".format(*found.spread),
            str(BARS[key]),
            "met" if BARS[key].met(found.value) else "missed",
        )
        for key, found in results.items()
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


def headlines(results: Results) -> str:
    """Returns the three figures that the README repeats."""
    batch, jdbc, small = (
        results[key] for key in ("batch_vs_released", "database_vs_jdbc", "small_batch_vs_noop")
    )
    return (
        f"- A batch write sends {statistics.median(batch.ours) / 1e6:.1f} million rows a second to a server that only "
        f"acknowledges, {batch.value:.1f} times the rate of QuestDB's Python client in Spark.\n"
        f"- Into a database it is {jdbc.value:.1f} times as fast as Spark's JDBC sink.\n"
        f"- A micro-batch of 100 rows is written in {statistics.median(small.ours):.0f} ms; "
        f"Spark's `noop` sink takes {statistics.median(small.theirs):.0f} ms."
    )


def rewrite(page: Path, text: str) -> None:
    """Replaces what stands between a page's two marks."""
    start, end = "<!-- Written by `make bench ARGS=--write`. -->\n", "<!-- End of the figures. -->"
    before, _, rest = page.read_text(encoding="utf-8").partition(start)
    _, found, after = rest.partition(end)
    if not found:
        raise LookupError(f"{page} lacks the lines {start.strip()} and {end}; put them back")
    page.write_text(f"{before}{start}{text}\n\n{end}{after}", encoding="utf-8")

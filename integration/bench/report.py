"""The results as a table, and their places in the pages."""

from __future__ import annotations

import os
import platform
import re
import statistics
import subprocess
from collections.abc import Mapping, Sequence
from dataclasses import dataclass
from functools import partial
from importlib.metadata import version
from pathlib import Path

from integration.bench.bars import BARS, CPU, SHAPES
from integration.bench.rounds import Comparison, Cpu

Results = Mapping[str, Comparison]

_START, _END = "<!-- Written by `make bench ARGS=--write`. -->\n", "<!-- End of the figures. -->"
_JAVA, _PYTHON = "QuestDB's Java client", "QuestDB's Python client"
_BY_HAND = "a job written by hand"
_DIRECT = "the same with `atomic=off`"
_TASKS = {
    "A batch write, until its rows are visible": {
        "database_vs_java": f"{_JAVA} in Spark",
        "database_vs_released": f"{_PYTHON} in Spark",
        "database_vs_jdbc": "Spark's JDBC sink",
    },
    **{
        task.format(what): {f"{name}_{key}": "QuestDB's faster client in Spark"}
        for task, key in (
            ("Writing {}, until they are visible", "database_vs_client"),
            ("Sending {}", "vs_client"),
        )
        for name, what in SHAPES.items()
    },
    "A stream from 32 tasks, until its rows are visible": {
        "kafka_shape_vs_java": f"{_JAVA} in Spark"
    },
    "The running example job with keys, until its view is current": {
        "warm_keys_vs_by_hand": _BY_HAND
    },
    "The same with `exactly_once`": {"warm_once_vs_by_hand": _BY_HAND},
    "The example job, from startup until its view is current": {"view_job_vs_by_hand": _BY_HAND},
    "A job that aggregates in Spark, from startup": {"job_vs_by_hand": _BY_HAND},
    "By default: a micro-batch of 100 rows": {"exact_small_vs_direct": _DIRECT},
    "By default: a micro-batch of 100,000 rows": {"exact_large_vs_direct": _DIRECT},
    "By default: a micro-batch of 2,000 rows from 200 tasks": {"exact_tasks_vs_direct": _DIRECT},
    "By default: a batch write of five million rows": {"exact_bulk_vs_direct": _DIRECT},
    "A stream with `exactly_once`": {"once_vs_keys": "a stream with keys of its own"},
    "Catching up after an outage": {"catch_up_vs_batch": "one batch write of those rows"},
    "A micro-batch of 100 rows": {"small_batch_vs_noop": "a sink that discards them"},
    "A micro-batch of 2,000 rows from 200 tasks": {
        "many_tasks_vs_noop": "a sink that discards them"
    },
    "Replacing a day of a million rows": {"replace_vs_append": "appending them"},
    "Replacing a day of two million rows with deduplication keys": {
        "replace_keys_vs_append": "appending them"
    },
    "Replacing a local day of two million rows": {"replace_local_vs_append": "appending them"},
    "Merging 1,000 rows into ten million": {"merge_vs_delta": "Delta Lake"},
    "Merging a million rows into ten million": {"merge_million_vs_delta": "Delta Lake"},
    "Sending a stream with `store`": {"store_vs_ack": "a stream with `ack`"},
    "Parsing JSON in a DataFrame": {"parse_vs_from_json": "Spark's `from_json`"},
    "Sending JSON messages": {"json_vs_from_json": "Spark's `from_json`"},
    "Reading a table in one task": {
        "read_vs_released": f"{_PYTHON} in Spark",
        "read_vs_jdbc": "Spark's JDBC source",
    },
    "`GROUP BY` over ten million rows": {"group_vs_query": "the same query in QuestDB"},
    "Sending an Arrow table with `Sender.write`": {"arrow_vs_released": _PYTHON},
    "Single rows with `Sender.row`": {"row_database_vs_released": _PYTHON},
    "Single rows in a program that has just started": {"row_new_process_vs_released": _PYTHON},
    "Waiting for the acknowledgement of 50 rows": {"ack_vs_released": _PYTHON},
}
"""What the page for users shows, and the alternatives of each."""
_HEADLINES = {
    "Batch write with `atomic=off`, until visible": {
        "database_vs_java": f"{_JAVA} in Spark",
        "database_vs_released": f"{_PYTHON} in Spark",
        "database_vs_jdbc": "Spark's JDBC sink",
    },
    "Read in one task": {
        "read_vs_released": f"{_PYTHON} in Spark",
        "read_vs_jdbc": "Spark's JDBC source",
    },
    "[JSON job](docs/job.md) with keys, once running": {"warm_keys_vs_by_hand": _BY_HAND},
    "The same with `exactly_once`": {"warm_once_vs_by_hand": _BY_HAND},
    "With `exactly_once` and Spark's startup": {"view_job_vs_by_hand": _BY_HAND},
}


@dataclass(frozen=True)
class Row:
    """One key as the table and the picture show it."""

    ours: str
    theirs: str
    value: float
    spread: tuple[float, float]
    met: bool
    cpu: tuple[Cpu, Cpu]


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
            found.cpu,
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


def _gain(rows: Mapping[str, Row], key: str) -> float:
    """The quotient of the figures as they are shown. The median of the rounds' ratios may disagree with them."""
    quotient = _number(rows[key].ours) / _number(rows[key].theirs)
    return 1 / quotient if BARS[key].at_most else quotient


def _number(figure: str) -> float:
    return float(figure.split(maxsplit=1)[0].replace(",", ""))


def for_users(rows: Mapping[str, Row]) -> str:
    """Returns the figures of all tasks, and what a million rows cost."""
    return f"{by_task(rows)}\n\n{_costs(rows)}"


def by_task(rows: Mapping[str, Row]) -> str:
    """Returns one figure for each task that was measured, beside that of its closest alternative."""
    lines = []
    for task, rivals in _TASKS.items():
        if not rivals.keys() <= rows.keys():
            continue
        key = min(rivals, key=partial(_gain, rows))
        row, gain = rows[key], _gain(rows, key)
        verdict = f"{gain:.1f} times as fast" if gain > 1 else f"**{1 / gain:.1f} times as slow**"
        if row.spread[0] <= 1 <= row.spread[1] or "1.0 times" in verdict:
            verdict = "about as fast"
        lines.append((task, row.ours, rivals[key], row.theirs, verdict))
    head = ("task", "questdb-sf", "compared with", "its figure", "questdb-sf is")
    return _markdown(head, lines)


def _costs(rows: Mapping[str, Row]) -> str:
    keys, by_hand = rows["warm_keys_vs_by_hand"].cpu
    tasks = rows["spark_cpu_vs_server"]
    costs = {
        "The running example job with keys": keys,
        "The same with `exactly_once`": rows["warm_once_vs_by_hand"].cpu[0],
        "The job written by hand": by_hand,
        "The stream from 32 tasks": Cpu(_number(tasks.ours), _number(tasks.theirs)),
    }
    lines = [(task, *(f"{seconds:.1f} s" for seconds in cpu)) for task, cpu in costs.items()]
    return _markdown(("CPU time for a million rows", "Spark", "QuestDB"), lines)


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
        else f"{_number(row.ours) / _number(row.theirs):.1f} times as fast as {rival}"
    )


def headlines(rows: Mapping[str, Row]) -> str:
    """Returns what the README repeats: one line for each speed, against its closest rival."""
    lines = []
    for what, rivals in _HEADLINES.items():
        key = min((key for key in rivals if key in rows), key=partial(_gain, rows))
        lines.append(f"- {what}: {rows[key].ours}, {_compared(rows[key], rivals[key])}.")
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

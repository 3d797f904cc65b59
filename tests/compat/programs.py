"""Runs a release's snippets and examples, and describes their results without what varies between runs.

A program is all Python, Scala and Spark SQL blocks of a page, an example, or ``shell``: the commands of some pages.
Its result maps ``printed``, ``failed`` and ``table NAME`` to lines.

``python -m tests.compat.programs CHECKOUT FOLDER`` records the checkout's programs and their results in the folder.
"""

import hashlib
import json
import re
import runpy
import sys
import tempfile
from datetime import datetime, timezone
from pathlib import Path

import pytest

from tests.harness.pages import BLOCK, Reader, blocks
from tests.harness.slotfiles import make_slot
from tests.harness.testserver import TestServer

SHELL = "shell"
SHELL_PAGES = ("commands.md", "store-and-forward.md", "invalid-records.md")
WITHOUT_SPARK = "python.md"
JOBS = ("first_job.py", "whole_job.py")
"""The examples that read messages from files."""
TRIPS = (
    "CREATE TABLE trips (ts TIMESTAMP, city SYMBOL, fare DOUBLE) TIMESTAMP(ts) PARTITION BY DAY WAL"
)

_NOT_RECORDED = {
    "troubleshooting.md",  # Its result depends on the host's other processes.
    "from_delta.py",  # These need more than Spark and a server.
    "from_kafka.py",
    "pipeline.py",
    "pipeline_tables.py",
}
_SESSION = """<!-- run -->
```python
from pyspark.sql import SparkSession
from questdb_sf.spark import configure
spark = configure(SparkSession.builder, catalog={"addr": "localhost:9000"}).getOrCreate()
```
"""
_RESULT_LINE = re.compile(r"^(?:\|.+\|| \|-- .+|[\w :]*\d[\w :]*)$", re.MULTILINE)
"""A row of a table, a field of a schema, or words with a number. Plans and messages may change."""
_TIMESTAMP = re.compile(r"\d{4}-\d\d-\d\dT[\d:.]+Z")
_STARTED = datetime.now(timezone.utc).strftime("%Y-%m-%dT%H:%M:%S")
_MAX_LISTED_ROWS = 5


def in_checkout(checkout, name):
    """The file of a page or an example."""
    folder = "examples" if name.endswith(".py") else "" if name == "README.md" else "docs"
    return checkout / folder / name


def in_record(folder, name):
    """The copy of a page's blocks, or of an example. The suffix keeps linters from rewriting it."""
    return folder / "programs" / f"{name}.txt"


def text(name, file_of):
    """The code of a program, without the warnings that its markers declare. ``file_of`` finds a file by its name."""
    files = [file_of(one) for one in (SHELL_PAGES if name == SHELL else [name])]
    if not all(file.exists() for file in files):
        return None
    if name.endswith(".py"):
        return files[0].read_text("utf-8")
    return "".join(
        _marked(file, lambda language: (language == "bash") == (name == SHELL)) for file in files
    )


def _marked(page, wanted=lambda _: True):
    found = BLOCK.findall(page.read_text("utf-8"))
    return "".join(
        f"<!-- {mark} -->\n```{language}\n{code}```\n"
        for mark, _, language, code in found
        if wanted(language)
    )


def run_pages(names, file_of, server, work):
    """Runs pages in one process. Returns the outputs of each, as ``Reader.examples`` gives them."""
    work.mkdir()
    pages = [file_of(name) for name in names]
    session = work / "session.md"
    session.write_text("" if names == [WITHOUT_SPARK] else _SESSION, "utf-8")
    outputs = Reader(server, work, checks_health=False).examples(session, *pages)
    return {name: outputs[page] for name, page in zip(names, pages, strict=True)}


def run_shell(reader, file_of, server, work):
    """Runs the commands on a slot with pending frames and no sender, and a dead letter without a timestamp."""
    slot = make_slot(work / "sf", (0, 3), (3, 2), acked=0)
    slot.rename(slot.with_name("spark-trips-0"))
    server.sql(TRIPS)
    letters = work / "letters"
    letters.mkdir()
    told = {"at": "2026-01-02T03:04:05Z", "table": "trips", "column": "ts", "code": "VALUE_INVALID"}
    rows = [
        {**told, "reason": "no", "timestamp": "ts", "row": {"ts": ts, "city": "Oslo", "fare": fare}}
        for ts, fare in (("2026-01-01T00:00:00Z", 1.5), (None, 2.5))
    ]
    (letters / "rows-1.jsonl").write_text("".join(json.dumps(row) + "\n" for row in rows))
    return [failure for page in SHELL_PAGES for failure in reader.follow(file_of(page))]


def run_example(name, file_of, server, work):
    """Runs an example in this process."""
    arguments = []
    if name in JOBS:
        rides = [("08:00:05", 3), ("08:00:09", 8), ("08:01:00", 2), ("08:01:01", "1,5")]
        lines = (
            json.dumps({"at": f"2026-01-01T{at}Z", "city": "Lyon", "fare": fare})
            for at, fare in rides
        )
        (work / "in").mkdir(parents=True)
        (work / "in/rides").write_text("\n".join(lines))
        arguments = ["--files", str(work / "in"), "--state", str(work / "state"), "--once"]
    with pytest.MonkeyPatch.context() as patch:
        patch.setenv("QUESTDB_ADDR", server.addr)
        patch.setattr(sys, "argv", [name, *arguments])
        runpy.run_path(str(file_of(name)), run_name="__main__")


def result(server, tables, outputs=(), failed=()):
    """Describes a program's tables, the outputs of its blocks and its failed commands."""
    # Lines are sorted, because a query need not fix the order of its rows.
    printed = (sorted(map(_unpadded, _RESULT_LINE.findall(output))) for _, output in outputs)
    found = {
        "printed": ["  ".join(lines) for lines in printed if lines],
        "failed": [f"{status} {line.replace(server.addr, 'SERVER')}" for status, line in failed],
        **{f"table {table}": _table(server, table) for table in tables},
    }
    return {part: lines for part, lines in found.items() if lines}


def _unpadded(line):
    return re.sub(r" *\| *", "|", line)


def _tables(server):
    return sorted(name for (name,) in server.sql("SELECT table_name FROM tables()"))


def _table(server, table):
    """The columns, and then the rows or their digest."""
    if table not in _tables(server):
        return ["missing"]
    server.settle(table)
    columns = server.sql(
        f"SELECT \"column\", type, designated, upsertKey FROM table_columns('{table}')"
    )
    heading = ", ".join(
        f"{name} {kind}{' designated' * designated}{' key' * key}"
        for name, kind, designated, key in columns
    )
    rows = sorted(
        "|".join(_value(name, value) for (name, *_), value in zip(columns, row, strict=True))
        for row in server.sql(f"SELECT * FROM '{table}'")
    )
    if len(rows) > _MAX_LISTED_ROWS:
        digest = hashlib.sha256("\n".join(rows).encode()).hexdigest()[:12]
        rows = [f"{len(rows)} rows from {rows[0]}, digest {digest}"]
    return [heading, *rows]


def _value(column, value):
    if column == "sf_row_id" and value is not None:  # It derives from the query's random ID.
        return "ID"
    if _TIMESTAMP.fullmatch(str(value)) and value >= _STARTED:
        return "NOW"
    return str(value)


def _named_in(code, server):
    """Pages share a server, so each answers for the tables that it names."""
    before = r"""(?:["']|questdb\.|EXISTS )"""
    return [one for one in _tables(server) if re.search(rf"{before}{one}(?![\w.])", code)]


def record(checkout, folder, server, work):
    """Copies the checkout's programs into the folder, runs the copies, and writes ``results.json``."""

    def file_of(name):
        return in_record(folder, name)

    (folder / "programs").mkdir()
    every_page = [checkout / "README.md", *sorted(checkout.glob("docs/*.md"))]
    pages = [page for page in every_page if blocks(page) and page.name not in _NOT_RECORDED]
    examples = [one for one in checkout.glob("examples/*.py") if one.name not in _NOT_RECORDED]
    for page in pages:
        file_of(page.name).write_text(_marked(page), "utf-8")
    for example in examples:
        file_of(example.name).write_bytes(example.read_bytes())

    failed = run_shell(Reader(server, work, checks_health=False), file_of, server, work)
    results = {SHELL: result(server, ["notes", "t", "trips"], failed=failed)}
    with_spark = [
        page.name for page in pages if text(page.name, file_of) and page.name != WITHOUT_SPARK
    ]
    for names in (with_spark, [WITHOUT_SPARK]):
        server.sql("DROP ALL")
        for name, outputs in run_pages(names, file_of, server, work / names[0]).items():
            results[name] = result(server, _named_in(text(name, file_of), server), outputs)
    for name in sorted(example.name for example in examples):
        server.sql("DROP ALL")
        run_example(name, file_of, server, work / name)
        results[name] = result(server, _named_in(text(name, file_of), server))
    (folder / "results.json").write_text(json.dumps(results, indent=1) + "\n", "utf-8")


if __name__ == "__main__":
    with tempfile.TemporaryDirectory() as scratch, TestServer(Path(scratch, "root")) as running:
        record(Path(sys.argv[1]), Path(sys.argv[2]), running, Path(scratch))

"""Tests one jar on every Spark version: writes 100,000 rows of every type by batch and stream, then verifies them.

Run it with `make test-versions`. Each version uses the wheel in ``build/venvs/VERSION``, and all must use an identical
jar. Every value is read back over SQL and compared with the source.

Prints a table to stderr. Prints ``N passed, N failed`` and then one JSON line to stdout.
"""

from __future__ import annotations

import argparse
import hashlib
import json
import shutil
import subprocess
import sys
import tempfile
import time
from dataclasses import dataclass, field, replace
from pathlib import Path
from typing import Any

import requests

sys.path.insert(0, str(Path(__file__).resolve().parents[2]))

from tests.harness.server import ServerProcess
from tests.harness.servers import new_server
from tests.harness.ways import columns_for, converted, creating, differences, source_of

REPOSITORY = Path(__file__).resolve().parents[2]
VERSIONS = ("3.5", "4.0", "4.1", "4.2", "4.3")
ROWS = 100_000
FILES = 5
LIMIT_SECONDS = 420
COLUMNS = {
    name: replace(kind, values=[value for value in kind.values if len(repr(value)) < 200])
    for name, kind in columns_for("spark", made=True).items()
}
"""Every kind, without the values that would make 100,000 rows too large."""


@dataclass
class Outcome:
    """The result for one Spark version."""

    version: str
    spark: str = ""
    jar: str = ""
    rows: dict[str, int] = field(default_factory=dict)
    differing: dict[str, int] = field(default_factory=dict)
    seconds: float = 0
    refusals: int = 0
    problems: list[str] = field(default_factory=list)


def main() -> int:
    """Runs the chosen versions, one after the other."""
    parser = argparse.ArgumentParser(description=(__doc__ or "").splitlines()[0])
    parser.add_argument("versions", nargs="*", help=f"any of {', '.join(VERSIONS)}; default: all")
    parser.add_argument("--rows", type=int, default=ROWS)
    parser.add_argument("--write", help=argparse.SUPPRESS)
    chosen = parser.parse_args()
    if chosen.write:
        write(json.loads(chosen.write))
        return 0
    unknown = set(chosen.versions) - set(VERSIONS)
    if unknown:
        parser.error(f"no such version: {', '.join(sorted(unknown))}")
    started = time.monotonic()
    work = Path(tempfile.mkdtemp(prefix="questdb-sf-versions-"))
    try:
        outcomes = run(chosen.versions or VERSIONS, chosen.rows, work)
    finally:
        shutil.rmtree(work, ignore_errors=True)
    return report(outcomes, chosen.rows, time.monotonic() - started)


def run(versions: list[str] | tuple[str, ...], total: int, work: Path) -> list[Outcome]:
    """Runs all versions with one server. Each version gets its own tables."""
    outcomes = []
    with new_server(work / "root") as server:
        for version in versions:
            say(f"Spark {version}: {total:,} rows by batch and by stream")
            outcome = Outcome(version)
            started = time.monotonic()
            try:
                one(outcome, server, total, work)
            except Exception as error:
                outcome.problems.append(f"{type(error).__name__}: {error}")
            outcome.seconds = time.monotonic() - started
            outcomes.append(outcome)
    return outcomes


def one(outcome: Outcome, server: ServerProcess, total: int, work: Path) -> None:
    """Writes with one version, in its own Python, and compares both tables."""
    python = REPOSITORY / "build/venvs" / outcome.version / "bin/python"
    if not python.exists():
        raise FileNotFoundError(f"{python} is missing: run `make test-versions`")
    home = work / outcome.version
    home.mkdir()
    name = outcome.version.replace(".", "_")
    tables = {"batch": f"batch_{name}", "stream": f"stream_{name}"}
    task = {"rows": str(total), "work": str(home), "addr": server.addr, **tables}
    task["refused"] = f"refused_{name}"
    written = subprocess.run(
        [python, __file__, "--write", json.dumps(task)],
        cwd=home,
        capture_output=True,
        text=True,
        timeout=LIMIT_SECONDS,
        check=False,
    )
    if written.returncode:
        raise RuntimeError(f"exit status {written.returncode}: {written.stderr[-3000:]}")
    said = json.loads(written.stdout.splitlines()[-1])
    outcome.spark, outcome.jar = said["spark"], said["jar"]
    if not outcome.spark.startswith(outcome.version + "."):
        outcome.problems.append(f"that was Spark {outcome.spark}")
    outcome.refusals = said["refusals"]
    if said["refusals"] != 1 or said["counted"] != total:
        outcome.problems.append(f"handlers and counters: {said}")
    for way, table in tables.items():
        found = differences(server, table, COLUMNS, total)
        outcome.rows[way] = server.count(table)
        outcome.differing[way] = len(found)
        outcome.problems += [f"{way}: {difference}" for difference in found[:5]]


def write(task: dict[str, str]) -> None:
    """Runs the batch write and the stream in one version's Python, then prints the version and jar used."""
    import pyspark

    from questdb_sf.spark import counters, jar_path, on_error
    from tests.harness.spark import finish, session, write_stream
    from tests.harness.waiting import eventually

    spark = session("versions", Path(task["work"]), cores=2)
    errors: list[Any] = []
    on_error(spark, errors.append)
    rows, files = int(task["rows"]), f"{task['work']}/source"
    source = source_of(spark, COLUMNS, rows)
    source.write.option("maxRecordsPerFile", -(-rows // FILES)).parquet(files)
    options = {"addr": task["addr"], "timestamp": "ts", **creating(COLUMNS)}
    writer = (
        converted(spark.read.parquet(files), COLUMNS)
        .write.format("questdb-sf")
        .mode("append")
        .options(**options)
    )
    writer.option("table", task["batch"]).save()
    stream = spark.readStream.schema(source.schema).option("maxFilesPerTrigger", 1)
    query = write_stream(
        converted(stream.parquet(files), COLUMNS),
        Path(task["work"]) / "checkpoint",
        {**options, "table": task["stream"]},
        availableNow=True,
    )
    finish(query, LIMIT_SECONDS)
    counted = counters(query).rows_written
    # Refuse this table's first frame once. A handler must receive the error and its rows.
    nack = {"status": 9, "message": "not now", "table": task["refused"], "times": 1}
    script = f"http://{task['addr']}/qwp/script"
    requests.post(script, json={"nack": nack}, timeout=30).raise_for_status()
    few = spark.range(10).selectExpr("id", "timestamp_seconds(id) AS ts").coalesce(1)
    few.write.format("questdb-sf").mode("append").options(
        addr=task["addr"], table=task["refused"], timestamp="ts", create_table="true"
    ).save()
    told = eventually("a handler is told", lambda: list(errors))
    right = [e for e in told if (e.table, e.row_range) == (task["refused"], (1, 10))]
    spark.stop()
    jar = hashlib.sha256(jar_path().read_bytes()).hexdigest()
    said = {"spark": pyspark.__version__, "jar": jar, "refusals": len(right), "counted": counted}
    print(json.dumps(said))


def report(outcomes: list[Outcome], total: int, seconds: float) -> int:
    """Prints the table, the pass and fail counts, and the JSON line."""
    jars = {outcome.jar for outcome in outcomes if outcome.jar}
    say(f"{'Spark':8} {'release':9} {'batch':>9} {'stream':>9} {'differing':>9} {'seconds':>8}")
    for outcome in outcomes:
        say(
            f"{outcome.version:8} {outcome.spark or '-':9} {outcome.rows.get('batch', 0):>9,} "
            f"{outcome.rows.get('stream', 0):>9,} {sum(outcome.differing.values()):>9} "
            f"{outcome.seconds:>8.1f}"
        )
        for problem in outcome.problems:
            say(f"    {problem}")
    say(f"one jar: {'yes' if len(jars) == 1 else 'NO'} ({', '.join(sorted(j[:12] for j in jars))})")
    failed = sum(1 for outcome in outcomes if outcome.problems) + (len(jars) != 1)
    passed = len(outcomes) + 1 - failed
    line = {
        "versions": {o.version: o.spark for o in outcomes},
        "rows": total,
        "columns": len(COLUMNS),
        "rows_read_back": {o.version: o.rows for o in outcomes},
        "differing": sum(sum(o.differing.values()) for o in outcomes),
        "jars": len(jars),
        "refusals_in_handlers": {o.version: o.refusals for o in outcomes},
        "failed": failed,
        "seconds": round(seconds, 1),
    }
    print(f"{passed} passed, {failed} failed")
    print(json.dumps(line))
    return 1 if failed else 0


def say(line: str) -> None:
    """Prints a progress line to stderr."""
    print(line, file=sys.stderr, flush=True)


if __name__ == "__main__":
    sys.exit(main())

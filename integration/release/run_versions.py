"""Tests one jar on every Spark version: writes 100,000 rows of every type by batch and stream, then verifies them.

Run it with `make test-versions`. Each version uses the wheel in ``build/venvs/VERSION``, and all must use an identical
jar. Every value is read back over SQL and through Spark, and compared with the source. Each version also pushes a
filter, uses the catalog and shows the tab in its UI. The Spark of ``.venv`` then reads and uses the catalog over
Spark Connect.

Prints a table to stderr. Prints ``N passed, N failed`` and then one JSON line to stdout.
"""

from __future__ import annotations

import argparse
import contextlib
import hashlib
import io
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

from tests.harness.database import QuestDb
from tests.harness.ports import connect_port_held
from tests.harness.server import ServerProcess
from tests.harness.servers import new_server, scriptable
from tests.harness.ways import (
    columns_for,
    converted,
    creating,
    differences,
    load,
    read_differences,
    source_of,
)

REPOSITORY = Path(__file__).resolve().parents[2]
VERSIONS = ("3.5.0", "3.5", "4.0", "4.1", "4.2", "4.3")
ROWS = 100_000
FILES = 5
LIMIT_SECONDS = 420
CONNECT = "connect"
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
    read_and_catalog: bool = False
    problems: list[str] = field(default_factory=list)


def main() -> int:
    """Runs the chosen versions, one after the other."""
    parser = argparse.ArgumentParser(description=(__doc__ or "").splitlines()[0])
    parser.add_argument("versions", nargs="*", help=f"any of {', '.join(VERSIONS)}; default: all")
    parser.add_argument("--rows", type=int, default=ROWS)
    parser.add_argument("--write", help=argparse.SUPPRESS)
    parser.add_argument("--connect", help=argparse.SUPPRESS)
    chosen = parser.parse_args()
    if chosen.connect:
        connect(json.loads(chosen.connect))
        return 0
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
        for version in (*versions, CONNECT):
            outcome = Outcome(version)
            started = time.monotonic()
            try:
                if version == CONNECT:
                    over_connect(outcome, server, total, work, versions[-1])
                else:
                    one(outcome, server, total, work)
            except Exception as error:
                outcome.problems.append(f"{type(error).__name__}: {error}")
            outcome.seconds = time.monotonic() - started
            outcomes.append(outcome)
    return outcomes


def application(outcome: Outcome, python: Path, part: str, task: dict[str, str]) -> Any:
    """Runs a part of this script in a Python, records what all parts report, and returns the report."""
    Path(task["work"]).mkdir()
    ran = subprocess.run(
        [python, __file__, part, json.dumps(task)],
        cwd=task["work"],
        capture_output=True,
        text=True,
        timeout=LIMIT_SECONDS,
        check=False,
    )
    if ran.returncode:
        raise RuntimeError(f"exit status {ran.returncode}: {ran.stderr[-3000:]}")
    said = json.loads(ran.stdout.splitlines()[-1])
    outcome.spark, outcome.jar = said["spark"], said["jar"]
    outcome.read_and_catalog = not said["problems"]
    outcome.problems += said["problems"][:5]
    return said


def over_connect(
    outcome: Outcome, server: ServerProcess, total: int, work: Path, writer: str
) -> None:
    """Reads the table that the version ``writer`` wrote. Only ``.venv`` has the client of Spark Connect."""
    say("Spark Connect: read and catalog")
    task = {"rows": str(total), "work": str(work / CONNECT), "port": str(server.port)}
    task["batch"] = f"batch_{writer.replace('.', '_')}"
    with connect_port_held():
        application(outcome, Path(sys.executable), "--connect", task)


def one(outcome: Outcome, server: ServerProcess, total: int, work: Path) -> None:
    """Writes with one version, in its own Python, and compares both tables."""
    python = REPOSITORY / "build/venvs" / outcome.version / "bin/python"
    if not python.exists():
        raise FileNotFoundError(f"{python} is missing: run `make test-versions`")
    say(f"Spark {outcome.version}: {total:,} rows by batch and by stream, read and catalog")
    name = outcome.version.replace(".", "_")
    tables = {"batch": f"batch_{name}", "stream": f"stream_{name}"}
    task = {"rows": str(total), "work": str(work / outcome.version), "addr": server.addr, **tables}
    task |= {"refused": f"refused_{name}", "port": str(server.port)}
    said = application(outcome, python, "--write", task)
    if not f"{outcome.spark}.".startswith(f"{outcome.version}."):
        outcome.problems.append(f"that was Spark {outcome.spark}")
    outcome.refusals = said["refusals"]
    if said["refusals"] != int(scriptable()) or said["counted"] != total:
        outcome.problems.append(f"handlers and counters: {said}")
    if said["shown"] != [total, True]:
        outcome.problems.append(f"Spark's UI: {said}")
    for way, table in tables.items():
        found = differences(server, table, COLUMNS, total)
        outcome.rows[way] = server.count(table)
        outcome.differing[way] = len(found)
        outcome.problems += [f"{way}: {difference}" for difference in found[:5]]


def write(task: dict[str, str]) -> None:
    """Runs the batch write and the stream in one version's Python, then :func:`conclude`."""
    from questdb_sf.spark import counters
    from tests.harness.spark import finish, session, write_stream

    spark = session("versions", Path(task["work"]), cores=2)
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
    # Only the test server can be told to refuse a frame.
    refusals = refuse_once(spark, task) if scriptable() else 0
    conclude(spark, task, refusals=refusals, counted=counted, shown=shown_in_ui(spark, query))


def shown_in_ui(spark: Any, query: Any) -> list[int]:
    """The stream's rows in the tab "QuestDB", and whether the SQL tab has the driver's count of frames."""
    from tests.harness import tab
    from tests.harness.spark import sql_tab, sql_tab_total

    rows = tab.fetch(spark).writes[str(query.id)].values["rows_written"]
    return [rows, sql_tab_total(sql_tab(spark, -1), "frames acknowledged") > 0]


def refuse_once(spark: Any, task: dict[str, str]) -> int:
    """Has a table's first frame refused once. Counts the errors that reach a handler with that frame's rows."""
    from questdb_sf.spark import on_error
    from tests.harness.waiting import eventually

    errors: list[Any] = []
    on_error(spark, errors.append)
    nack = {"status": 9, "message": "not now", "table": task["refused"], "times": 1}
    script = f"http://{task['addr']}/qwp/script"
    requests.post(script, json={"nack": nack}, timeout=30).raise_for_status()
    few = spark.range(10).selectExpr("id", "timestamp_seconds(id) AS ts").coalesce(1)
    few.write.format("questdb-sf").mode("append").options(
        addr=task["addr"], table=task["refused"], timestamp="ts", create_table="true"
    ).save()
    told = eventually("a handler is told", lambda: list(errors))
    return sum((e.table, e.row_range) == (task["refused"], (1, 10)) for e in told)


def connect(task: dict[str, str]) -> None:
    """Reads and uses the catalog through a local Spark Connect server."""
    from pyspark.sql import SparkSession

    from questdb_sf.spark import configure

    conclude(configure(SparkSession.builder.remote("local[2]")).getOrCreate(), task)


def conclude(spark: Any, task: dict[str, str], **more: Any) -> None:
    """Reads, uses the catalog and stops the session. Prints the problems, and the version and jar used."""
    import pyspark

    from questdb_sf.spark import jar_path

    server = QuestDb()
    server.port = int(task["port"])
    problems = read(load(spark, server, table=task["batch"]), int(task["rows"]))
    problems += use_catalog(spark, server) + keep_days(spark, server)
    spark.stop()
    jar = hashlib.sha256(jar_path().read_bytes()).hexdigest()
    print(json.dumps({"spark": pyspark.__version__, "jar": jar, "problems": problems, **more}))


def read(frame: Any, rows: int) -> list[str]:
    """Checks every value of a table, a pushed filter and the count."""
    problems = read_differences(frame, COLUMNS, range(rows))
    filtered = frame.where("n < 20 AND a_int <> 0 AND a_symbol <> 'plain'")
    kept = [
        n
        for n in range(min(rows, 20))
        if COLUMNS["a_int"].at(n) not in (0, None)
        and COLUMNS["a_symbol"].at(n) not in ("plain", None)
    ]
    problems += read_differences(filtered, COLUMNS, kept)
    with contextlib.redirect_stdout(io.StringIO()) as plan:
        filtered.select("n").explain()
    if '"n" <= 19' not in plan.getvalue() or "Filter (" in plan.getvalue():
        problems.append(f"the filter is not pushed: {plan.getvalue()}")
    if (counts := (frame.count(), filtered.count())) != (rows, len(kept)):
        problems.append(f"the counts are {counts}")
    return problems


def use_catalog(spark: Any, server: QuestDb) -> list[str]:
    """Creates, fills, reads and drops a table in Spark SQL."""
    spark.conf.set("spark.sql.catalog.questdb", "org.questdbsf.spark.QuestDbCatalog")
    spark.conf.set("spark.sql.catalog.questdb.addr", server.addr)
    spark.sql(
        "CREATE TABLE questdb.quotes (name STRING, price DOUBLE, ts TIMESTAMP) PARTITIONED BY (days(ts))"
    )
    spark.sql(
        "INSERT INTO questdb.quotes VALUES ('a', 1.5, timestamp_seconds(1)), ('b', 2.5, timestamp_seconds(2))"
    )
    selected = spark.sql(
        "SELECT price, unix_seconds(ts) FROM questdb.quotes WHERE name = 'b'"
    ).collect()
    stored = server.sql("SELECT name, price FROM quotes")
    spark.sql("DROP TABLE questdb.quotes")
    left = server.sql("SELECT table_name FROM tables() WHERE table_name = 'quotes'")
    found = ([tuple(row) for row in selected], stored, left)
    return (
        [] if found == ([(2.5, 2)], [["a", 1.5], ["b", 2.5]], []) else [f"the catalog gave {found}"]
    )


def keep_days(spark: Any, server: QuestDb) -> list[str]:
    """Uses the parts that depend on Spark's internals, in New York: dates, own rows, a schema and names."""
    spark.conf.set("spark.sql.session.timeZone", "America/New_York")
    days = "SELECT date_add(DATE '2024-01-01', int(id)) day, id FROM range(8)"
    spark.sql(f"CREATE TABLE questdb.days AS {days}")
    later = load(spark, server, table="days", tasks="8").selectExpr("day + 1 AS day", "id")
    later.writeTo("questdb.days").append()
    reader = spark.read.format("questdb-sf").options(addr=server.addr, table="days")
    found = [
        tuple(spark.sql("SELECT count(*), string(max(day)) FROM questdb.days").first()),
        tuple(reader.schema("id INT").load().selectExpr("typeof(id)").first()),
    ]
    spark.sql("USE questdb")
    spark.sql("CACHE TABLE days")
    found.append((spark.catalog.isCached("questdb.public.days"),))
    spark.sql("DROP TABLE questdb.days")
    try:
        spark.sql("SELECT * FROM days").collect()
    except Exception as error:
        found.append(("TABLE_OR_VIEW_NOT_FOUND" in str(error),))
    return (
        []
        if found == [(16, "2024-01-09"), ("int",), (True,), (True,)]
        else [f"the days are {found}"]
    )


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
    writers = [outcome for outcome in outcomes if outcome.version != CONNECT]
    line = {
        "versions": {o.version: o.spark for o in writers},
        "rows": total,
        "columns": len(COLUMNS),
        "rows_read_back": {o.version: o.rows for o in writers},
        "differing": sum(sum(o.differing.values()) for o in outcomes),
        "jars": len(jars),
        "refusals_in_handlers": {o.version: o.refusals for o in writers},
        "read_and_catalog": {o.version: o.read_and_catalog for o in outcomes},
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

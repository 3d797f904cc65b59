"""Checks that a read gives the same answer as the same rows in Parquet.

A generated case is a question (:mod:`.cases`) about a table, view or query
(:mod:`.sources`), in one zone and by one way to read (:mod:`.trial`). Each other
part has a module of its name. Each Spark runs in a process of its own, in New York and with its own server.

Other projects' data and queries come from their packages at run time: those of ``tools/requirements-reads.txt``, and
the ``tests`` jar of each Spark's ``spark-sql``. The parts are:

- ``generated``: It draws at least 3,000 filters, projections, limits, groupings, joins and subqueries, by format and by
  catalog and in three zones. They read 120 rows from views, queries, and tables with indexes, Parquet partitions and
  changed columns.
- ``tpch``: It runs TPC-H at scale 0.01.
- ``tpcds``: It runs Spark's 103 texts of TPC-DS at scale 0.01, with and without pushdown. At that scale over a quarter
  of the results have no rows, which ``tpcds_empty`` counts. A query that divides by zero on Parquet runs with ANSI off.
- ``sql_tests``: It runs Spark's own tests of grouping, joins and subqueries on copies of their tables and views. The
  seed chooses about 150 queries, and ``--all`` runs every one. It prints how many it left out, and why. A query that
  fails only on QuestDB differs.
- ``names``: Each function name and keyword of the server names a column, which is selected, filtered and grouped
  through a table, a view and ``query``. The seed chooses 20 that also name a designated timestamp, and ``--all`` takes
  every one.

``worst_vs_no_pushdown`` is the highest ratio of a TPC-DS query's time, with its planning, to its time with
``pushdown=off``. Each query first runs on Parquet, which warms the JVM up, and the two sides take turns to go first. If
the ratio is over 1.5, each side runs three more times in alternation, and the medians of those runs count. Run it on
idle cores.

In the last three parts, a query that takes over 90 seconds counts as ``hung`` and ``differing``, and the run goes on in
a new JVM. The JSON line adds up the cases, SQL tests and differences of both Sparks, and takes the worse of their other
figures. ``by_spark`` has each Spark's own.

A new kind of table goes into ``sources.py``, and a new kind of question into ``cases.py``.
"""

from __future__ import annotations

import argparse
import json
import math
import os
import time
from contextlib import closing
from fnmatch import fnmatch
from functools import partial

from integration.proofs.reads import names, sql_tests, tpcds, tpch, trial
from integration.proofs.reads.driver import Driver
from integration.proofs.reads.sources import SOURCES
from integration.proofs.runner import Run, seeded
from tests.harness import class_archives, servers
from tests.harness.reports import say
from tests.harness.server import REPOSITORY

Figures = dict[str, float]
SPARKS = {"3.5": "build/venvs/3.5", "4.3": ".venv"}
GENERATED = "generated"
PARTS = {
    GENERATED: "cases",
    "tpch": "tpch_equal",
    "tpcds": "tpcds_equal",
    "sql_tests": "sql_equal",
    "names": "names",
}
"""Each part, with the figure that is 0 if it compared nothing."""
FIGURES = {
    **dict.fromkeys(("cases", "differing", "hung", "sql_equal", "sql_left_out"), sum),
    **dict.fromkeys(
        ("tpch_loaded", "tpch_equal", "tpcds_equal", "names", "names_as_timestamp"), min
    ),
    **dict.fromkeys(("tpcds_empty", "worst_vs_no_pushdown"), max),
}
"""How the figures of several Sparks become one."""


def arguments(parser: argparse.ArgumentParser) -> None:
    seeded(parser)
    parser.add_argument("--spark", choices=SPARKS, help="default: both")
    parser.add_argument(
        "--cases", type=int, default=3000, help="at least so many on each Spark (default: 3000)"
    )
    parser.add_argument(
        "--tables",
        "--parts",
        default="*",
        help=f"names or patterns, with commas, of the parts {', '.join(PARTS)},"
        f" or of the tables of the first: {', '.join(SOURCES)}",
    )
    parser.add_argument(
        "--queries",
        help="names or patterns, with commas: q64 in tpcds, having or having:5 in sql_tests, version in names",
    )
    parser.add_argument(
        "--all", action="store_true", help="all SQL tests, and each name as a designated timestamp"
    )
    parser.add_argument(
        "--patience", type=float, default=90, help="seconds until a query has hung (default: 90)"
    )
    parser.add_argument("--show", type=int, default=10, help="differences to print per table")


def obstacle(options: argparse.Namespace) -> str | None:
    for pattern in options.tables.split(","):
        if not any(fnmatch(name, pattern) for name in (*SOURCES, *PARTS)):
            return f"no table matches '{pattern}'; --help lists them"
    return None


def _tables(options: argparse.Namespace) -> list[str]:
    patterns = options.tables.split(",")
    return [name for name in SOURCES if GENERATED in patterns or _matches(name, options.tables)]


def _parts(options: argparse.Namespace) -> list[str]:
    return [
        p for p in PARTS if (_tables(options) if p == GENERATED else _matches(p, options.tables))
    ]


def _matches(name: str, patterns: str) -> bool:
    return any(fnmatch(name, pattern) for pattern in patterns.split(","))


def prove(run: Run) -> None:
    options, parts = run.options, _parts(run.options)
    run.verdict.at_most({"differing": 0, "hung": 0, "worst_vs_no_pushdown": tpcds.BAR})
    run.verdict.at_least({PARTS[part]: 1 for part in parts})
    if "tpch" in parts:
        run.verdict.at_least({"tpch_loaded": tpch.TABLES, "tpch_equal": tpch.QUERIES})
    if "tpcds" in parts and not options.queries:
        run.verdict.at_least({"tpcds_equal": tpcds.QUERIES})
    environment = os.environ | {"TZ": trial.ZONES[0]}
    by_spark = {
        spark: run.apart(spark, REPOSITORY / venv / "bin/python", environment=environment)
        for spark, venv in SPARKS.items()
        if options.spark in (None, spark)
    }
    for key, join in FIGURES.items():
        run.verdict.figures[key] = join(one[key] for one in by_spark.values())
    run.verdict.figures["by_spark"] = by_spark


def prove_part(run: Run) -> None:
    """Runs all parts on the Spark of this Python."""
    run.options.spark = run.work.name
    class_archives.use_in_children()
    run.verdict.add(dict.fromkeys(FIGURES, 0))
    driver = run.enter_context(closing(Driver(run.server(), run.work, run.options.patience)))
    say(f"Spark {driver.spark.version}")

    def compare(part: str) -> None:
        found = _part(part, driver, run.options)
        say(f"{part}: {json.dumps(found)}")
        run.verdict.add(found)

    for part in _parts(run.options):
        run.verdict.attempt(part, partial(compare, part))
    run.verdict.figures["hung"] = driver.hung


def _part(part: str, driver: Driver, chosen: argparse.Namespace) -> Figures:
    def wanted(name: str) -> bool:
        return _matches(name, chosen.queries or "*")

    sample = not (chosen.all or chosen.queries)
    if part == "tpch":
        loaded, equal = tpch.run(driver.spark, driver.server, driver.work / part, say)
        return {"tpch_loaded": loaded, "tpch_equal": equal}
    if part == "tpcds":
        return tpcds.run(driver, wanted)
    if part == "sql_tests":
        return sql_tests.run(driver, wanted, chosen.seed if sample else None)
    if part == "names":
        return names.run(driver, wanted, chosen.seed, sample=sample)
    return _generated(driver, chosen)


def _generated(driver: Driver, chosen: argparse.Namespace) -> Figures:
    tables = _tables(chosen)
    sources = [source for source in trial.available(driver.spark) if source.name in tables]
    if absent := set(tables) - {source.name for source in sources}:
        say(f"not applicable to this server or Spark: {', '.join(sorted(absent))}")
    each = math.ceil(chosen.cases / max(len(sources), 1))
    cases = differing = 0
    began = time.monotonic()
    for outcome in trial.run(driver.spark, driver.server, driver.work, sources, chosen.seed, each):
        cases += outcome.cases
        differing += len(outcome.differing)
        say(
            f"{time.monotonic() - began:4.0f} s  {outcome.source}: {outcome.cases} cases,"
            f" {outcome.with_rows} with rows, {len(outcome.differing)} differing"
        )
        for line in outcome.differing[: chosen.show]:
            say(f"  {line}")
        if outcome.differing:
            again = f"--seed {chosen.seed} --tables {outcome.source} --cases {each}"
            say(
                f'  to repeat: make reads SERVER={servers.kind()} ARGS="--spark {chosen.spark} {again}"'
            )
    return {"cases": cases, "differing": differing}

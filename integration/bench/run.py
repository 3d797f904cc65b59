"""Measures writes and reads beside the floor, QuestDB's clients and JDBC. docs/internals/benchmarks.md has the method.

By default it measures the published ratios. The docstring of each other case has its method.
Prints a table, then one JSON line with each ratio. The picture, every round's figures and the profiles go to
build/bench. A wrong count of rows fails the run; a missed bar does not, since it depends on the machine.
"""

from __future__ import annotations

import argparse
import json
import os
import sys
import tempfile
import time
from collections.abc import Callable, Collection
from dataclasses import asdict
from pathlib import Path

from integration.bench import (
    backlog,
    batches,
    exact,
    jfr,
    jmh,
    job,
    merges,
    picture,
    programs,
    reads,
    report,
    running_job,
    senders,
    shapes,
    streams,
    tasks,
)
from integration.bench.bars import BARS
from integration.bench.rig import LONG, OUT, QUICK, USUAL, Rig
from integration.bench.rounds import Comparison
from tests.harness import servers
from tests.harness.server import REPOSITORY

Case = Callable[[Rig, Collection[str]], dict[str, Comparison]]

CASES: dict[Case, tuple[str, ...]] = {
    batches.batch: ("batch_vs_floor", "batch_vs_java", "batch_vs_released"),
    batches.symbols: ("symbols_vs_floor",),
    batches.wide: ("wide_vs_floor",),
    shapes.sending: shapes.SENDING_KEYS,
    batches.messages: ("json_vs_from_json",),
    batches.parser: ("parse_vs_from_json",),
    batches.arrays: ("json_rows_vs_explode",),
    streams.store: ("store_vs_ack",),
    senders.arrow: ("arrow_vs_released",),
    senders.rows: ("row_vs_released",),
    senders.varying_rows: ("row_varying_vs_fixed",),
    # The database starts last, because even an idle one takes CPU.
    batches.database: ("database_vs_java", "database_vs_released", "database_vs_jdbc"),
    batches.default: ("default_vs_jdbc", "default_vs_java", "default_vs_released"),
    batches.orders: tuple(batches.ORDERS),
    batches.upsert: ("upsert_vs_unchecked",),
    batches.replace: ("replace_100_vs_10", "replace_vs_append"),
    batches.rerun: ("replace_keys_vs_append", "replace_local_vs_append"),
    merges.merge: merges.KEYS,
    streams.small_batch: ("small_batch_vs_noop",),
    exact.micro_batches: exact.STREAM_KEYS,
    exact.bulk: ("exact_bulk_vs_direct",),
    streams.once: ("once_vs_keys",),
    tasks.small: ("server_cpu_200_vs_2", "many_tasks_vs_noop"),
    tasks.large: ("server_cpu_32_vs_2", "spark_cpu_vs_server", "kafka_shape_vs_java"),
    backlog.catch_up: ("catch_up_vs_batch",),
    backlog.far: ("far_catch_up_vs_stream",),
    senders.rows_into_table: ("row_database_vs_released",),
    senders.acknowledgement: ("ack_vs_released",),
    programs.rows: ("row_new_process_vs_released",),
    reads.read: ("read_vs_jdbc", "read_vs_released", "read_day_bytes"),
    reads.pushdown: ("group_vs_query", "join_bytes"),
    shapes.database: shapes.DATABASE_KEYS,
    running_job.warm: tuple(running_job.SIDES),
    job.with_view: ("view_job_vs_by_hand",),
    job.whole: ("job_vs_by_hand",),
}
"""The cases in the order in which they run, and the keys that each measures."""


def _keys(text: str) -> list[str]:
    keys = text.split(",")
    if unknown := [key for key in keys if key not in BARS]:
        raise argparse.ArgumentTypeError(f"no key {unknown[0]}; choose from {', '.join(BARS)}")
    return keys


def arguments(given: list[str]) -> tuple[argparse.Namespace, list[str]]:
    """Returns the options, and the arguments that are JMH's."""
    parser = argparse.ArgumentParser(prog="make bench", description=__doc__, allow_abbrev=False)
    which = parser.add_mutually_exclusive_group()
    which.add_argument("--only", type=_keys, metavar="KEY[,KEY]", help=", ".join(BARS))
    which.add_argument(
        "--all", action="store_true", help="every key, not only the published ones; over an hour"
    )
    length = parser.add_mutually_exclusive_group()
    length.add_argument(
        "--quick", action="store_true", help="few rows and rounds: a trial, not a measurement"
    )
    length.add_argument("--long", action="store_true", help="about four times the rounds")
    parser.add_argument(
        "--profile", action="store_true", help="after each case, profile our side with JFR"
    )
    parser.add_argument(
        "--write",
        action="store_true",
        help="put the figures into the README and the manual; needs a real server",
    )
    parser.add_argument(
        "--jmh",
        action="store_true",
        help="run the engine's JMH benchmarks instead; other arguments are for JMH",
    )
    chosen, rest = parser.parse_known_args(given)
    if unknown := [argument for argument in rest if argument.startswith("--")]:
        parser.error(f"unrecognized arguments: {' '.join(unknown)}")
    chosen.jmh = chosen.jmh or bool(rest)
    if chosen.jmh and (chosen.only or chosen.all or chosen.profile or chosen.write):
        parser.error(f"--only, --all, --profile and --write do not apply to JMH {' '.join(rest)}")
    if chosen.write and (chosen.quick or chosen.only or chosen.all or servers.scriptable()):
        parser.error("--write needs SERVER=real, without --quick, --only and --all")
    offered = BARS if chosen.all else report.PUBLISHED
    jdbc = [key for key in chosen.only or offered if key.endswith("_vs_jdbc")]
    if servers.kind() == "image" and not chosen.jmh and jdbc:
        parser.error(
            f"{jdbc[0]} cannot reach a container: set QUESTDB_JAR, or choose keys with --only"
        )
    chosen.only = chosen.only or list(offered)
    return chosen, rest


def measure(rig: Rig, wanted: Collection[str]) -> dict[str, Comparison]:
    """Runs the cases of the wanted keys. Returns the results in the order of the table."""
    results: dict[str, Comparison] = {}
    started = time.monotonic()
    for case, offered in CASES.items():
        if keys := [key for key in offered if key in wanted]:
            print(f"{time.monotonic() - started:.0f} s: {', '.join(keys)}", file=sys.stderr)
            results |= case(rig, keys)
    return {key: results[key] for key in BARS if key in results}


def write(results: report.Results, setting: str, repository: Path = REPOSITORY) -> None:
    """Puts the published results into the pages and their picture."""
    rows = report.rows_of({key: results[key] for key in report.PUBLISHED})
    docs = repository / "docs"
    image = "![The ratios of the table below, with their spreads](../images/bench.svg)"
    report.rewrite(docs / "performance.md", f"{report.for_users(rows)}\n\n{setting}")
    report.rewrite(docs / "internals/benchmarks.md", f"{image}\n\n{report.table(rows, False)}")
    report.rewrite(repository / "README.md", report.headlines(rows))
    picture.draw(rows, docs / "images/bench.svg")


def main() -> None:
    """Runs the benchmark."""
    chosen, for_jmh = arguments(sys.argv[1:])
    OUT.mkdir(parents=True, exist_ok=True)
    if chosen.jmh:
        print(json.dumps(jmh.measure(OUT, chosen.long, for_jmh)))
        return
    if chosen.profile:
        os.environ["JAVA_TOOL_OPTIONS"] = (
            f"{os.environ.get('JAVA_TOOL_OPTIONS', '')} {jfr.JVM_OPTIONS}"
        )
    effort = QUICK if chosen.quick else LONG if chosen.long else USUAL
    load = os.getloadavg()[0]
    # Slots need a real file system, and /tmp may be in memory.
    with (
        tempfile.TemporaryDirectory(dir=OUT) as work,
        Rig(Path(work), effort, chosen.profile) as rig,
    ):
        results = measure(rig, chosen.only)
    kind = "the test server, on" if servers.scriptable() else "a real server,"
    database = rig.database_version and f"{kind} QuestDB {rig.database_version}"
    rows, setting = report.rows_of(results), report.setting(database, load)
    picture.draw(rows, OUT / "bench.svg")
    rounds = json.dumps(results, default=asdict)
    (OUT / "rounds.json").write_text(rounds + "\n", encoding="utf-8")
    if chosen.write:
        write(results, setting)
    print(f"\n{report.table(rows)}\n\n{setting}\nThe picture is {OUT / 'bench.svg'}.")
    values = {key: found.value for key, found in results.items()}
    missed = [key for key, value in values.items() if not BARS[key].met(value)]
    print(json.dumps(values | {"missed": missed, "server": servers.kind()}))


if __name__ == "__main__":
    main()

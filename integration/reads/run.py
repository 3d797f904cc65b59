"""``make reads``: checks that a read gives the same answer as the same rows in Parquet.

A case is a question (:mod:`integration.reads.cases`) about a table, view or query (:mod:`integration.reads.sources`),
in one zone and by one way to read (:mod:`integration.reads.trial`). Then comes TPC-H (:mod:`integration.reads.tpch`).

Prints progress and differences to stderr, and one JSON line to stdout. Exits 0 if nothing differs.
"""

from __future__ import annotations

import argparse
import json
import math
import random
import signal
import sys
import tempfile
import time
from collections.abc import Sequence
from contextlib import ExitStack
from fnmatch import fnmatch
from pathlib import Path

from integration.kills.run import running_server, say
from integration.reads import tpch, trial
from integration.reads.sources import SOURCES
from tests.harness import class_archives, servers
from tests.harness.spark import fast_settings, session

TPCH = "tpch"


def _arguments(arguments: Sequence[str] | None) -> argparse.Namespace:
    parser = argparse.ArgumentParser(prog="reads", description=(__doc__ or "").splitlines()[0])
    parser.add_argument("--seed", type=int, default=random.SystemRandom().randrange(10_000))
    parser.add_argument("--cases", type=int, default=3000, help="at least so many (default: 3000)")
    names = [*SOURCES, TPCH]
    parser.add_argument(
        "--tables", default="*", help=f"names or patterns, with commas, of: {', '.join(names)}"
    )
    parser.add_argument("--show", type=int, default=10, help="differences to print per table")
    chosen = parser.parse_args(arguments)
    patterns = chosen.tables.split(",")
    for pattern in patterns:
        if not any(fnmatch(name, pattern) for name in names):
            parser.error(f"no table matches '{pattern}'; --help lists them")
    chosen.tables = [name for name in names if any(fnmatch(name, p) for p in patterns)]
    return chosen


def main(arguments: Sequence[str] | None = None) -> int:
    chosen = _arguments(arguments)
    signal.signal(signal.SIGTERM, lambda *_: sys.exit(143))
    class_archives.use_in_children()
    cases = differing = loaded = equal = 0
    with ExitStack() as stack:
        work = Path(stack.enter_context(tempfile.TemporaryDirectory(prefix="reads-")))
        server = stack.enter_context(running_server(work / "server"))
        spark = session("reads", work, settings=fast_settings() | {"spark.ui.enabled": "false"})
        stack.callback(spark.stop)
        say(f"{servers.kind()} {server.version()}, seed {chosen.seed}")
        sources = [source for source in trial.available(spark) if source.name in chosen.tables]
        if absent := set(chosen.tables) - {TPCH, *(source.name for source in sources)}:
            say(f"not applicable to this server or Spark: {', '.join(sorted(absent))}")
        each = math.ceil(chosen.cases / max(len(sources), 1))
        began = time.monotonic()
        for outcome in trial.run(spark, server, work, sources, chosen.seed, each):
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
                say(f'  to repeat: make reads SERVER={servers.kind()} ARGS="{again}"')
        if TPCH in chosen.tables:
            loaded, equal = tpch.run(spark, server, work / TPCH, say)
            say(f"{time.monotonic() - began:4.0f} s  {TPCH}: {loaded} loaded, {equal} equal")
    result = {"cases": cases, "differing": differing, "tpch_loaded": loaded, "tpch_equal": equal}
    print(json.dumps(result))
    complete = (loaded, equal) == (tpch.TABLES, tpch.QUERIES) if TPCH in chosen.tables else cases
    return 0 if complete and not differing else 1


if __name__ == "__main__":
    sys.exit(main())

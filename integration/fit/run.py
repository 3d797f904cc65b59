"""``make fit``: checks that each value is stored exactly or refused by name, whichever way it comes in.

A case is a pair of source type and column type (:mod:`integration.fit.pairs`), a way in (:mod:`integration.fit.ways`)
and a situation (:mod:`integration.fit.trial`). :mod:`integration.fit.oracle` says what must become of its rows.
:mod:`integration.fit.objects` adds Python's own values in columns of objects.
:mod:`integration.fit.agreement` sends one suite through every way in, and compares the ways with each other.

Prints progress and wrong rows to stderr, and one JSON line to stdout. Exits 0 if no row is wrong and no ways disagree.
"""

from __future__ import annotations

import argparse
import json
import random
import signal
import sys
import tempfile
import time
from collections.abc import Sequence
from contextlib import ExitStack
from functools import partial
from pathlib import Path

from integration.fit import objects, trial
from integration.fit.agreement import cases, compare
from integration.fit.verdict import Verdict
from integration.kills.run import running_server, say
from tests.harness import class_archives, servers
from tests.harness.spark import fast_settings, session

PARTS = ("pairs", "objects", "agreement")


def main(arguments: Sequence[str] | None = None) -> int:
    parser = argparse.ArgumentParser(prog="fit", description=(__doc__ or "").splitlines()[0])
    parser.add_argument("--seed", type=int, default=random.SystemRandom().randrange(10_000))
    parser.add_argument("--cases", type=int, help="draw about this many cases (default: all)")
    parser.add_argument(
        "--show", type=int, default=10, help="wrong rows to print per step and kind"
    )
    parser.add_argument("--only", nargs="+", choices=PARTS, default=PARTS, help="parts to run")
    chosen = parser.parse_args(arguments)
    signal.signal(signal.SIGTERM, lambda *_: sys.exit(143))
    class_archives.use_in_children()
    verdict = Verdict()
    with ExitStack() as stack:
        work = Path(stack.enter_context(tempfile.TemporaryDirectory(prefix="fit-")))
        server = stack.enter_context(running_server(work / "server"))
        spark = session("fit", work, settings=fast_settings() | {"spark.ui.enabled": "false"})
        stack.callback(spark.stop)
        say(f"{servers.kind()} {server.version()}, seed {chosen.seed}")
        draw = chosen.seed, chosen.cases
        steps = []
        if "pairs" in chosen.only:
            trials = trial.plan(*draw)
            steps += [(one[0], partial(trial.run, spark, server, work, one)) for one in trials]
        if "objects" in chosen.only:
            steps.append(("objects", partial(objects.run, server, objects.plan(*draw))))
        if "agreement" in chosen.only:
            steps.append(
                ("agreement", partial(compare.run, spark, server, work, cases.plan(*draw)))
            )
        for name, step in steps:
            began, before = time.monotonic(), verdict.summary()
            step(verdict)
            seconds = time.monotonic() - began
            say(f"{name:10}{seconds:5.1f} s; so far {verdict.rows} rows, {verdict.summary()}")
            for fault, lines in verdict.complaints().items():
                for line in lines[before[fault] :][: chosen.show]:
                    say(f"{fault}: {line}")
    print(json.dumps(verdict.summary()))
    return verdict.exit_status()


if __name__ == "__main__":
    sys.exit(main())

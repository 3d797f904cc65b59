"""``make fit``: checks that each value is stored exactly or refused by name, whichever way it comes in.

A case is a pair of source type and column type (:mod:`integration.fit.pairs`), a way in (:mod:`integration.fit.ways`)
and a situation (:mod:`integration.fit.trial`). :mod:`integration.fit.oracle` says what must become of its rows.

Prints progress and wrong rows to stderr, and one JSON line to stdout. Exits 0 if no row is wrong.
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
from pathlib import Path

from integration.fit import trial
from integration.fit.verdict import FAULTS, Verdict
from integration.kills.run import running_server, say
from tests.harness import class_archives, servers
from tests.harness.spark import fast_settings, session


def main(arguments: Sequence[str] | None = None) -> int:
    parser = argparse.ArgumentParser(prog="fit", description=(__doc__ or "").splitlines()[0])
    parser.add_argument("--seed", type=int, default=random.SystemRandom().randrange(10_000))
    parser.add_argument("--cases", type=int, help="draw about this many cases (default: all)")
    parser.add_argument(
        "--show", type=int, default=10, help="wrong rows to print per step and kind"
    )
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
        for one in trial.plan(chosen.seed, chosen.cases):
            began, before = time.monotonic(), verdict.summary()
            trial.run(spark, server, work, one, verdict)
            seconds = time.monotonic() - began
            say(f"{one[0]:8}{seconds:5.1f} s; so far {verdict.rows} rows, {verdict.summary()}")
            for fault, lines in verdict.faults.items():
                for line in lines[before[fault] :][: chosen.show]:
                    say(f"{fault}: {line}")
    result = verdict.summary()
    print(json.dumps(result))
    return 1 if any(result[fault] for fault in FAULTS) else 0


if __name__ == "__main__":
    sys.exit(main())

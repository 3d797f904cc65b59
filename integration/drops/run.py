"""``make drops``: changes tables while lanes write to them, and checks that no acknowledged row is lost.

Each round runs one event at a random moment, while ``ack`` and ``store`` lanes write to the table. See
:mod:`integration.drops.rounds` for the events and :mod:`integration.drops.verdict` for the required rows. A server can
acknowledge rows that it discards; ``acks_rejected`` counts the OKs that the engine rejected.

Prints progress to stderr and one JSON line to stdout. Exits 0 if all rows are intact, no lane failed, and the engine
rejected at least one OK. A run without a rejection proves nothing, except on a server like 10.1 or 10.2, which
acknowledges no discarded rows.
"""

from __future__ import annotations

import argparse
import json
import random
import shutil
import signal
import sys
import tempfile
import time
from collections import Counter
from collections.abc import Iterator, Sequence
from contextlib import ExitStack, contextmanager
from pathlib import Path
from typing import Any

from integration.drops import rounds
from integration.drops.lanes import Lane
from integration.drops.rounds import Plan
from integration.drops.verdict import existing, judge
from integration.kills.run import running_server, say
from tests.harness.database import QuestDb
from tests.harness.server import REPOSITORY
from tests.harness.servers import kind, like

KEPT = REPOSITORY / "build/drops"
MODES = ("ack", "ack", "store", "store")
"""The commit mode of each lane."""
NONE_ALLOWED = (
    "lost",
    "altered",
    "unexpected_duplicates",
    "frames_dropped",
    "lanes_ended",
)


def main(arguments: Sequence[str] | None = None) -> int:
    parser = argparse.ArgumentParser(prog="drops", description=(__doc__ or "").splitlines()[0])
    parser.add_argument("--rounds", type=int, default=200)
    parser.add_argument("--seed", type=int, default=random.SystemRandom().randrange(10_000))
    parser.add_argument(
        "--fail-fast", action="store_true", help="stop after the first round that loses a row"
    )
    chosen = parser.parse_args(arguments)
    signal.signal(signal.SIGTERM, lambda *_: sys.exit(143))
    KEPT.mkdir(parents=True, exist_ok=True)
    work = Path(tempfile.mkdtemp(prefix="run-", dir=KEPT))
    try:
        with running_server(work / "server") as server:
            result = run_all(server, work / "slots", chosen.seed, chosen.rounds, chosen.fail_fast)
    finally:
        shutil.rmtree(work, ignore_errors=True)
    print(json.dumps(result))
    bad = any(result[name] for name in NONE_ALLOWED)
    untested = like() == "july" and not result["acks_rejected"]
    return 1 if bad or untested else 0


def run_all(
    questdb: QuestDb, sf_dir: Path, seed: int, rounds: int, fail_fast: bool
) -> dict[str, Any]:
    """Runs all rounds against one server and returns the totals."""
    began = time.monotonic()
    total: Counter[str] = Counter()
    version = questdb.version()
    say(f"{kind()} {version}, seed {seed}")
    with running_lanes(questdb, sf_dir) as lanes:
        for number in range(rounds):
            total += run_one(questdb, lanes, Plan.of(seed, number, len(lanes)))
            total["rounds"] += 1
            if fail_fast and total["lost"]:
                break
    for lane in lanes:
        total += lane.counts
    return {
        "server": kind(),
        "version": version,
        "like": like(),
        "seed": seed,
        **{
            name: total[name]
            for name in ("rounds", "rows", *NONE_ALLOWED, "nulled", "acks_rejected")
        },
        "seconds": round(time.monotonic() - began, 1),
    }


@contextmanager
def running_lanes(questdb: QuestDb, sf_dir: Path) -> Iterator[list[Lane]]:
    """Opens the lanes, which all rounds share."""
    with ExitStack() as stack:
        lanes = []
        for number, mode in enumerate(MODES):
            lane = Lane(number, questdb.addr, sf_dir if mode == "store" else None)
            stack.callback(lane.close)
            lanes.append(lane)
        yield lanes


def run_one(questdb: QuestDb, lanes: Sequence[Lane], plan: Plan) -> Counter[str]:
    """Runs and reports one round and returns its counts. Drops its tables and replaces failed senders."""
    parts = rounds.run(questdb, lanes, plan)
    verdict = judge(questdb, plan, parts)
    counts = verdict.counts
    say(
        f"{plan.number + 1:>5}  {plan.event.value:<12} {'with' if plan.keyed else 'without':>7} keys"
        f" {counts['rows']:>7} rows, lost {counts['lost']}, altered {counts['altered']}"
    )
    for text in verdict.examples:
        say(f"       {text}")
    for part in parts:
        if part.problem is not None:
            say(f"       lane {part.lane.number} ({part.lane.mode}) has ended: {part.problem}")
            counts["lanes_ended"] += 1
            part.lane.renew()
    for table in existing(questdb, plan):
        questdb.sql(f"DROP TABLE '{table}'")
    return counts


if __name__ == "__main__":
    sys.exit(main())

"""Changes tables while lanes write to them, and checks that no acknowledged row is lost.

Each round runs one event at a random moment, while ``ack`` and ``store`` lanes write to the table. See
:mod:`.rounds` for the events and :mod:`.rows` for the required rows. A server can
acknowledge rows that it discards; ``acks_rejected`` counts the OKs that the engine rejected.

A run without a rejection proves nothing and fails, except on a server like 10.1 or 10.2, which acknowledges no
discarded rows.
"""

from __future__ import annotations

import argparse
from collections import Counter
from collections.abc import Sequence
from contextlib import ExitStack

from integration.proofs.drops import rounds, rows
from integration.proofs.drops.lanes import Lane
from integration.proofs.drops.rounds import Plan
from integration.proofs.runner import Run, seeded
from tests.harness.database import QuestDb
from tests.harness.reports import say

MODES = ("ack", "ack", "store", "store")
"""The commit mode of each lane."""


def arguments(parser: argparse.ArgumentParser) -> None:
    seeded(parser)
    parser.add_argument("--rounds", type=int, default=200)
    parser.add_argument(
        "--fail-fast", action="store_true", help="stop after the first round that loses a row"
    )


def prove(run: Run) -> None:
    options, verdict = run.options, run.verdict
    server, lanes = run.server(), []
    verdict.figures |= {"nulled": 0}
    verdict.none_of("lost", "altered", "unexpected_duplicates", "frames_dropped", "lanes_ended")
    verdict.at_least({"acks_rejected": int(server.acknowledges_discarded_rows())})
    with ExitStack() as stack:
        for number, mode in enumerate(MODES):
            lanes.append(Lane(number, server.addr, run.work / "slots" if mode == "store" else None))
            stack.callback(lanes[-1].close)
        for number in range(options.rounds):
            verdict.add(
                {"rounds": 1, **_round(server, lanes, Plan.of(options.seed, number, len(lanes)))}
            )
            if options.fail_fast and verdict.figures["lost"]:
                break
    for lane in lanes:
        verdict.add(lane.counts)


def _round(questdb: QuestDb, lanes: Sequence[Lane], plan: Plan) -> Counter[str]:
    """Runs and reports one round and returns its counts. Drops its tables and replaces failed senders."""
    writers = rounds.run(questdb, lanes, plan)
    counts = rows.compare(questdb, plan, writers)
    say(
        f"{plan.number + 1:>5}  {plan.event.value:<12} {'with' if plan.keyed else 'without':>7} keys"
        f" {counts['rows']:>7} rows, lost {counts['lost']}, altered {counts['altered']}"
    )
    for mode, lane, writer in zip(MODES, lanes, writers, strict=True):
        if writer.problem is not None:
            say(f"       a lane with {mode} has ended: {writer.problem}")
            counts["lanes_ended"] += 1
            lane.renew()
    for table in rows.existing(questdb, plan):
        questdb.sql(f"DROP TABLE '{table}'")
    return counts

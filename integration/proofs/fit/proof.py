"""Checks that each value is stored exactly or refused by name, whichever way it comes in.

A case is a pair of source type and column type (:mod:`.pairs`), a way in (:mod:`.ways`)
and a situation (:mod:`.trial`). :mod:`.oracle` says what must become of its rows.
:mod:`.objects` adds Python's own values in columns of objects.
:mod:`.agreement` sends one suite through every way in, and compares the ways with each other.
"""

from __future__ import annotations

import argparse
from functools import partial

from integration.proofs.fit import objects, trial
from integration.proofs.fit.agreement import cases, compare
from integration.proofs.fit.findings import Findings
from integration.proofs.runner import Run, seeded
from tests.harness.reports import say
from tests.harness.spark import fast_settings

PARTS = ("pairs", "objects", "agreement")


def arguments(parser: argparse.ArgumentParser) -> None:
    seeded(parser)
    parser.add_argument("--cases", type=int, help="draw about this many cases (default: all)")
    parser.add_argument(
        "--show", type=int, default=10, help="wrong rows to print per step and kind"
    )
    parser.add_argument("--only", nargs="+", choices=PARTS, default=PARTS, help="parts to run")


def prove(run: Run) -> None:
    options, findings = run.options, Findings()
    run.verdict.none_of(*findings.complaints())
    server, spark = run.server(), run.spark(fast_settings())
    draw = options.seed, options.cases
    steps = []
    if "pairs" in options.only:
        steps += [
            (one[0], partial(trial.run, spark, server, run.work, one)) for one in trial.plan(*draw)
        ]
    if "objects" in options.only:
        steps.append(("objects", partial(objects.run, server, objects.plan(*draw))))
    if "agreement" in options.only:
        steps.append(
            ("agreement", partial(compare.run, spark, server, run.work, cases.plan(*draw)))
        )
    for name, step in steps:
        before = findings.summary()
        run.verdict.attempt(name, partial(step, findings))
        run.verdict.figures |= findings.summary()
        say(f"so far {findings.rows} rows, {findings.summary()}")
        for fault, lines in findings.complaints().items():
            for line in lines[before[fault] :][: options.show]:
                say(f"{fault}: {line}")

"""Runs the product on Windows under Wine, on ARM under QEMU, and on a Spark whose internals fail.

The emulators come from Debian's packages and stay in ``build/platforms``. Nothing else on the machine changes.
The figures of a part that did not run are null.
"""

from __future__ import annotations

import argparse
from collections.abc import Callable
from functools import partial
from importlib import import_module

from integration.proofs.runner import Run

PARTS = ("windows", "arm", "internals")
"""Each is a module with ``prove(run)``, whose run has a folder and processes of its own."""
MIN_PASSED = {"windows": 6, "arm": 3}
MAX_INTERNALS = {"internals_fatal": 10, "internals_silent": 0}


def arguments(parser: argparse.ArgumentParser) -> None:
    parser.add_argument("--only", nargs="+", choices=PARTS, default=PARTS, help="parts to run")


def prove(run: Run) -> None:
    verdict = run.verdict
    verdict.figures |= {f"{part}_passed": None for part in MIN_PASSED}
    verdict.none_of("failed")
    verdict.at_most(MAX_INTERNALS)
    for part in PARTS:
        if part not in run.options.only:
            continue
        if part in MIN_PASSED:
            verdict.at_least({f"{part}_passed": MIN_PASSED[part]})
        _attempt(run, part, partial(_prove, run, part))


def check(run: Run, part: str, name: str, test: Callable[[], object]) -> None:
    """Counts a test as ``PART_passed``, or as ``failed`` if it raises."""
    run.verdict.add({f"{part}_passed": int(_attempt(run, f"{part}: {name}", test))})


def _attempt(run: Run, name: str, test: Callable[[], object]) -> bool:
    results: list[object] = []
    run.verdict.attempt(name, lambda: results.append(test()))
    run.verdict.add({"failed": 0 if results else 1})
    return bool(results)


def _prove(whole: Run, part: str) -> None:
    with Run(["platforms"], whole.options, whole.work / part) as run:
        run.work.mkdir()
        run.verdict = whole.verdict
        import_module(f"{__package__}.{part}").prove(run)

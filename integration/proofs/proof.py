"""Runs a short sample of every long proof, or of those that are named.

A sample passes if its proof holds and reports some work. A failure does not stop the others. Each sample's output goes
to ``build/proofs``.
"""

from __future__ import annotations

import argparse
import contextlib
import json
import time
from collections.abc import Mapping, Sequence
from pathlib import Path

from integration.proofs.container import engine
from integration.proofs.runner import WORK, Run
from integration.proofs.samples import SAMPLES, Sample
from integration.proofs.verdict import Verdict
from tests.harness.processes import bounded
from tests.harness.reports import say

LIMIT_SECONDS = 900
SHOWN_LINES = 20


def arguments(parser: argparse.ArgumentParser) -> None:
    parser.add_argument("names", nargs="*", help=f"any of {', '.join(SAMPLES)}; default: all")


def obstacle(options: argparse.Namespace) -> str | None:
    if unknown := [name for name in options.names if name not in SAMPLES]:
        return f"no such proof: {', '.join(unknown)}; choose from {', '.join(SAMPLES)}"
    return None


def prove(run: Run) -> None:
    run.enter_context(engine.left_as_found())
    run_all({name: SAMPLES[name] for name in run.options.names or SAMPLES}, WORK, run.verdict)


def run_all(samples: Mapping[str, Sample], logs: Path, verdict: Verdict) -> None:
    """Runs the samples in turn."""
    failed, seconds = [], {}
    for name, sample in samples.items():
        log, began = logs / f"{name}.log", time.monotonic()
        status, output = bounded(sample.command(name), log, LIMIT_SECONDS)
        seconds[name] = round(time.monotonic() - began, 1)
        problem = _problem(sample, status, output.splitlines())
        say(f"{name:14}{seconds[name]:>7.1f} s  {'FAILED' if problem else 'passed'}")
        if problem:
            failed.append(name)
            verdict.fail(f"{name}: {problem}; see {log}")
            say("\n".join(f"    {line}" for line in output.splitlines()[-SHOWN_LINES:]))
    verdict.figures |= {"proofs": len(samples), "failed": failed, "seconds_by_proof": seconds}


def _problem(sample: Sample, status: int | None, lines: Sequence[str]) -> str:
    if status is None:
        return f"not done within {LIMIT_SECONDS} s"
    if status:
        return f"exit status {status}"
    for line in reversed(lines):
        with contextlib.suppress(ValueError):
            if isinstance(result := json.loads(line), dict):
                return "" if result.get(sample.work) else f"its JSON line has no {sample.work}"
    return "it printed no JSON line"

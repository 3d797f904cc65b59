"""Runs a short sample of every long proof, or of those that are named. ``SERVER`` selects the server.

A sample passes if its proof holds and reports some work. A failure does not stop the others. Each sample's output goes
to ``build/proofs``. Prints the seconds of each to stderr, and one JSON line to stdout. Exits 0 if all pass.
"""

from __future__ import annotations

import argparse
import contextlib
import json
import os
import signal
import subprocess
import sys
import time
from collections.abc import Mapping, Sequence
from pathlib import Path

from integration.container import engine
from integration.proofs.samples import SAMPLES, Sample
from tests.harness import servers
from tests.harness.reports import REPOSITORY, say

LOGS = REPOSITORY / "build/proofs"
LIMIT_SECONDS = 900
END_SECONDS = 60
"""How long an interrupted proof may take to remove its containers and processes."""
SHOWN_LINES = 20


def main(arguments: Sequence[str] | None = None) -> int:
    parser = argparse.ArgumentParser(prog="proofs", description=(__doc__ or "").splitlines()[0])
    parser.add_argument("names", nargs="*", help=f"any of {', '.join(SAMPLES)}; default: all")
    names = parser.parse_args(arguments).names or list(SAMPLES)
    if unknown := [name for name in names if name not in SAMPLES]:
        parser.error(f"no such proof: {', '.join(unknown)}; choose from {', '.join(SAMPLES)}")
    signal.signal(signal.SIGTERM, lambda *_: sys.exit(143))
    with engine.left_as_found():
        return run_all({name: SAMPLES[name] for name in names}, LOGS)


def run_all(samples: Mapping[str, Sample], logs: Path) -> int:
    """Runs the samples in turn and prints the results. Returns the exit status."""
    logs.mkdir(parents=True, exist_ok=True)
    failed, seconds = [], {}
    for name, sample in samples.items():
        log, began = logs / f"{name}.log", time.monotonic()
        status = bounded(sample.command(name), log)
        seconds[name] = round(time.monotonic() - began, 1)
        lines = log.read_text(encoding="utf-8", errors="replace").splitlines()
        problem = _problem(sample, status, lines)
        verdict = f"FAILED: {problem}; see {log}" if problem else "passed"
        say(f"{name:14}{seconds[name]:>7.1f} s  {verdict}", sys.stderr)
        if problem:
            failed.append(name)
            say("\n".join(f"    {line}" for line in lines[-SHOWN_LINES:]), sys.stderr)
    result = {
        "server": servers.kind(),
        "proofs": len(samples),
        "failed": failed,
        "seconds": round(sum(seconds.values()), 1),
        "seconds_by_proof": seconds,
    }
    print(json.dumps(result))
    return 1 if failed else 0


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


def bounded(command: Sequence[str], log: Path) -> int | None:
    """Runs a command with its output in ``log``. Returns its exit status, or None if it ran out of time."""
    with log.open("wb") as output:
        process = subprocess.Popen(
            command,
            cwd=REPOSITORY,
            stdin=subprocess.DEVNULL,
            stdout=output,
            stderr=subprocess.STDOUT,
            start_new_session=True,
        )
    try:
        return process.wait(LIMIT_SECONDS)
    except subprocess.TimeoutExpired:
        return None
    finally:
        # A proof cleans up after Ctrl-C, and make waits for it.
        with contextlib.suppress(ProcessLookupError, subprocess.TimeoutExpired):
            os.killpg(process.pid, signal.SIGINT)
            process.wait(END_SECONDS)
        with contextlib.suppress(ProcessLookupError):
            os.killpg(process.pid, signal.SIGKILL)
        process.wait()


if __name__ == "__main__":
    sys.exit(main())

"""Runs all scenarios against QuestDB in a container. Other arguments go to pytest, as in ``ARGS="-k sigkill"``.

The counts are also saved in ``build/integration.json``.
"""

from __future__ import annotations

import argparse
import json
import os
import sys
from collections.abc import Iterator
from pathlib import Path
from typing import Any

from integration.proofs.runner import Run
from tests.harness import class_archives
from tests.harness.processes import STDERR, Group
from tests.harness.reports import REPOSITORY, say

PASSES_ON = True
REPORT = Path(os.environ.get("QUESTDB_SF_REPORT") or REPOSITORY / "build/integration.json")
SUMS = ("fed", "lost", "altered", "unexpected_duplicates", "duplicates")


def arguments(parser: argparse.ArgumentParser) -> None:
    parser.add_argument("--short", action="store_true", help="feed 300 rows in place of 2,000")


def prove(run: Run) -> None:
    run.verdict.none_of("failed")
    REPORT.unlink(missing_ok=True)
    class_archives.use_in_children()
    pytest = [sys.executable, "-m", "pytest", "-v", "-rN", "--timeout=600"]
    command = [*pytest, "integration/proofs/container/test_container.py", *run.options.others]
    short = {"QUESTDB_SF_SHORT": "1"} if run.options.short else {}
    status = Group(command, STDERR, short).finish(None)
    lines = json.loads(REPORT.read_text(encoding="utf-8")) if REPORT.exists() else []
    for text in table(lines):
        say(text)
    # A scenario that failed before its comparison has no counts.
    run.verdict.figures |= {
        "scenarios": len({line["scenario"] for line in lines}),
        "runs": len(lines),
        **{name: sum(line.get(name, 0) for line in lines) for name in SUMS},
        "failed": sum(not line.get("passed") for line in lines) or int(status != 0),
    }


def table(lines: list[dict[str, Any]]) -> Iterator[str]:
    """Yields one line per scenario and mode. Row counts come from SQL, frame counts from the sink."""
    columns = [
        ("scenario", "scenario", -24),
        ("mode", "commit_on", -5),
        ("fed", "fed", 5),
        ("with keys", "with_keys", 10),
        ("differing", "differing", 10),
        ("without keys", "without_keys", 13),
        ("lost", "lost", 5),
        ("altered", "altered", 8),
        ("twice", "duplicates", 6),
        ("may be", "duplicates_expected_up_to", 7),
        ("unacked frames", "unacked_frames", 15),
        ("of them sent", "on_their_way", 13),
        ("replayed", "frames_replayed", 9),
        ("s", "seconds", 7),
    ]
    yield " ".join(f"{title:{'<' if w < 0 else '>'}{abs(w)}}" for title, _, w in columns)
    for line in lines:
        cells = (f"{line.get(key, '-')!s:{'<' if w < 0 else '>'}{abs(w)}}" for _, key, w in columns)
        yield " ".join(cells) + ("" if line.get("passed") else "  FAILED")
    yield "with keys: rows in the table; differing: rows that are missing, altered or duplicated"
    yield "without keys: rows in the table; twice: duplicates; may be: duplicates that replays allow"

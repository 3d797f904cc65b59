"""``make integration``: runs all scenarios against QuestDB in a container. Prints a table, then one JSON line.

``ARGS`` are passed to pytest, e.g. ``ARGS="-k sigkill"``, except ``--short``, which feeds 300 rows in place of 2,000.
The counts are also saved in ``build/integration.json``.
"""

from __future__ import annotations

import json
import os
import signal
import subprocess
import sys
from collections.abc import Iterator
from pathlib import Path
from typing import Any

from tests.harness import class_archives

REPOSITORY = Path(__file__).resolve().parents[2]
REPORT = Path(os.environ.get("QUESTDB_SF_REPORT") or REPOSITORY / "build/integration.json")
SUMS = ("fed", "lost", "altered", "unexpected_duplicates", "duplicates")


def main() -> int:
    signal.signal(signal.SIGTERM, lambda *_: sys.exit(143))
    REPORT.unlink(missing_ok=True)
    class_archives.use_in_children()
    if "--short" in sys.argv:
        os.environ["QUESTDB_SF_SHORT"] = "1"
    status = run_pytest([argument for argument in sys.argv[1:] if argument != "--short"])
    lines = json.loads(REPORT.read_text(encoding="utf-8")) if REPORT.exists() else []
    for text in table(lines):
        print(text, file=sys.stderr)
    print(json.dumps(summary(lines, status)))
    return status


def run_pytest(arguments: list[str]) -> int:
    """Runs pytest and returns its exit status. On interrupt, waits for it to stop its containers and processes."""
    command = [
        sys.executable,
        "-m",
        "pytest",
        "-v",
        "-rN",
        "--timeout=600",
        "integration/container/test_container.py",
    ]
    process = subprocess.Popen(
        [*command, *arguments],
        cwd=REPOSITORY,
        stdout=sys.stderr,  # stdout is reserved for the JSON line
        start_new_session=True,  # Ctrl-C reaches pytest only once, forwarded below
    )
    try:
        return process.wait()
    except BaseException:
        process.send_signal(signal.SIGINT)
        process.wait()
        raise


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


def summary(lines: list[dict[str, Any]], status: int) -> dict[str, Any]:
    """Returns the JSON summary. A scenario that failed before verification contributes no row counts."""
    return {
        "scenarios": len({line["scenario"] for line in lines}),
        "runs": len(lines),
        **{name: sum(line.get(name, 0) for line in lines) for name in SUMS},
        "failed": sum(not line.get("passed") for line in lines) or int(status != 0),
        "seconds": round(sum(line.get("seconds", 0) for line in lines), 1),
    }


if __name__ == "__main__":
    sys.exit(main())

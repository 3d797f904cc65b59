"""Runs test programs with a time limit and reads their JUnit reports."""

from __future__ import annotations

import os
import platform
import signal
import subprocess
import sys
import threading
from collections.abc import Iterator, Sequence
from dataclasses import dataclass, field
from pathlib import Path
from typing import TextIO
from xml.etree import ElementTree

from tests.harness.skips import is_expected

REPOSITORY = Path(__file__).resolve().parents[2]


OUTCOMES = {"skipped": "skipped", "failure": "failed", "error": "failed"}
"""Maps a child element of a JUnit XML test case to its outcome. A passing test has none of them."""

LONGEST_REASON = 500
"""Maximum length of a failure message in a summary, in characters."""


@dataclass
class Tally:
    """The pass and skip counts and the failures of one part of a run."""

    passed: int = 0
    skipped: int = 0
    failures: list[str] = field(default_factory=list)

    def check(self, name: str, good: bool) -> None:
        """Counts a check that is not a test."""
        if good:
            self.passed += 1
        else:
            self.failures.append(name)


@dataclass(frozen=True)
class Case:
    """One test case in a report."""

    where: str
    """Its class or module."""
    name: str
    outcome: str
    """``passed``, ``failed`` or ``skipped``."""
    reason: str
    """Why it failed or was skipped; empty when it passed."""
    seconds: float
    properties: dict[str, str] = field(default_factory=dict)
    """What the test recorded."""


def cases(folder: Path) -> Iterator[Case]:
    """Yields the test cases of all JUnit XML reports in a folder."""
    for report in sorted(folder.glob("*.xml")):
        for case in ElementTree.parse(report).getroot().iter("testcase"):
            outcome, reason = "passed", ""
            for element in case:
                if element.tag in OUTCOMES:
                    outcome, reason = OUTCOMES[element.tag], _reason(element)
            yield Case(
                case.get("classname", ""),
                case.get("name", ""),
                outcome,
                reason,
                float(case.get("time", 0)),
                {found.attrib["name"]: found.attrib["value"] for found in case.iter("property")},
            )


def _reason(outcome: ElementTree.Element) -> str:
    """JUnit, and pytest for a whole module, put the reason of a skip into the element's text."""
    message = outcome.get("message", "")
    return (outcome.text or "") if message in ("", "collection skipped") else message


def short(reason: str) -> str:
    """Collapses a failure message to one line and truncates it."""
    return " ".join(reason.split())[:LONGEST_REASON]


def read_reports(folder: Path, what: str, tally: Tally) -> int:
    """Adds all test cases in a folder to ``tally`` and returns their count. An unexpected skip is a failure."""
    count = 0
    for case in cases(folder):
        count += 1
        told = f"{what} {case.where}.{case.name}: {short(case.reason)}"
        if case.outcome == "passed":
            tally.passed += 1
        elif case.outcome == "failed":
            tally.failures.append(told)
        elif is_expected(told):
            tally.skipped += 1
        else:
            tally.failures.append(f"{told} (a skip that tests/harness/skips.py does not expect)")
    return count


def say(text: str, out: TextIO | None = None) -> None:
    """Prints a progress line and flushes it, to keep it in order with the output of child processes."""
    print(f"{text}\n", end="", file=out, flush=True)  # One write: threads must not mix lines.


_RUNNING: set[subprocess.Popen[str]] = set()
"""The processes that :func:`run` is waiting for."""


def signal_group(group: int, number: int) -> bool:
    """Signals a process group. Returns whether any process was there to get the signal."""
    try:
        os.killpg(group, number)
    except ProcessLookupError:
        return False
    except PermissionError:
        if platform.system() != "Darwin":
            raise
        return False  # This is how macOS answers for a group of zombies.
    return True


def end_all() -> None:
    """Kills every process that :func:`run` is waiting for, including its children."""
    for process in list(_RUNNING):
        signal_group(process.pid, signal.SIGKILL)


def run(
    command: Sequence[str | Path],
    limit_seconds: float,
    keep_output: bool = False,
    out: TextIO | None = None,
    directory: Path = REPOSITORY,
) -> tuple[int, str]:
    """Runs a program and its children with a time limit. Returns the exit status and, if kept, the output.

    Any thread may call this. For calls outside the main thread, use :func:`end_all` to stop the program on Ctrl-C.

    :param out: output stream, stdout by default
    :param directory: working directory
    """
    out = out or sys.stdout
    process = subprocess.Popen(
        [str(part) for part in command],
        cwd=directory,
        stdout=subprocess.PIPE if keep_output else out,
        stderr=subprocess.STDOUT,
        text=True,
        start_new_session=True,
    )
    output: list[str] = []
    killed = False

    def end() -> None:
        nonlocal killed
        killed = True
        signal_group(process.pid, signal.SIGKILL)

    timer = threading.Timer(limit_seconds, end)
    timer.daemon = True
    timer.start()
    _RUNNING.add(process)
    try:
        for line in process.stdout or ():
            output.append(line)
            out.write(line)
            out.flush()
        status = process.wait()
    except BaseException:
        end()
        raise
    finally:
        timer.cancel()
        _RUNNING.discard(process)
    if killed:
        say(f"stopped: not done within {limit_seconds:.0f} s", out)
    return status, "".join(output)

"""The command ``questdb-sf verify``. It shows the events of ``org.questdbsf.verify.VerifyCommand``."""

from __future__ import annotations

import argparse
import contextlib
import json
import subprocess
import sys
import threading
import time
from collections import Counter
from collections.abc import Iterator
from typing import Any, TextIO

import questdb_sf
from questdb_sf._engine import commands
from questdb_sf._text import output
from questdb_sf._trial import signals
from questdb_sf.errors import ErrorCode, QuestDBSfError, SetupError

_COLOURS = {"works": "good", "fails": "bad", "not tried": "warning"}
_LABELS = {
    "expected": "expected",
    "came": "actual",
    "server_reason": "server",
    "avoid": "avoid",
    "grant": "grant",
}
"""The details of a feature, by their keys in the report."""
_INDENT = " " * 11
_POLL_SECONDS = 0.1


def verify(options: argparse.Namespace) -> int:
    """Returns 0 if each feature works or is not offered, 1 if not, and 128 plus the number of a signal."""
    request = {
        "only": [name.strip() for names in options.only for name in names.split(",")],
        "anonymous": options.json,
    }
    server = commands.connect_string(options.server)
    screen = sys.stderr if options.json else sys.stdout
    report: dict[str, Any] = {"version": questdb_sf.__version__, "features": []}
    began = time.monotonic()
    try:
        with signals.deferred(), _running(server, request) as process:
            _follow(process, report, screen)
            report["seconds"] = round(time.monotonic() - began, 1)
            _show_end(report, screen)
            if options.json:
                print(json.dumps(report, indent=2))
            signals.check()
    except signals.Interrupted as signal:
        return signal.status
    except BrokenPipeError:  # the run has stopped early, which must not pass for a success
        return 1
    return 0 if report["passed"] else 1


@contextlib.contextmanager
def _running(server: str, request: dict[str, Any]) -> Iterator[subprocess.Popen[bytes]]:
    """The end of its input tells the JVM to drop its tables, so it does that even if this process is killed."""
    with commands.start_verify(server) as process:
        assert process.stdin is not None
        with contextlib.suppress(OSError):  # the JVM has ended, as its output will show
            process.stdin.write(json.dumps(request).encode() + b"\n")
        threading.Thread(target=_pass_signal_on, args=(process,), daemon=True).start()
        yield process


def _pass_signal_on(process: subprocess.Popen[bytes]) -> None:
    assert process.stdin is not None
    try:
        while not process.stdin.closed:
            signals.check()
            time.sleep(_POLL_SECONDS)
    except signals.Interrupted:
        process.stdin.close()


def _follow(process: subprocess.Popen[bytes], report: dict[str, Any], screen: TextIO) -> None:
    """Shows each event as it comes, and adds it to the report."""
    assert process.stdout is not None
    for line in process.stdout:
        if not line.startswith(b'{"'):  # the JVM prints its own warnings here
            output.say(line.decode(errors="replace").rstrip(), sys.stderr)
            continue
        ((kind, event),) = json.loads(line).items()
        if kind == "error":
            raise QuestDBSfError(ErrorCode(event["code"]), event["message"])
        if kind == "end":
            report.update(event)
            return
        if kind == "plan":
            report.update(event)
            _show_plan(event, screen)
        else:
            report["features"].append(event)
            _show_feature(event, screen)
        screen.flush()
    raise SetupError(
        ErrorCode.JAVA_MISSING,
        f"the engine process exited with status {process.wait()} before its report was complete; "
        "see its output above. The next run lists any tables that remain",
    )


def _show_plan(plan: dict[str, Any], screen: TextIO) -> None:
    for line in (
        f"Testing questdb-sf {questdb_sf.__version__} on {plan['server']}.",
        f"The test creates and drops small tables and views named {plan['table_prefix']}*.",
        "It suspends two of them for up to two seconds. It changes no other table and no setting.",
        f"It needs up to {plan['disk_mib']} MiB of the server's disk, with QuestDB's default file sizes.",
    ):
        output.say(line, screen)
    _show_drops(
        "Found tables of another run. If that run has ended, drop them with:",
        plan["left_by_other_runs"],
        screen,
    )
    print(file=screen)


def _show_drops(title: str, statements: list[str], screen: TextIO) -> None:
    if statements:
        output.say(title, screen)
    for statement in statements:
        output.say(f"    {statement};", screen)


def _show_feature(feature: dict[str, Any], screen: TextIO) -> None:
    status = feature["status"]
    label = output.paint(status.ljust(len(_INDENT)), _COLOURS[status], output.coloured(screen))
    print(f"{label}{feature['name']}: {feature.get('reason', feature['claim'])}", file=screen)
    for key, title in _LABELS.items():
        if key in feature:
            output.say(f"{_INDENT}{title}: {feature[key]}", screen)
    for known in feature["known_faults"]:
        output.say(f"{_INDENT}known issue: {known['fault']}", screen)
        output.say(f"{_INDENT}workaround: {known['guard']}", screen)


def _show_end(report: dict[str, Any], screen: TextIO) -> None:
    print("\nThis command does not test:", file=screen)
    for subject in report["cannot_try"]:
        output.say(f"    {subject}", screen)
    print(file=screen)
    _show_drops("Some tables of this run may remain. Drop them with:", report["left"], screen)
    counts = Counter(feature["status"] for feature in report["features"])
    verdict = "Passed" if report["passed"] else "Failed"
    if report["stopped"]:
        verdict = "Stopped"
    tables = "" if report["left"] else " All tables of this run were dropped."
    output.say(
        f"{verdict} after {report['seconds']:.0f} s: {counts['works']} worked, {counts['fails']} failed, "
        f"{counts['not tried']} not tried.{tables}",
        screen,
    )

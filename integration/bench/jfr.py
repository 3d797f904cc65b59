"""Profiles a contender with Java Flight Recorder, and prints where this project's share of the samples lies."""

from __future__ import annotations

import re
import subprocess
import sys
import time
from collections import Counter
from typing import Any

from integration.bench.rig import OUT
from integration.bench.rounds import Contender

JVM_OPTIONS = "-XX:+UnlockDiagnosticVMOptions -XX:+DebugNonSafepoints"
"""Without these, samples in inlined code go to the wrong method."""
_EVENTS = {
    "jdk.ExecutionSample": "in Java",
    "jdk.NativeMethodSample": "in system calls, waits included",
}
_SECONDS = 8
_OURS = "org.questdbsf."
_ACCESSORS = ".LittleEndian."
"""Their samples count for their callers."""
_LINES = 14


def profile(jvm: Any, name: str, contender: Contender) -> None:
    """Records further turns of a contender in ``jvm``, into ``NAME.jfr``. The summary also goes to ``NAME.txt``."""
    settings = jvm.java.util.HashMap()
    for event in _EVENTS:
        settings.put(f"{event}#enabled", "true")
        settings.put(f"{event}#period", "5 ms")
    recording = jvm.jdk.jfr.Recording(settings)
    recording.start()
    deadline = time.monotonic() + _SECONDS
    while time.monotonic() < deadline:
        contender()
    recording.stop()
    path = OUT / f"{name}.jfr"
    recording.dump(jvm.java.io.File(str(path)).toPath())
    recording.close()
    lines = [f"profile of {name} ({path})"]
    for event, where in _EVENTS.items():
        command = ["jfr", "print", "--events", event, "--stack-depth", "24", str(path)]
        printed = subprocess.run(command, check=True, capture_output=True, text=True).stdout
        lines += summary(where, _stacks(printed))
    text = "\n".join(lines) + "\n"
    path.with_suffix(".txt").write_text(text, encoding="utf-8")
    sys.stderr.write(text)


def _stacks(printed: str) -> list[tuple[str, list[str]]]:
    """Returns each sample's thread, and its methods from the innermost."""
    return [
        (
            "".join(re.findall(r'sampledThread = "([^"]*)', sample)),
            re.findall(r"^ +([\w.$/+]+\.[\w$<>]+)\(", sample, re.MULTILINE),
        )
        for sample in printed.split("\n}\n")
        if "stackTrace" in sample
    ]


def summary(where: str, samples: list[tuple[str, list[str]]]) -> list[str]:
    """Counts this project's samples by their innermost method of it, and by what that one was calling."""
    places: Counter[str] = Counter()
    for thread, methods in samples:
        ours = next((m for m in methods if m.startswith(_OURS) and _ACCESSORS not in m), None)
        # An idle I/O thread waits in epoll.
        if not methods or "EPoll.wait" in methods[0] or not (ours or "questdb" in thread):
            continue
        place = ".".join(ours.split(".")[-2:]) if ours else "I/O thread"
        if ours != methods[0] and not any(_ACCESSORS in method for method in methods):
            place += " > " + ".".join(methods[0].split(".")[-2:])
        places[place] += 1
    total = max(1, len(samples))
    return [
        f"  {where}: this project has {places.total() / total:.0%} of {len(samples):,} samples",
        *(
            f"  {count / total:>7.1%}  {place}"
            for place, count in places.most_common(_LINES)
            if count / total >= 0.002
        ),
    ]

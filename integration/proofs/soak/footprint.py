"""Measures what a JVM holds: its live heap and its open descriptors."""

from __future__ import annotations

import contextlib
import re
import subprocess
from collections import Counter
from dataclasses import dataclass
from pathlib import Path

JVM_OPTIONS = (
    # A full collection then leaves neither soft references nor dead objects as padding.
    "-XX:SoftRefLRUPolicyMSPerMB=0",
    "-XX:MarkSweepAlwaysCompactCount=1",
    # Its file is named after the process id, which a process outside the run may have too.
    "-XX:+PerfDisableSharedMem",
)


@dataclass(frozen=True)
class Footprint:
    """What one process held at one time."""

    pid: int
    heap: Counter[str]
    """Bytes of live objects, by class."""
    descriptors: Counter[str]
    """Open descriptors, by kind."""

    @staticmethod
    def of(pid: int) -> Footprint:
        """Runs a full collection in a JVM, and measures it."""
        heap = live_heap(pid)
        # A JVM that is killed would leave this socket behind. It makes a new one when asked.
        Path(f"/tmp/.java_pid{pid}").unlink(missing_ok=True)
        return Footprint(pid, heap, _descriptors(pid))

    @staticmethod
    def least(samples: list[Footprint]) -> Footprint:
        """Takes the smallest of each measure: work in progress only adds to it, and a leak is in every sample."""
        return Footprint(
            samples[0].pid,
            min((sample.heap for sample in samples), key=Counter.total),
            min((sample.descriptors for sample in samples), key=Counter.total),
        )


def live_heap(pid: int) -> Counter[str]:
    """Runs a full collection in a JVM. Returns the bytes of its live objects, by class."""
    patient = "-J-Dsun.tools.attach.attachTimeout=120000"
    histogram = subprocess.run(
        ["jcmd", patient, str(pid), "GC.class_histogram"],
        capture_output=True,
        text=True,
        check=True,
        timeout=300,
    ).stdout
    heap: Counter[str] = Counter()
    for size, name in re.findall(r"^ *\d+: +\d+ +(\d+) +(\S+)", histogram, re.MULTILINE):
        heap[name] += int(size)
    if not heap:
        raise RuntimeError(f"jcmd gave no histogram of process {pid}: {histogram[:500]}")
    return heap


def _descriptors(pid: int) -> Counter[str]:
    kinds: Counter[str] = Counter()
    for link in Path(f"/proc/{pid}/fd").iterdir():
        with contextlib.suppress(FileNotFoundError):  # closed meanwhile
            target = link.readlink()
            name = (target.suffix or target.name) if target.is_absolute() else str(target)
            kinds[re.sub(r":\[\d+]", "", name)] += 1
    return kinds

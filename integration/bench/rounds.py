"""Runs contenders in turn, and compares their samples round by round."""

from __future__ import annotations

import os
import statistics
import sys
import time
from collections.abc import Callable, Mapping
from dataclasses import dataclass
from pathlib import Path
from typing import NamedTuple


@dataclass(frozen=True)
class Sample:
    """One turn of one contender. ``cpu_seconds`` covers its process and that one's children, if it is known."""

    rows: int
    seconds: float
    cpu_seconds: float = 0
    server_cpu_seconds: float = 0

    @property
    def cpu_a_million(self) -> float:
        """The contender's CPU seconds for a million rows."""
        return 1e6 * self.cpu_seconds / self.rows

    @property
    def server_cpu_a_million(self) -> float:
        """The server's CPU seconds for a million rows."""
        return 1e6 * self.server_cpu_seconds / self.rows


Contender = Callable[[], Sample]
"""Takes one turn, and checks with :func:`check_rows` that all its rows arrived."""


class WrongCount(Exception):
    """A contender delivered more or fewer rows than it was given."""


def check_rows(who: str, found: int, expected: int) -> None:
    """Fails the run unless the count is right."""
    if found != expected:
        raise WrongCount(f"{who} delivered {found:,} rows instead of {expected:,}")


def tree_cpu_seconds(root: int) -> float:
    """Returns the CPU time of a process and its descendants, or 0 without /proc."""
    parents, ticks = {}, {}
    for stat in Path("/proc").glob("[0-9]*/stat"):
        try:
            fields = stat.read_bytes().rpartition(b")")[2].split()
        except OSError:
            continue  # It has ended.
        pid = int(stat.parent.name)
        parents[pid], ticks[pid] = int(fields[1]), sum(map(int, fields[11:15]))
    tree = [root]
    for pid in tree:
        tree += [child for child, parent in parents.items() if parent == pid]
    return sum(ticks.get(pid, 0) for pid in tree) / os.sysconf("SC_CLK_TCK")


def timed(rows: int, job: Callable[[], object], cpu: Callable[[], float]) -> Sample:
    """Runs a job that handles ``rows`` rows. ``cpu`` reads the CPU time of whoever does the work."""
    used, started = cpu(), time.perf_counter()
    job()
    seconds = time.perf_counter() - started
    return Sample(rows, seconds, cpu() - used)


def interleave(
    contenders: Mapping[str, Contender], warm_up: int, rounds: int, alternate: bool = True
) -> dict[str, list[Sample]]:
    """Gives each contender a turn in each round, and returns the samples after the warm-up.

    With ``alternate`` every other round runs backwards, so that nobody always inherits the same garbage.
    """
    samples: dict[str, list[Sample]] = {name: [] for name in contenders}
    for number in range(warm_up + rounds):
        for name in reversed(samples) if alternate and number % 2 else samples:
            sample = contenders[name]()
            if number >= warm_up:
                samples[name].append(sample)
    for name, taken in samples.items():
        rate = statistics.median(s.rows / s.seconds for s in taken)
        millis = statistics.median(1000 * s.seconds for s in taken)
        cpu = statistics.median(1e9 * s.cpu_seconds / s.rows for s in taken)
        used = f"{cpu:>11,.0f} ns of CPU a row" if cpu else ""
        if server := statistics.median(1000 * s.server_cpu_a_million for s in taken):
            used += f"{server:>11,.0f} in the server"
        print(f"  {name:<10}{rate:>14,.0f} rows/s{millis:>10,.1f} ms{used}", file=sys.stderr)
    return samples


class Cpu(NamedTuple):
    """The median CPU seconds for a million rows."""

    contender: float = 0
    server: float = 0

    @classmethod
    def of(cls, samples: list[Sample]) -> Cpu:
        """Sums up a contender's turns."""
        return cls(
            statistics.median(s.cpu_a_million for s in samples),
            statistics.median(s.server_cpu_a_million for s in samples),
        )


@dataclass(frozen=True)
class Comparison:
    """Our figure and the other's in each round: rows a second, milliseconds, CPU seconds or bytes."""

    ours: list[float]
    theirs: list[float]
    cpu: tuple[Cpu, Cpu] = (Cpu(), Cpu())
    """Ours and theirs, in a comparison of rates."""

    @classmethod
    def of_rates(cls, ours: list[Sample], theirs: list[Sample]) -> Comparison:
        """Compares rows a second."""
        rates = ([s.rows / s.seconds for s in side] for side in (ours, theirs))
        return cls(*rates, cpu=(Cpu.of(ours), Cpu.of(theirs)))

    @classmethod
    def of_times(cls, ours: list[Sample], theirs: list[Sample]) -> Comparison:
        """Compares milliseconds."""
        return cls(*([1000 * s.seconds for s in side] for side in (ours, theirs)))

    @classmethod
    def of_server_cpu(cls, ours: list[Sample], theirs: list[Sample]) -> Comparison:
        """Compares the server's CPU seconds for a million rows."""
        return cls(*([s.server_cpu_a_million for s in side] for side in (ours, theirs)))

    @property
    def _ratios(self) -> list[float]:
        return [a / b for a, b in zip(self.ours, self.theirs, strict=True)]

    @property
    def value(self) -> float:
        """The median of the rounds' ratios."""
        return round(statistics.median(self._ratios), 3)

    @property
    def spread(self) -> tuple[float, float]:
        """The lower and upper quartile of the rounds' ratios."""
        if len(self.ours) == 1:
            return self.value, self.value
        low, _, high = statistics.quantiles(self._ratios, n=4, method="inclusive")
        return low, high

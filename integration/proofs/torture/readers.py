"""The two slot readers: the engine in a long-lived JVM, and the Python package in this process."""

from __future__ import annotations

import os
import select
import signal
import subprocess
import types
from collections.abc import Iterator, Sequence
from contextlib import contextmanager
from dataclasses import dataclass, replace
from pathlib import Path

from integration.proofs.torture.damage import SYMBOLS, identity, message
from questdb_sf import slots
from questdb_sf.slots import _side_files, _symbols

READER = "org.questdbsf.fixture.SlotReader"
SECONDS = 30.0
HUNG = "hung"


@dataclass(frozen=True)
class Reading:
    """A reader's verdict. For a usable slot, also its FSNs and the frames to send."""

    verdict: str
    acked: int = -1
    published: int = -1
    frames: tuple[str, ...] = ()
    missing: str = ""  # FSN ranges reported as missing, e.g. "3-5,8-8"
    why: str = ""

    @property
    def named(self) -> int:
        """The number of frames reported as missing."""
        spans = (span.split("-") for span in self.missing.split(",") if span)
        return sum(int(end) - int(start) + 1 for start, end in spans)

    def agrees(self, other: Reading) -> bool:
        """Whether two readings match, ignoring the wording of their reasons."""
        return replace(self, why="") == replace(other, why="")


class Engine:
    """The engine's reader. Use as a context manager."""

    def __init__(self, java: str, classpath: Sequence[Path], log: Path) -> None:
        self._command = [
            *("nice", "-n", "5", java, "-Xmx256m", "-XX:TieredStopAtLevel=1", "-XX:+UseSerialGC"),
            f"-Dorg.slf4j.simpleLogger.logFile={log}",
            *("-cp", os.pathsep.join(map(str, classpath)), READER),
        ]
        self._process = self._start()
        self._rest = b""

    def _start(self) -> subprocess.Popen[bytes]:
        return subprocess.Popen(self._command, stdin=subprocess.PIPE, stdout=subprocess.PIPE)

    def __enter__(self) -> Engine:
        return self

    def __exit__(
        self,
        kind: type[BaseException] | None,
        error: BaseException | None,
        trace: types.TracebackType | None,
    ) -> None:
        self._process.kill()
        self._process.wait()

    def make(self, root: Path, name: str, format: int, count: int, acked: int) -> None:
        """Creates a slot of ``count`` frames with the engine."""
        hexes = ",".join(message(n, delta=format == 2).hex() for n in range(count))
        self.ask([f"make {root} {name} {format} {acked} {hexes} {','.join(SYMBOLS)}"])
        answer = next(self.answers(1))
        if answer.verdict != slots.CLEAN:
            raise RuntimeError(f"the engine made no slot: {answer}")

    def ask(self, lines: Sequence[str]) -> None:
        """Sends commands to the reader. Fetch the results with :meth:`answers`."""
        assert self._process.stdin is not None
        self._process.stdin.write("".join(line + "\n" for line in lines).encode())
        self._process.stdin.flush()

    def answers(self, count: int) -> Iterator[Reading]:
        """Reads the answers. On a timeout, restarts the reader and skips the rest."""
        for _ in range(count):
            line = self._line()
            if line is None:
                self._process.kill()
                self._process.wait()
                self._process, self._rest = self._start(), b""
                yield Reading(HUNG)
                return
            yield _reading(line)

    def _line(self) -> str | None:
        assert self._process.stdout is not None
        descriptor = self._process.stdout.fileno()
        while b"\n" not in self._rest:
            if not select.select([descriptor], [], [], SECONDS)[0]:
                return None
            more = os.read(descriptor, 1 << 16)
            if not more:
                raise RuntimeError(f"the engine's reader ended: exit status {self._process.wait()}")
            self._rest += more
        line, _, self._rest = self._rest.partition(b"\n")
        return line.decode("utf-8", "replace")


def _reading(line: str) -> Reading:
    verdict, _, rest = line.partition(" ")
    if verdict not in (slots.CLEAN, slots.TORN):
        return Reading(verdict, why=rest)
    acked, published, frames, missing = rest.split(" ")
    sent = tuple(frames.split(",")) if frames else ()
    return Reading(verdict, int(acked), int(published), sent, missing)


def python(slot: Path) -> Reading:
    """Reads a slot with the Python package."""
    try:
        with _alarm():
            return _python(slot)
    except TimeoutError:
        return Reading(HUNG)


def _python(slot: Path) -> Reading:
    try:
        report = slots.inspect(slot)
    except slots.SlotUnreadable as error:
        return Reading(slots.UNREADABLE, why=str(error))
    if report.verdict == slots.UNREADABLE or report.newer:
        verdict = slots.UNREADABLE if report.verdict == slots.UNREADABLE else "newer"
        return Reading(verdict, why=report.reason or report.newer or "")
    if report.verdict == slots.REFUSED:
        return Reading(report.verdict, why=report.reason or "")
    sent = []
    if report.base_fsn is not None:
        symbols = _symbols.Dictionary(_side_files.dictionary(slot))
        kept = (slots.scan(slot / s.file) for s in report.segments if s.base_fsn >= report.base_fsn)
        for frame in (frame for segment in kept for frame in segment.content):
            symbols.read(frame)
            if frame.fsn is not None and report.acked_fsn < frame.fsn <= report.published_fsn:
                sent.append(identity(frame.payload, symbols.texts))
    missing = ",".join(f"{m.from_fsn}-{m.to_fsn}" for m in report.missing)
    # Recovery itself does not look for what blocks a slot.
    verdict = report.verdict
    if verdict == slots.BLOCKED:
        verdict = slots.TORN if report.torn_bytes else slots.CLEAN
    return Reading(verdict, report.acked_fsn, report.published_fsn, tuple(sent), missing)


@contextmanager
def _alarm() -> Iterator[None]:
    def late(number: int, frame: types.FrameType | None) -> None:
        raise TimeoutError

    before = signal.signal(signal.SIGALRM, late)
    signal.setitimer(signal.ITIMER_REAL, SECONDS)
    try:
        yield
    finally:
        signal.setitimer(signal.ITIMER_REAL, 0)
        signal.signal(signal.SIGALRM, before)

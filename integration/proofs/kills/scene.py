"""One server, one application and its streams, with what the situations do to all of them."""

from __future__ import annotations

from collections import Counter
from collections.abc import Callable, Sequence
from pathlib import Path
from typing import Any

from integration.proofs.kills.application import Application
from integration.proofs.kills.stream import Stream
from tests.harness.remote import CallFailed
from tests.harness.reports import say
from tests.harness.server import ServerProcess
from tests.harness.waiting import eventually


class Scene:
    """Collects the figures and the problems. A problem fails the proof, but the situation goes on."""

    def __init__(
        self, work: Path, server: ServerProcess, application: Application, patience: float
    ) -> None:
        self.work, self.server, self.application = work, server, application
        self.patience = patience
        self.streams: list[Stream] = []
        """Those that run in every situation."""
        self.counts: Counter[str] = Counter()
        self.problems: list[str] = []

    def new_stream(self, name: str, mode: str, **how: Any) -> Stream:
        return Stream(self.work / name, self.server, mode, **how)

    def back_up(self) -> Path:
        return self.server.back_up(self.work / "backup")

    def check(self, holds: object, stream: Stream, otherwise: str) -> None:
        if not holds:
            self.problems.append(f"{stream.name}: {otherwise}")
            say(f"         {self.problems[-1]}")

    def soon(self, look: Callable[[], object]) -> bool:
        """Waits for something that the sink owes and may never do. Returns whether it came."""
        try:
            eventually("", look, self.patience / 3, 0.1)
        except AssertionError:
            return False
        return True

    def calm_states(self, stream: Stream) -> tuple[str, ...]:
        """Returns the states that a stream may have when nothing is wrong. It is ``unknown`` until its first rows."""
        return ("ok",) if self.application.has_had_input(stream) else ("ok", "unknown")

    def expect(self, stream: Stream, *states: str, **wanted: int) -> None:
        """Checks that a stream comes to have one of these states, and these counts."""
        seen: dict[str, Any] = {}

        def reached() -> bool:
            seen.update(self.application.counters(stream))
            return seen["state"] in states and wanted.items() <= seen.items()

        self.check(
            self.soon(reached), stream, f"the counters are {seen}, and not {states} {wanted}"
        )

    def commit(self, streams: Sequence[Stream], files: int) -> None:
        """Adds files, and waits until Spark has committed all."""
        for stream in streams:
            stream.add(files)
        for stream in streams:
            self.await_committed(stream, stream.files)

    def await_committed(self, stream: Stream, files: int) -> None:
        try:
            eventually(
                f"{stream.name} commits {files} files",
                lambda: stream.committed_files >= files,
                self.patience,
            )
        except AssertionError:
            self.application.counters(stream)  # raises the query's own error, if it has one
            raise

    def deliver(self, streams: Sequence[Stream], files: int) -> None:
        """Like :meth:`commit`, and waits until the server has acknowledged and applied all rows."""
        self.commit(streams, files)
        for stream in streams:
            eventually(
                f"{stream.name} empties its slots", lambda s=stream: not s.waiting(), self.patience
            )
            stream.server.await_applied(stream.table)

    def expect_visible(self, stream: Stream, seconds: float, code: str | None = None) -> None:
        """Checks that ``await_visible`` raises this code, or else that the rows are there when it returns."""
        try:
            raised = self.application.await_visible(stream, seconds)
        except CallFailed as error:
            raised = f"{error!s:.1500}"
        self.check(raised == code, stream, f"await_visible gave {raised}, and not {code}")
        if raised is None and code is None:
            there, rows = stream.server.count(stream.table), stream.compare().fed
            self.check(there >= rows, stream, f"await_visible returned at {there} of {rows} rows")

    def expect_exact(self, stream: Stream, when: str) -> bool:
        """Compares a table with its stream's files, and returns whether they are equal."""
        found = stream.compare()
        self.counts.update(
            rows=found.fed,
            lost=len(found.lost),
            altered=len(found.altered),
            unexpected_duplicates=found.surplus,
        )
        self.check(not found.examples(), stream, f"{when}: {'; '.join(found.examples())}")
        return not found.examples()

    def make_whole(self, stream: Stream) -> None:
        """Writes all files again, so that one failure does not count again in the next situation."""
        self.application.write(stream, stream.files_read(), "append")

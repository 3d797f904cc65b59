"""Kills an executor, the server and the driver under streams with default options into tables without keys.

One application with two executors runs all streams: the sink and ``foreachBatch``, with held, grouped and staged
micro-batches. Another writer adds copies of each micro-batch's rows. The server and the driver are killed while every
stream waits for its commit, which the server has either stored or not yet received. The server is also killed in the
middle of the work. Each table must equal its input and the copies.

A grouped micro-batch has two groups, and a kill at its commit comes when the other group is stored. If the driver dies
with one group missing, its successor must say what is stored, and continue once those rows are removed.

Each other ``OUTCOME_UNKNOWN`` is reported, and resolved through its alert file. Unless a write is staged, it may have
one only if the server was killed in the middle of the work, and so perhaps inside the commit.
"""

from __future__ import annotations

import os
import re
import signal
from collections import Counter
from collections.abc import Callable
from datetime import datetime
from itertools import product
from pathlib import Path

from integration.proofs import workload
from integration.proofs.appends import judge
from integration.proofs.appends.cells import GROUPED, HELD, STAGED
from integration.proofs.appends.commits import CommitRelay
from integration.proofs.appends.rows import path_taken
from integration.proofs.kills import copies
from integration.proofs.kills.application import Application
from integration.proofs.kills.stream import Stream
from integration.proofs.runner import NEW_YORK, Run
from tests.harness.remote import CallFailed
from tests.harness.reports import say, short
from tests.harness.server import ServerProcess
from tests.harness.spark import WITHOUT_GROUPS, files_logged, shared_settings
from tests.harness.waiting import eventually

_HELD_ROWS, _LARGE_ROWS = 100, 4000
_ROW_LIMIT = 3000
"""The server's limit for one transaction, which has room for only one of a large micro-batch's two tasks."""
_PART = re.compile(
    r"has (\d+) of the write's \d+ rows, with timestamps from (\S+Z) to (\S+Z)\. Remove those rows"
)
_SETTINGS = {
    # Half of this is held, so each of two tasks keeps at most 64 KiB in memory.
    "spark.driver.maxResultSize": "256k",
    "spark.sql.artifact.isolation.enabled": "false",
    "spark.locality.wait": "0",
}


class _ExactStream(Stream):
    """``is_stored`` says whether the server gets a caught commit before the kill."""

    def __init__(
        self, work: Path, server: ServerProcess, foreach: bool, path: str, is_stored: bool
    ) -> None:
        words = (
            "foreach" if foreach else "sink",
            path,
            "stored" if is_stored else "delayed",
        )
        super().__init__(work / "_".join(words), server, "ack", foreach)
        self.path, self.is_stored = path, is_stored
        self.relay = CommitRelay(server, path)
        self.may_be_partial = False
        """Whether the driver has died between the commits of its groups."""
        self.expected: Counter[int] = Counter()
        self._size = _HELD_ROWS if path == HELD else _LARGE_ROWS
        server.sql(
            f"CREATE TABLE {self.table} ({workload.DEFINITIONS}) TIMESTAMP(ts) PARTITION BY DAY WAL"
        )

    def options(self, mode: str | None = None) -> dict[str, str]:
        settings = dict([WITHOUT_GROUPS]) if self.path == STAGED else {}
        return {"addr": self.relay.addr, "table": self.table, "timestamp": "ts", **settings}

    def ids(self, file: int) -> range:
        return range(file * self._size, (file + 1) * self._size)

    def add(self, files: int) -> None:
        for _ in range(files):
            self.feed.add(map(workload.row, self.ids(self.files)))
            self.expected.update(self.ids(self.files))
            self.files += 1

    def is_done(self) -> bool:
        return self.committed_files == self.files

    def difference(self) -> judge.Difference:
        self.server.await_applied(self.table)
        stored = self.server.sql(f"SELECT {', '.join(workload.COLUMNS)} FROM {self.table}")
        due = {tuple(workload.row(n).values()): copies for n, copies in self.expected.items()}
        return judge.difference(Counter(due), Counter(map(tuple, stored)))

    def stored_part(self) -> list[int]:
        """The ids of the last micro-batch that the table has, beside the other writer's copies."""
        self.server.await_applied(self.table)
        last = self.ids(self.files - 1)
        query = f"SELECT id, count() FROM {self.table} WHERE id >= {last.start} ORDER BY id"
        return [n for n, found in self.server.sql(query) if found == self.expected[n]]


def run(proof: Run) -> None:
    kills = _Kills(proof)
    for step in (
        kills.start,
        kills.executor,
        kills.server_at_commit,
        kills.server_at_work,
        kills.driver_at_commit,
    ):
        step()
        say(f"{step.__name__}: done")
    kills.judge()


class _Kills:
    def __init__(self, proof: Run) -> None:
        self._verdict, self._work = proof.verdict, proof.work
        self._server = proof.server("--max-uncommitted-rows", str(_ROW_LIMIT))
        self._streams = [
            _ExactStream(proof.work, self._server, *choices)
            for choices in product((False, True), (HELD, GROUPED, STAGED), (False, True))
        ]
        for stream in self._streams:
            proof.enter_context(stream.relay).open()
        self._application = Application(
            proof.work, "local-cluster[2,1,1024]", True, NEW_YORK, proof.options.patience
        )
        proof.callback(self._application.kill)
        self._verdict.add({"outcome_unknown": 0, "parts_removed": 0})
        self._verdict.at_least({"parts_removed": 2})

    def start(self) -> None:
        self._launch()
        self._feed()
        self._await_batches()

    def executor(self) -> None:
        eventually("two executors", lambda: len(self._application.executors()) == 2)
        self._feed()
        self._await_work()
        os.kill(self._application.executors()[0], signal.SIGKILL)
        self._killed()
        self._await_batches()

    def server_at_commit(self) -> None:
        self._catch_commits()
        self._restart_server()
        for stream in self._streams:
            stream.relay.cut_client()
        self._await_batches()

    def server_at_work(self) -> None:
        self._feed()
        self._await("a stream commits", lambda: any(one.is_done() for one in self._streams))
        self._restart_server()
        self._await_batches(may_be_inside_commit=True)

    def driver_at_commit(self) -> None:
        """The delayed commits reach the server after the new driver has sent their rows again."""
        self._catch_commits()
        self._application.kill()
        self._killed()
        for stream in self._streams:
            stream.may_be_partial = stream.path == GROUPED and not stream.is_stored
        self._launch()
        self._await_batches()
        for stream in self._streams:
            if not stream.is_stored:
                stream.relay.deliver()

    def judge(self) -> None:
        for stream in self._streams:
            found = stream.difference()
            say(f"{stream.name}: {found}")
            self._verdict.add(
                {
                    "rows": stream.expected.total(),
                    "lost": found.missing,
                    "altered": found.unexpected,
                    "unexpected_duplicates": found.duplicates,
                }
            )
            if path_taken(self._server, stream.table) != stream.path:
                self._verdict.fail(f"{stream.name} has taken another path")
        for warning in self._application.warnings():
            say(f"a false alarm: [{warning['code']}] {warning['message']}")
            self._verdict.add({"false_alarms": 1})

    def _launch(self) -> None:
        self._application.launch(shared_settings() | _SETTINGS)
        self._application.start(*self._streams)

    def _killed(self) -> None:
        self._verdict.add({"kills": 1})

    def _restart_server(self) -> None:
        self._server.kill()
        self._killed()
        self._server.start()

    def _feed(self) -> None:
        """The other writer's copy comes first, so the rows alone never show whether a micro-batch is stored."""
        self._copy(lambda stream: stream.ids(stream.files))
        for stream in self._streams:
            stream.add(1)

    def _copy(self, ids: Callable[[_ExactStream], range]) -> None:
        copies.store(self._server.addr, {stream.table: ids(stream) for stream in self._streams})
        for stream in self._streams:
            stream.expected.update(ids(stream))

    def _catch_commits(self) -> None:
        for stream in self._streams:
            stream.relay.catch()
        self._feed()
        self._await("all commits", lambda: all(one.relay.has_caught() for one in self._streams))
        for stream in self._streams:
            if stream.path == GROUPED:
                self._await("the other group is stored", stream.stored_part)
            if stream.is_stored:
                stream.relay.deliver()
        self._copy(lambda stream: stream.ids(stream.files - 1))

    def _await_work(self) -> None:
        def has_begun(stream: _ExactStream) -> bool:
            return files_logged(stream.checkpoint, "offsets") == stream.files

        self._await("the micro-batches begin", lambda: all(map(has_begun, self._streams)))
        self._await("a task runs", self._application.running_tasks)

    def _await_batches(self, may_be_inside_commit: bool = False) -> None:
        self._await(
            "the micro-batches commit",
            lambda: all(one.is_done() for one in self._streams),
            may_be_inside_commit,
        )

    def _await(
        self, what: str, look: Callable[[], object], may_be_inside_commit: bool = False
    ) -> None:
        def look_or_resolve() -> object:
            if found := look():
                return found
            for stream in self._streams:
                try:
                    self._application.check(stream)
                except CallFailed as error:
                    if "OUTCOME_UNKNOWN" not in str(error):
                        raise
                    self._resolve(stream, str(error), may_be_inside_commit)
            return None

        eventually(what, look_or_resolve, pause=0.1)

    def _resolve(self, stream: _ExactStream, error: str, may_be_inside_commit: bool) -> None:
        """Does what a user would who knows the other writer's rows."""
        say(f"{stream.name}: {short(error[error.index('OUTCOME_UNKNOWN') :])}")
        self._verdict.add({"outcome_unknown": 1})
        if not (stream.path == STAGED or may_be_inside_commit or stream.may_be_partial):
            self._verdict.fail(f"{stream.name} has failed with OUTCOME_UNKNOWN")
        if "Remove those rows" in error:
            self._check_part(stream, error)
            self._remove_last_batch(stream)
        else:
            for alert in stream.checkpoint.glob("questdb-sf/outcome-unknown-*.txt"):
                if stream.difference().missing:
                    alert.unlink()
                else:
                    alert.rename(alert.with_suffix(".skip"))
        self._application.start(stream)

    def _check_part(self, stream: _ExactStream, error: str) -> None:
        """The error may be vague only about a group that the server was committing when it was killed."""
        if "To skip" in error:
            self._verdict.fail(f"{stream.name} offers to skip a part")
        if not stream.may_be_partial:
            return
        stream.may_be_partial = False
        ids, said = stream.stored_part(), _PART.search(error)
        due = [
            len(ids),
            *(datetime.fromisoformat(workload.row(n)["ts"]) for n in (ids[0], ids[-1])),
        ]
        if (
            not said
            or [int(said[1]), datetime.fromisoformat(said[2]), datetime.fromisoformat(said[3])]
            != due
        ):
            self._verdict.fail(f"{stream.name} has a part of {due}, and says: {error}")

    def _remove_last_batch(self, stream: _ExactStream) -> None:
        """The other writer's copies go too, because nothing tells them from the stream's rows."""
        last, nothing = stream.ids(stream.files - 1), self._work / "nothing.json"
        nothing.touch()
        self._application.write(
            stream, [str(nothing)], "overwrite", replaceWhere=f"id >= {last.start}"
        )
        for number in last:
            stream.expected[number] = 1
        self._verdict.add({"parts_removed": 1})

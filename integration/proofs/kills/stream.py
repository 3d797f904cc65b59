"""A stream as the proof sees it without asking the sink: its files, its checkpoint, its slots and its table."""

from __future__ import annotations

import json
from pathlib import Path
from typing import Any

from integration.proofs.workload import Comparison, add_files, make_feed, unacked_ids
from tests.harness.server import ServerProcess
from tests.harness.spark import files_logged, keyed

FILE_ROWS = 100


def loss_files(checkpoint: Path) -> list[Path]:
    """Returns the files in which the sink has reported losses."""
    return sorted(checkpoint.glob("questdb-sf/lost-*.json"))


class Stream:
    """Reads one file in each micro-batch, and writes to a table with keys.

    :param foreach: whether it writes through ``foreachBatch``
    :param after: a stream whose table and ``sf_dir`` this one takes over, with a new checkpoint and a new source
    """

    def __init__(
        self,
        home: Path,
        server: ServerProcess,
        mode: str,
        foreach: bool = False,
        after: Stream | None = None,
    ) -> None:
        self.name, self.server, self.mode, self.foreach = home.name, server, mode, foreach
        self.table: str = after.table if after else home.name
        self.slots: Path = after.slots if after else home / "slots"
        self.checkpoint = home / "checkpoint"
        self.feed = make_feed(home / "source", 0, FILE_ROWS)
        self.files = 0
        self.tasks = 0
        """If it is set, each micro-batch is spread over so many tasks."""
        self.first_row = 0
        """Rows below this one were removed on purpose."""

    def options(self, mode: str | None = None) -> dict[str, str]:
        """Returns the sink's options, by default with the stream's own ``commit_on``."""
        where = (self.server.addr, self.slots, mode or self.mode)
        return keyed(*where, table=self.table, symbols="sym", frame_rows="25")

    def add(self, files: int) -> None:
        add_files(self.feed, self.files, self.files + files, FILE_ROWS)
        self.files += files

    @property
    def id(self) -> str | None:
        """Spark's id of the query, once it has started."""
        path = self.checkpoint / "metadata"
        return str(json.loads(path.read_bytes())["id"]) if path.exists() else None

    @property
    def committed_files(self) -> int:
        return files_logged(self.checkpoint, "commits")

    def waiting(self) -> list[int]:
        """Returns the ids of the rows in ``sf_dir`` that are not acknowledged."""
        return [number for frame in unacked_ids(self.slots).get(self.table, []) for number in frame]

    def compare(self) -> Comparison:
        """Compares the table with all files, once the server has applied what it has."""
        self.server.await_applied(self.table)
        rows = range(self.first_row, self.files * FILE_ROWS)
        return Comparison.of(self.server, self.table, rows)

    def ledgers(self) -> list[Path]:
        return sorted(self.checkpoint.glob("questdb-sf/ledger-*.json"))

    def ledger_is_recent(self) -> bool:
        """Whether the ledger was written after the last micro-batch began, and so may know all before it."""
        began = self._offsets()[-1].stat().st_mtime_ns
        return any(path.stat().st_mtime_ns > began for path in self.ledgers())

    def files_read(self) -> list[str]:
        return sorted(self._source_log())

    def batch_of(self, row: int) -> int:
        """Returns the micro-batch that read a row."""
        log = self._source_log()
        number = log[sorted(log)[row // FILE_ROWS]]
        return next(
            int(path.name) for path in self._offsets() if _lines(path)[-1]["logOffset"] >= number
        )

    def _offsets(self) -> list[Path]:
        return sorted(self.checkpoint.glob("offsets/[0-9]*"), key=lambda path: int(path.name))

    def _source_log(self) -> dict[str, int]:
        """Returns the source's own number for each file. Compacted logs repeat the earlier entries."""
        logs = self.checkpoint.glob("sources/0/[0-9]*")
        return {entry["path"]: entry["batchId"] for log in logs for entry in _lines(log)}


def _lines(log: Path) -> list[Any]:
    """Reads a file of Spark's checkpoint, whose first line is a version."""
    return [json.loads(line) for line in log.read_text(encoding="utf-8").splitlines()[1:]]

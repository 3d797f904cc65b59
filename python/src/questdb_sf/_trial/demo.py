"""Streams rows from Spark into QuestDB, kills the server midway, and compares every row.

Two streaming queries write the same files. One has default options and a table without deduplication keys, so it waits
for the server. The other has ``commit_on=store`` and keys, so it continues and replays its slots. The demo hands the
files to Spark one by one, so the kill always meets unacknowledged rows. On Windows, both queries wait.

Progress goes to standard error, and standard output has one JSON line unless it is a terminal.
"""

from __future__ import annotations

import contextlib
import json
import secrets
import shutil
import sys
import tempfile
import time
from collections.abc import Callable
from functools import partial
from pathlib import Path
from typing import Any, Protocol

from questdb_sf import _platform
from questdb_sf._text.output import aligned
from questdb_sf._trial import progress, session, signals
from questdb_sf._trial.progress import say
from questdb_sf._trial.rows import Difference, Source
from questdb_sf._trial.server import BRIEF, DESCRIPTION, LOOPBACK, LocalServer, free_port
from questdb_sf.errors import ErrorCode, QuestDBSfError, TableError, UseError
from questdb_sf.spark import FORMAT, counters, failure

_FILES = 12
_KILL_AT, _RESTART_AT = 4, 7
_TIME_FORMAT = "yyyy-MM-dd'T'HH:mm:ss.SSSSSS'Z'"


class Server(Protocol):
    """A server that the demo may kill."""

    @property
    def addr(self) -> str:
        """host:port."""

    def start(self) -> object:
        """Starts it, and waits until it is ready."""

    def pause(self) -> None:
        """Keeps it from acknowledging rows until its next start. It must still answer SQL, or no row is sent."""

    def kill(self) -> None:
        """Sends SIGKILL."""

    def stop(self) -> None:
        """Ends it cleanly."""


def local_server(directory: Path) -> Server:
    """The package's own server."""
    say(f"starting {DESCRIPTION}")
    return LocalServer(directory, free_port(), java_options=BRIEF)


def main(
    load: Callable[[], Source],
    target: Callable[[Path], Server] | str = local_server,
    keep: bool = False,
    as_json: bool = False,
) -> int:
    """Runs the demo. Returns 0 if every row arrived once, and unchanged.

    :param target: makes a server in a directory; or the connect string of one that is not to be killed
    :param keep: whether to keep the tables and files
    :param as_json: whether to print the JSON line also on a terminal
    """
    started = time.monotonic()
    try:
        with signals.deferred(), progress.clock(), contextlib.ExitStack() as cleanup:
            result = _run(load, target, keep, cleanup)
    except signals.Interrupted as interrupted:
        say("interrupted")
        return interrupted.status
    result["seconds"] = round(time.monotonic() - started, 1)
    held = promises_held(result, killed=not isinstance(target, str))
    say("every row arrived once, and unchanged" if held else "FAILED: see the counts below")
    if as_json or not sys.stdout.isatty():
        print(json.dumps(result))
    elif not held:
        say("\n".join(aligned(list(result.items()))))
    return 0 if held else 1


def promises_held(result: dict[str, Any], killed: bool) -> bool:
    """Whether no row was lost, duplicated or changed, and a kill really made the sink send rows again."""
    plain, received = result["without_keys"], result["rows_received"]
    whole = (
        result["rows_in_questdb"] == result["rows_read"] == plain["rows_in_questdb"]
        and result["duplicates"] == result["differing"] == 0
        and plain["missing"] == plain["duplicates"] == plain["differing"] == 0
    )
    replayed = min(result["unacked_at_kill"], result["reconnects"], result["frames_replayed"]) > 0
    repeated = received is None or received > result["rows_read"]
    return bool(whole and (not killed or (replayed and repeated)))


def _run(
    load: Callable[[], Source],
    target: Callable[[Path], Server] | str,
    keep: bool,
    cleanup: contextlib.ExitStack,
) -> dict[str, Any]:
    builder = session.builder()
    work = Path(tempfile.mkdtemp(prefix="questdb-sf-demo-")).resolve()
    if keep:
        cleanup.callback(say, f"kept: the source files, the logs and a local database in {work}")
    else:
        cleanup.callback(shutil.rmtree, work, ignore_errors=True)
    source = load()
    files = source.write_files(work / "waiting", _FILES)
    say(f"{len(source.rows):,} {source.table} in {_FILES} files")
    server, table = None, source.table
    if isinstance(target, str):
        connect_string, table = target, f"questdb_sf_demo_{secrets.token_hex(6)}"
    else:
        server = target(work / "database")
        cleanup.callback(server.stop if keep else server.kill)
        server.start()
        connect_string = f"ws::addr={server.addr};"
    signals.check()
    say("starting Spark")
    spark = cleanup.enter_context(session.running(builder, work))
    signals.check()
    run = _Run(source, session.Sql(spark, connect_string), table, server)
    if server is None:
        run.claim_tables()
        if not keep:
            cleanup.callback(run.drop_tables)
    try:
        run.start(spark, connect_string, work)
        run.stream(files, work / "source")
        return run.judge(partial(_load, spark, connect_string))
    except QuestDBSfError:
        raise
    except Exception as error:
        cause = f"{type(error).__name__}: {error}".partition("\n")[0]
        advice = "--keep keeps Spark's log"
        raise failure(error) or UseError(ErrorCode.INTERNAL_FAULT, f"{cause}; {advice}") from error


class _Run:
    """The two queries and their tables."""

    def __init__(self, source: Source, sql: session.Sql, table: str, server: Server | None) -> None:
        self._source, self._sql, self._server = source, sql, server
        self._tables = self._keyed, self._plain = table, f"{table}_without_keys"
        self._queries: list[Any] = []
        self._rows_at_kill = self._unacked_at_kill = 0

    def claim_tables(self) -> None:
        """Makes sure that the tables which the demo writes and drops are nobody else's."""
        own = f"table_name IN ('{self._keyed}', '{self._plain}')"
        for (name,) in self._sql.rows(f"SELECT table_name FROM tables() WHERE {own}"):
            raise TableError(ErrorCode.TABLE_MISMATCH, f"table {name} exists; run the demo again")

    def drop_tables(self) -> None:
        """Stops the queries first, or they would create their tables again."""
        for query in self._queries:
            query.stop()
        for table in self._tables:
            try:
                self._sql.rows(f"DROP TABLE IF EXISTS {table}")
            except QuestDBSfError as error:
                say(f"table {table} was not dropped: {error.message}")

    def start(self, spark: Any, connect_string: str, work: Path) -> None:
        """Starts the queries on a directory that is still empty."""
        source = self._source
        (work / "source").mkdir()
        say(f"streaming to {self._keyed}, with deduplication keys")
        say(f"streaming to {self._plain}, with default options")
        port = spark.sparkContext.uiWebUrl.rpartition(":")[2]
        say(f"watch it in Spark's UI at http://{LOOPBACK}:{port}/questdb/")
        options = {
            "connect_string": connect_string,
            "timestamp": source.keys[0],
            "symbols": ",".join(source.symbols),
            "create_table": "on",
            "partition_by": "MONTH",
        }
        keyed = {"dedup_keys": ",".join(source.keys)}
        if _platform.supports_slots():
            say(f"{self._keyed} uses store-and-forward, and the counts below are of that stream")
            keyed |= {
                "commit_on": "store",
                "sf_dir": str(work / "slots"),
                "sf_min_free_bytes": "64m",
                "drain_on_stop_millis": "0",
            }
        else:
            say("Windows has no slots, so the streams wait for the server (commit_on=ack)")
        folder = "file:/" + work.as_posix().removeprefix("/")
        schema = ", ".join(f"`{name}` {kind}" for name, kind in source.columns.items())
        # A query that has waited would otherwise take several files at once.
        reader = spark.readStream.schema(schema).option("maxFilesPerTrigger", 1)
        stream = reader.csv(f"{folder}/source")
        for table, own in ((self._keyed, keyed), (self._plain, {})):
            self._queries.append(
                stream.writeStream.format(FORMAT)
                .options(table=table, **options, **own)
                .option("checkpointLocation", f"{folder}/checkpoint-{table}")
                .trigger(processingTime="100 milliseconds")
                .queryName(table)
                .start()
            )

    def stream(self, files: list[tuple[Path, int]], directory: Path) -> None:
        """Hands over the files, with the outage in their midst, and waits until all rows are acknowledged."""
        say(f"\n{'server':6}  {'written':>9}  {'acknowledged':>12}  {'waiting':>9}  reconnects")
        server, before = self._server, 0
        down = range(_KILL_AT, _RESTART_AT) if server and _platform.supports_slots() else range(0)
        for index, (file, rows) in enumerate(files):
            if server and index == _KILL_AT:
                self._await_delivery()
                server.pause()
            if server and down and index == _RESTART_AT:
                _restart(server)
            file.rename(directory / file.name)
            if server and not down and index == _KILL_AT:
                self._kill(server, before, rows)
                _restart(server)
            self._await_batch(self._queries[:1] if index in down else self._queries, index, rows)
            if server and down and index == _KILL_AT:
                self._kill(server, before, rows)
            if index == _FILES - 1:
                self._await_delivery()
            self._show("down" if index in down else "up", rows)
            before = rows

    def _await(self, what: str, done: Callable[[], object]) -> None:
        def done_or_failed() -> object:
            for query in self._queries:
                if (error := query.exception()) is not None:
                    raise error
            return done()

        signals.wait(what, done_or_failed)

    def _await_batch(self, queries: list[Any], index: int, rows: int) -> None:
        def committed(query: Any) -> bool:
            progress = query._jsq.lastProgress()
            return progress is not None and progress.batchId() >= index

        self._await(
            f"Spark to write {rows:,} rows",
            lambda: all(committed(q) and counters(q).rows_written >= rows for q in queries),
        )

    def _await_delivery(self) -> None:
        self._await(
            "the server to acknowledge the rows",
            lambda: not any(counters(query).undelivered_rows for query in self._queries),
        )

    def _kill(self, server: Server, acknowledged: int, written: int) -> None:
        def sent(query: Any, table: str) -> bool:
            now = counters(query)
            return now.frames_sent > now.frames_acked and self._received(table) in (None, written)

        # Another server's pause may lose the marker that a default write sends before its rows.
        senders = self._queries if isinstance(server, LocalServer) else self._queries[:1]
        self._await("unacknowledged rows", lambda: all(map(sent, senders, self._tables)))
        if isinstance(server, LocalServer):
            # A kill inside a commit can leave an outcome that only the user can decide.
            marker = f"SELECT attempt FROM questdb_sf_commits WHERE batch_id = {_KILL_AT}"
            self._await("a commit without an answer", lambda: self._sql.rows(marker))
        self._rows_at_kill = self._received(self._keyed) or acknowledged
        self._unacked_at_kill = written - acknowledged
        server.kill()
        say(
            f"SIGKILL: the server dies with {self._unacked_at_kill:,} rows unacknowledged; the stream continues"
        )

    def _received(self, table: str) -> int | None:
        """Only the trial server counts the rows that it receives."""
        server = self._server
        return server.rows_received(table) if isinstance(server, LocalServer) else None

    def _show(self, state: str, rows: int) -> None:
        now = counters(self._queries[0])
        waiting = now.undelivered_rows
        say(
            f"{state:6}  {rows:>9,}  {rows - waiting:>12,}  {waiting:>9,}  {now.reconnects_succeeded:>10}"
        )

    def judge(self, load: Callable[..., Any]) -> dict[str, Any]:
        """Reads both tables back. Returns the result without its duration."""
        source, now = self._source, counters(self._queries[0])
        say("")
        for line in str(now).splitlines():
            say(line)
        say("\nreading both tables back with Spark, and comparing every value with the source")
        keyed_rows, keyed = self._compare(load(table=self._keyed))
        plain_rows, plain = self._compare(load(table=self._plain))
        summary = source.summary.format(table=self._keyed)
        frame = load(query=summary)
        rows = [[f"{c:.1f}" if isinstance(c, float) else c for c in row] for row in frame.collect()]
        for line in ("", summary, *aligned([frame.columns, *rows], numbers=True), ""):
            say(line)
        say(f"{self._plain} has {plain_rows:,} rows, with {plain.duplicates:,} duplicates")
        return {
            "rows_read": len(source.rows),
            "rows_in_questdb": keyed_rows,
            "rows_received": self._received(self._keyed),
            "duplicates": keyed.duplicates,
            "differing": keyed.differing_values + keyed.missing + keyed.unknown,
            "rows_at_kill": self._rows_at_kill,
            "unacked_at_kill": self._unacked_at_kill,
            "reconnects": now.reconnects_succeeded,
            "frames_replayed": now.frames_replayed,
            "without_keys": {
                "rows_in_questdb": plain_rows,
                "missing": plain.missing,
                "differing": plain.differing_values + plain.unknown,
                "duplicates": plain.duplicates,
            },
        }

    def _compare(self, frame: Any) -> tuple[int, Difference]:
        """Returns the number of rows in a table, and how they differ from the source."""
        from pyspark.sql.functions import date_format

        signals.check()
        rows = frame.select(
            [
                date_format(name, _TIME_FORMAT) if kind == "TIMESTAMP" else name
                for name, kind in self._source.columns.items()
            ]
        ).collect()
        return len(rows), self._source.compare(rows)


def _restart(server: Server) -> None:
    say("starting the server again on the same directory")
    server.start()


def _load(spark: Any, connect_string: str, **what: str) -> Any:
    return spark.read.format(FORMAT).options(connect_string=connect_string, **what).load()

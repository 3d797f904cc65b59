"""One write with its table, source, disk and gateway, on which a situation is played."""

from __future__ import annotations

import threading
from collections.abc import Callable
from contextlib import ExitStack, suppress
from pathlib import Path
from typing import Any

from questdb_sf.spark import Counters, SinkEvent, counters, on_event
from tests.harness.database import QuestDb
from tests.harness.gateway import Gateway
from tests.harness.spark import Feed, await_acknowledged, end_writes, row

SCHEMA = "id LONG, price STRING, ts TIMESTAMP"
BATCH_ROWS = 50


class Scene(ExitStack):
    """Its writes end with its ``with`` block.

    :param session: returns the running session, or starts one. It has a local master, and runs no other write.
    """

    def __init__(self, session: Callable[[], Any], server: QuestDb, work: Path, table: str) -> None:
        super().__init__()
        self._session = session
        self.spark, self.server, self.work, self.table = session(), server, work, table
        self.query: Any = None
        """The last run of the stream. It is None for a batch write."""
        self.has_progress = False
        """Whether Spark asks the sink for the metrics of a progress report."""
        self.fed = 0
        """How many different rows were given to the write."""
        self.events: list[SinkEvent] = []
        """What a handler has heard since the last run began."""
        self.checkpoint = work / "checkpoint"
        self._source = Feed(work / "source", SCHEMA)
        self._writer: threading.Thread | None = None
        self._listening = self.enter_context(ExitStack())
        self.gateway = self.enter_context(Gateway(server))
        self.callback(lambda: end_writes(self.spark))
        self.create_table()

    def create_table(self) -> None:
        self.server.sql(
            f"CREATE TABLE {self.table} (id LONG, price DOUBLE, label VARCHAR, ts TIMESTAMP)"
            " TIMESTAMP(ts) PARTITION BY DAY WAL DEDUP UPSERT KEYS(ts, id)"
        )

    def allow_text(self) -> None:
        """Lets the table store any price."""
        self.server.sql(f"ALTER TABLE {self.table} ALTER COLUMN price TYPE VARCHAR")
        self.server.await_applied(self.table)

    def cut(self, status: Callable[[str], int | None] = lambda request: 503) -> None:
        """Ends all connections, and refuses the requests for which ``status`` has an answer."""
        self.gateway.status = status
        self.gateway.cut()

    def mend(self) -> None:
        self.gateway.status = lambda request: None

    def _rows(self, price: str, count: int, again: bool) -> list[dict[str, Any]]:
        self.fed += 0 if again else count
        numbers = range(self.fed - count, self.fed)
        return [{"id": number, "price": price, "ts": row(number)["ts"]} for number in numbers]

    def feed(self, price: str = "1.5", count: int = BATCH_ROWS, again: bool = False) -> None:
        """Adds a micro-batch. With ``again``, it has the keys of the last one."""
        self._source.add(self._rows(price, count, again))

    def _options(self, commit_on: str) -> dict[str, str]:
        disk = {"sf_dir": str(self.work / "slots"), "sf_min_free_bytes": "64m"}
        return (disk if commit_on == "store" else {}) | {
            "addr": self.gateway.addr,
            "table": self.table,
            "timestamp": "ts",
            "commit_on": commit_on,
            "drain_on_stop_millis": "0",
            "reconnect_max_backoff_millis": "200",
        }

    def save(self, frame: Any, number: int = 0) -> None:
        """Makes a batch write, also for ``foreachBatch``."""
        frame.write.format("questdb-sf").mode("append").save(**self._options("ack"))

    def _listen(self) -> None:
        self._listening.close()
        self.events = []
        self._listening.enter_context(on_event(self.spark, self.events.append))

    def write_batch(self, price: str = "1.5", again: bool = False) -> None:
        """Begins a batch write in the background. The surfaces tell how it ends."""

        def write() -> None:
            with suppress(Exception):
                self.save(frame)

        if self._writer is not None:
            self._writer.join()
        self.feed(price, again=again)
        frame = self.spark.read.json(str(self._source.directory), SCHEMA)
        self._listen()
        self._writer = threading.Thread(target=write, daemon=True)
        self._writer.start()

    def start(
        self,
        commit_on: str,
        each_batch: Callable[[Any, int], None] | None = None,
        shape: Callable[[Any], Any] = lambda frame: frame,
        **options: str,
    ) -> None:
        """Starts or restarts the stream."""
        writer = shape(self._source.stream(self.spark)).writeStream.queryName(self.table)
        if each_batch is None:
            options = self._options(commit_on) | options
            if "table_column" in options:
                del options["table"]
            writer = writer.format("questdb-sf").options(**options)
        else:
            writer = writer.foreachBatch(each_batch)
        self._listen()
        self.has_progress = each_batch is None
        self.query = writer.start(checkpointLocation=str(self.checkpoint))

    def run(self, commit_on: str, **how: Any) -> None:
        """Starts the stream, and returns when a first micro-batch is in the table."""
        wanted = self.server.count(self.table) + BATCH_ROWS
        self.feed()
        self.start(commit_on, **how)
        self.query.processAllAvailable()
        self.server.await_count(self.table, wanted)
        self.server.await_applied(self.table)  # or that would undo a suspension
        await_acknowledged(self.spark)

    def restart_application(self) -> None:
        """Starts Spark anew in the same JVM. It closes the lanes first, as the end of the JVM would."""
        self._listening.close()
        end_writes(self.spark)
        self.spark.stop()
        self.spark = self._session()

    def forget_checkpoint(self) -> None:
        """The next run has a new checkpoint, and reads only what is fed from now on."""
        self.checkpoint = self.work / "new-checkpoint"
        self._source = Feed(self.work / "new-source", SCHEMA)

    def counters(self) -> Counters:
        return counters(self.query)

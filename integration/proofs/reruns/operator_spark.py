"""The operator's streams and appends, which need Spark. One driver serves all runs."""

from __future__ import annotations

from pathlib import Path
from typing import Any

from integration.proofs.reruns.operator_plan import Row
from questdb_sf.spark import await_visible, on_event
from tests.harness.spark import Feed, session, shared_settings, write_stream
from tests.harness.waiting import eventually


class Appender:
    """Runs in the driver."""

    def __init__(self, home: Path, addr: str) -> None:
        self._home, self._addr = home, addr
        settings = shared_settings() | {"spark.ui.enabled": "false"}
        self._spark = session("operator", home, settings=settings)
        self._events: list[Any] = []
        on_event(self._spark, self._events.append)

    def write(self, kind: str, table: str, columns: list[str], row: Row) -> tuple[str, str]:
        """Adds a row by a stream or an append. Returns the warnings among the events, and those in the driver log."""
        options = {"addr": self._addr, "table": table, "timestamp": "ts"}
        schema = f"ts LONG, k STRING, v LONG, {columns[2]} LONG"
        selected = ("timestamp_micros(ts) ts", *columns)
        first = len(self._events)
        if kind == "stream":
            feed = Feed(self._home / table / "feed", schema)
            feed.add([dict(zip(["ts", *columns], row, strict=True))])
            rows = self._spark.readStream.schema(schema).json(str(self._home / table / "feed"))
            checkpoint = self._home / table / "checkpoint"
            query = write_stream(rows.selectExpr(*selected), checkpoint, options, availableNow=True)
            query.awaitTermination()
            await_visible(query)
        else:
            rows = self._spark.sql(f"SELECT * FROM VALUES {row!r} AS t(ts, {', '.join(columns)})")
            rows.selectExpr(*selected).write.format("questdb-sf").save(mode="append", **options)
        # Events arrive in their order, so the warnings are there by then.
        eventually("the end", lambda: any(one.kind == "ended" for one in self._events[first:]))
        warnings = [one.message for one in self._events[first:] if one.kind == "warning"]
        log = (self._home / "spark.log").read_text("utf-8").splitlines()
        return "\n".join(warnings), "\n".join(
            line for line in log if " WARN " in line and table in line
        )

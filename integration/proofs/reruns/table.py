"""A sequence's table and its neighbours, by the server's own SQL."""

from __future__ import annotations

import re

from integration.proofs.reruns.generator import Generator
from integration.proofs.reruns.model import HOUR, Row
from tests.harness.database import QuestDb
from tests.harness.waiting import eventually


class Table:
    """Creates the table, and one of the user's whose name looks like a staging table's."""

    def __init__(self, server: QuestDb, name: str, shape: Generator) -> None:
        self.name, self._server, self._shape = name, server, shape
        self._similar = f"{name}_staging_20260307"
        server.sql(
            f"CREATE TABLE {name} (ts TIMESTAMP, k SYMBOL, n LONG, x DOUBLE, note VARCHAR) TIMESTAMP(ts)"
            f" PARTITION BY {shape.unit} WAL {'DEDUP UPSERT KEYS(ts, k)' if shape.keyed else ''}"
        )
        server.sql(f"CREATE TABLE {self._similar} (LIKE {name})")
        if shape.detached:
            self.insert([(time, "old", 0, None, None) for time in (0, 24 * HOUR)])
            server.sql(f"ALTER TABLE {name} DETACH PARTITION WHERE ts < '1970-01-02'")
            server.await_applied(name)
        if shape.views:
            for base, unit in ((name, "h"), (f"{name}_h", "d")):
                server.sql(
                    f"CREATE MATERIALIZED VIEW {name}_{unit} AS"
                    f" (SELECT ts, sum(n) n FROM {base} SAMPLE BY 1{unit}) PARTITION BY MONTH"
                )

    def insert(self, rows: list[Row]) -> None:
        values = ",".join(map(repr, rows)).replace("None", "NULL")
        self._server.sql(f"INSERT INTO {self.name} VALUES {values}")
        self._server.await_applied(self.name)

    def to_parquet(self) -> int:
        """Converts what the server can, and returns the number of Parquet partitions."""
        self._server.sql(f"ALTER TABLE {self.name} CONVERT PARTITION TO PARQUET WHERE ts > 0")
        self._server.await_applied(self.name)
        return len(self._server.sql(f"table_partitions('{self.name}') WHERE isParquet"))

    def _names(self) -> set[str]:
        query = f"SELECT table_name FROM tables() WHERE starts_with(table_name, '{self.name}')"
        return {name for [name] in self._server.sql(query)}

    def left(self) -> list[str]:
        """Returns the tables of staged writes."""
        return sorted(name for name in self._names() - {self._similar} if "_staging_" in name)

    def rows(self) -> list[Row]:
        """Returns all values. Between two renames there are none."""
        return self._read(self.name) if self.name in self._names() else []

    def staged(self) -> list[list[Row]]:
        """Returns the rows of each staging table."""
        names = [name for name in self.left() if not re.search("_(ready|taken|kept|old)", name)]
        return [[row[:5] for row in self._read(name)] for name in names]

    def _read(self, name: str) -> list[Row]:
        self._server.await_applied(name)
        rows = self._server.sql(f"SELECT ts::long micros, * FROM {name}")
        return [(micros, *values) for micros, _, *values in rows]

    def check_neighbours(self) -> None:
        assert self._similar in self._names(), "the user's other table is gone"
        detached = f"SELECT numRows FROM table_partitions('{self.name}') WHERE detached"
        assert self._server.sql(detached) == [[1]] * self._shape.detached, "a detached day is gone"
        layout = f"SELECT partitionBy, dedup FROM tables() WHERE table_name = '{self.name}'"
        assert self._server.sql(layout) == [[self._shape.unit, self._shape.keyed]], "another layout"

    def check_views(self, rows: list[Row]) -> None:
        total, query = sum(row[2] for row in rows), f"SELECT sum(n) FROM {self.name}_d"
        eventually("the view of a view", lambda: (self._server.sql(query)[0][0] or 0) == total, 30)

    def drop(self) -> None:
        for unit in "dh":
            self._server.sql(f"DROP MATERIALIZED VIEW IF EXISTS {self.name}_{unit}")
        for name in self._names():
            self._server.sql(f"DROP TABLE {name}")

"""Creates, widens and reads the tables of the suite."""

from __future__ import annotations

import re
from collections import defaultdict
from collections.abc import Iterator, Sequence
from contextlib import contextmanager
from typing import Any

from integration.proofs.fit.agreement.entries import GATE
from integration.proofs.fit.agreement.model import DESIGNATED, Series
from tests.harness.database import QuestDb
from tests.harness.kinds import KINDS

_KINDS = {kind.column: kind for kind in KINDS.values()}


@contextmanager
def catalog(spark: Any, server: QuestDb, ntz_zone: str | None = None) -> Iterator[str]:
    """Yields the name of a catalog. Spark keeps the first settings of a name, so the name tells them."""
    name = re.sub(r"\W", "_", f"fit_{server.port}_{ntz_zone}").lower()
    key = f"spark.sql.catalog.{name}"
    settings = {key: "org.questdbsf.spark.QuestDbCatalog", f"{key}.addr": server.addr}
    settings |= {f"{key}.ntz_zone": ntz_zone} if ntz_zone else {}
    for setting, value in settings.items():
        spark.conf.set(setting, value)
    try:
        yield name
    finally:
        for setting in settings:
            spark.conf.unset(setting)


def create(spark: Any, server: QuestDb, name: str, all_series: Sequence[Series]) -> None:
    """Creates a table with its narrow columns."""
    table = all_series[0].table
    if table.ntz_zone:
        columns = ", ".join(f"{one.column} {one.recorded}" for one in all_series)
        symbols = ",".join(one.column for one in all_series if one.type == "SYMBOL")
        with catalog(spark, server, table.ntz_zone) as zoned:
            spark.sql(
                f"CREATE TABLE {zoned}.{name} (id BIGINT, {GATE} INT, {columns}, ts TIMESTAMP)"
                f" PARTITIONED BY (days(ts))"
                + (f" TBLPROPERTIES (symbols '{symbols}')" if symbols else "")
            )
        return
    types = {"id": "LONG", GATE: "INT", DESIGNATED: "TIMESTAMP"}
    types |= {one.column: one.narrow or one.type for one in all_series}
    columns = ", ".join(f"{column} {kind}" for column, kind in types.items())
    ttl = f"TTL {table.ttl_days} DAYS" if table.newest else ""
    server.sql(f"CREATE TABLE {name} ({columns}) TIMESTAMP(ts) PARTITION BY DAY {ttl} WAL")
    if table.newest:
        server.sql(
            f"INSERT INTO {name} (id, ts) VALUES (-1, '{table.newest:%Y-%m-%dT%H:%M:%S.%f}Z')"
        )
        server.await_applied(name)


def widen(server: QuestDb, name: str, all_series: Sequence[Series]) -> None:
    """Makes the table fit the dead letters."""
    wider = {GATE: "LONG"} | {one.column: one.type for one in all_series if one.narrow}
    for column, kind in wider.items():
        server.sql(f"ALTER TABLE {name} ALTER COLUMN {column} TYPE {kind}")
    server.await_applied(name)


def read(
    server: QuestDb, name: str, all_series: Sequence[Series]
) -> dict[int, list[dict[str, Any]]]:
    """The copies of each row by id, with their cells by column."""
    server.await_applied(name)
    kinds = {one.column: _KINDS[one.type] for one in all_series}
    selected = ", ".join(re.sub(r"\bx\b", column, kind.select) for column, kind in kinds.items())
    copies = defaultdict(list)
    for number, *cells in server.sql(f"SELECT id, {selected} FROM {name}"):
        read_back = zip(kinds.items(), cells, strict=True)
        copies[number].append({column: kind.read(cell) for (column, kind), cell in read_back})
    return copies

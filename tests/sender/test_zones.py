"""Outside UTC, a Sender takes no timestamp without a time zone."""

from __future__ import annotations

import re
from collections.abc import Iterator
from datetime import date, datetime, timezone
from typing import Any

import numpy as np
import pandas as pd
import polars as pl
import pyarrow as pa
import pyarrow.compute as pc
import pytest

from questdb_sf import ConfigError, Sender
from questdb_sf.sender import _packer
from tests.harness.server import ServerProcess
from tests.harness.zones import process_zone

NAIVE = datetime(2026, 1, 5, 9, 30)
AWARE = datetime(2026, 1, 5, 14, 30, tzinfo=timezone.utc)
STORED = "2026-01-05T14:30:00.000000Z"


class Subclass(datetime):
    pass


@pytest.fixture(autouse=True)
def new_york() -> Iterator[None]:
    with process_zone("America/New_York"):
        yield


def create(server: ServerProcess, table: str) -> None:
    columns = "ts TIMESTAMP, t TIMESTAMP, u TIMESTAMP"
    server.sql(f"CREATE TABLE {table} ({columns}) TIMESTAMP(ts) PARTITION BY DAY WAL")


def advised(error: Exception, **names: Any) -> Any:
    """Runs the call that an error advises for local times."""
    [(verb, call)] = re.findall(r"toPandas\(\), (\w+) (.+?\))(?: on it|, where)", str(error))
    scope = {"pandas": pd, "polars": pl, "pyarrow": pa, "ZONE": "America/New_York", **names}
    return eval("value" * (verb == "call") + call, scope)


def test_a_row_needs_the_zone_of_each_timestamp(server: ServerProcess, table: str) -> None:
    create(server, table)
    values = [NAIVE, Subclass(2026, 1, 5, 9, 30), pd.Timestamp(NAIVE), pa.scalar(NAIVE)]
    values += [np.datetime64(NAIVE, unit) for unit in ("m", "ns")]
    with Sender(addr=server.addr) as sender:
        for rows in (1, _packer.ROWS_PER_TEMPLATE):  # cell by cell, and then by a template
            for _ in range(rows):
                sender.row(table, columns={"t": AWARE, "u": None}, at=AWARE)
            for naive in values:
                for at, t, u in ((naive, AWARE, None), (AWARE, naive, None), (AWARE, AWARE, naive)):
                    with pytest.raises(ConfigError, match="CONFIG_MISSING") as caught:
                        sender.row(table, columns={"t": t, "u": u}, at=at)
                zoned = advised(caught.value, value=naive)
                sender.row(table, columns={"t": zoned, "u": None}, at=zoned)
        with pytest.raises(ConfigError, match="CONFIG_MISSING"):
            sender.row(table, columns={"t": np.array(NAIVE, object)}, at=AWARE)
    server.assert_count(table, 1 + _packer.ROWS_PER_TEMPLATE + 2 * len(values))
    assert server.sql(f"SELECT DISTINCT ts, t FROM {table}") == [[STORED, STORED]]


def arrow(column: Any) -> Any:
    return pa.table({"ts": [AWARE], "t": column})


def pandas(column: Any) -> Any:
    return pd.DataFrame({"ts": [AWARE], "t": column})


@pytest.mark.parametrize(
    "data",
    [
        pytest.param(pandas([NAIVE]), id="pandas"),
        pytest.param(pandas(pd.Categorical([NAIVE])), id="categories"),
        pytest.param(pandas([NAIVE]).set_index("t"), id="index"),
        pytest.param(pandas([NAIVE]).set_index(["ts", "t"]), id="level"),
        pytest.param(pl.DataFrame({"ts": [AWARE], "t": [NAIVE]}), id="polars"),
        pytest.param(arrow([NAIVE]), id="arrow"),
        pytest.param(arrow(pa.array([NAIVE]).dictionary_encode()), id="dictionary"),
        pytest.param(arrow(pc.run_end_encode(pa.array([NAIVE]))), id="runs"),
    ],
)
def test_a_column_is_written_as_its_error_advises(
    server: ServerProcess, table: str, data: Any
) -> None:
    create(server, table)
    with Sender(addr=server.addr) as sender:
        with pytest.raises(ConfigError, match=r"CONFIG_MISSING.*'t'.*ntz_zone='UTC'") as caught:
            sender.write(data, table=table, timestamp="ts")
        zoned = advised(caught.value, data=data)
        if isinstance(data, pl.DataFrame):
            zoned = data.with_columns(zoned)
        elif not isinstance(zoned, pd.DataFrame):
            zoned = (pandas if isinstance(data, pd.DataFrame) else arrow)(zoned)
        sender.write(zoned, table=table, timestamp="ts")
    server.assert_rows(table, "ts, t", [[STORED, STORED]])


def test_each_object_of_a_column_needs_its_zone(server: ServerProcess, table: str) -> None:
    def objects(last: datetime) -> Any:
        values = [AWARE, date(2026, 1, 5), np.datetime64("2026-01-05"), pd.NaT, last]
        return pd.DataFrame({"ts": AWARE, "t": pd.Series(values, dtype=object)})

    with Sender(addr=server.addr) as sender:
        with pytest.raises(ConfigError, match=r"CONFIG_MISSING.*'t', row 4") as caught:
            sender.write(objects(NAIVE), table=table, timestamp="ts")
        sender.write(objects(advised(caught.value, value=NAIVE)), table=table, timestamp="ts")
    server.assert_count(table, 5)
    assert server.sql(f"SELECT count() FROM {table} WHERE t = '{STORED}'") == [[2]]


def test_dates_and_nulls_need_no_zone(server: ServerProcess, table: str) -> None:
    create(server, table)
    day, nulls = date(2026, 1, 5), pa.nulls(1, pa.timestamp("us"))
    values = [day, np.datetime64(day), pa.scalar(day), pd.NaT, np.datetime64("NaT", "s"), nulls[0]]
    columns = [[day], nulls, nulls.dictionary_encode("encode"), pc.run_end_encode(nulls)]
    with Sender(addr=server.addr) as sender:
        for value in values:
            sender.row(table, columns={"t": value}, at=AWARE)
        for data in (*map(arrow, columns), pandas([pd.NaT])):
            sender.write(data, table=table, timestamp="ts")
    server.assert_count(table, len(values) + len(columns) + 1)
    assert server.sql(f"SELECT count() FROM {table} WHERE t = '2026-01-05T00:00:00Z'") == [[4]]


def test_ntz_zone_reads_timestamps_as_utc(server: ServerProcess, table: str) -> None:
    create(server, table)
    naive = AWARE.replace(tzinfo=None)
    with Sender(addr=server.addr, ntz_zone="UTC") as sender:
        sender.row(table, columns={"t": pd.Timestamp(naive)}, at=naive)
        sender.write(pandas([naive]), table=table, timestamp="ts")
    server.assert_rows(table, "ts, t", [[STORED, STORED]] * 2)
    with pytest.raises(ConfigError, match="only UTC"):
        Sender(addr=server.addr, ntz_zone="Europe/Berlin")

"""Python objects in a frame are stored exactly, or refused by name."""

from __future__ import annotations

from datetime import date, datetime
from decimal import Decimal
from typing import Any

import numpy as np
import pandas as pd
import pyarrow as pa
import pytest

from integration.proofs.fit import objects
from integration.proofs.fit.findings import FAULTS, Findings
from questdb_sf import DataError
from questdb_sf.sender._write_args import as_table
from tests.harness.sending import DRAIN_SECONDS, open_sender
from tests.harness.server import ServerProcess

TICK = pd.Timestamp("2026-01-01T00:00:00.000000001")


def frame(values: list[Any]) -> Any:
    return objects.WAYS["pandas"]("x", values, list(range(len(values))))


def test_a_sample_of_make_fit(server: ServerProcess) -> None:
    findings = Findings()
    objects.run(server, objects.plan(seed=1, cases=120), findings)
    assert findings.faults == {name: [] for name in FAULTS}
    assert findings.rows == 240


def test_ticks_stay_apart_in_a_column_a_level_and_categories(
    server: ServerProcess, table: str
) -> None:
    ticks = pd.Index([TICK + pd.Timedelta(n) for n in range(3)], object)
    index = pd.MultiIndex([["a"], ticks], [[0, 0, 0], [0, 1, 2]], names=["k", "level"])
    data = pd.DataFrame({"ts": pd.Series(ticks, index, object)})
    data["kind"] = pd.Categorical.from_codes([0, 1, 1], pd.Index([date(2026, 1, 1), TICK], object))
    before = data.copy()
    with open_sender(server) as sender:
        sender.write(data, table=table, timestamp="ts", create_table=True, dedup_keys=["k"])
        assert sender.drain(DRAIN_SECONDS)
    server.assert_count(table, 3)
    stored = server.sql(f"SELECT k, nanos(ts), nanos(level), nanos(kind) FROM {table}")
    assert stored == [["a", 1, 1, 0], ["a", 2, 2, 1], ["a", 3, 3, 1]]
    pd.testing.assert_frame_equal(data, before)


@pytest.mark.parametrize(
    "values",
    [
        [pd.Timestamp("2026-01-01"), pd.NaT],
        [np.datetime64(1_000, "ns")],
        [np.int32(1), None],
        [np.float32(0.1), np.int8(1)],
        [2**53 + 1, np.nan],
        [Decimal("1.50"), 2],
        ["a", pd.NA],
        [np.True_, False],
        [[Decimal("1.5")], np.nan],
        [pa.scalar(1, pa.int16())],
    ],
    ids=str,
)
def test_what_arrow_converts_exactly_keeps_its_type(values: list[Any]) -> None:
    assert (
        as_table(frame(values), "t", naive_is_utc=True)["x"]
        == pa.Table.from_pandas(frame(values))["x"]
    )


@pytest.mark.parametrize(
    ("values", "code"),
    [
        ([datetime(2026, 1, 1), 5], "TYPE_UNSUPPORTED"),
        ([0.5, 2**53 + 1], "TYPE_UNSUPPORTED"),
        ([0.5, True], "TYPE_UNSUPPORTED"),
        ([0.5, np.longdouble(1) / 3], "TYPE_UNSUPPORTED"),
        ([Decimal(1), 0.1], "TYPE_UNSUPPORTED"),
        (["a", b"a"], "TYPE_UNSUPPORTED"),
        ([TICK, []], "TYPE_UNSUPPORTED"),
        ([TICK, datetime(9999, 1, 1)], "VALUE_INVALID"),
        ([1, 2**63], "VALUE_INVALID"),
        ([Decimal(1), Decimal("Infinity")], "VALUE_INVALID"),
        (["a", "\ud800"], "VALUE_INVALID"),
    ],
    ids=ascii,
)
def test_a_refusal_names_the_column_and_the_row(values: list[Any], code: str) -> None:
    with pytest.raises(DataError, match=f"{code}: table 't', column 'x', row 1: "):
        as_table(frame(values), "t", naive_is_utc=True)

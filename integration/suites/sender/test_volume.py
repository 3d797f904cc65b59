"""Two million rows of an Arrow table arrive whole, in frames of the stated size."""

from __future__ import annotations

from pathlib import Path
from typing import Any

import numpy as np
import pandas as pd
import pyarrow as pa
import pyarrow.compute as pc
import pytest

from tests.harness.sending import (
    DRAIN_SECONDS,
    START,
    column_type,
    open_sender,
)
from tests.harness.server import ServerProcess

pytestmark = pytest.mark.nightly


def two_million(rows: int) -> Any:
    random = np.random.default_rng(20260101)
    index = np.arange(rows)

    def nulls(every: int) -> Any:
        return index % every == every - 1

    names = pa.array([f"sensor-{i}" for i in range(500)])
    texts = pa.array(
        ["", "ascii text", "grün", "漢字 text", "😀"] + [f"text {i}" for i in range(995)]
    )
    plain = pa.array([f"{i:016}" if i % 2 else "ü" * (i % 40) + str(i) for i in range(300)])
    parts = []
    for part in np.array_split(index, 7):
        low, high = part[0], part[-1] + 1
        parts.append(
            pa.table(
                {
                    "n": pa.array(part),
                    "s": names.take(
                        pa.array(random.integers(0, 500, len(part)), mask=nulls(11)[low:high])
                    ).dictionary_encode(),
                    # Symbols as plain strings. Half of them are exactly 16 bytes (two longs).
                    "p": plain.take(
                        pa.array(random.integers(0, 300, len(part)), mask=nulls(7)[low:high])
                    ),
                    "l": pa.array(
                        random.integers(-(2**40), 2**40, len(part)),
                        mask=nulls(13)[low:high],
                    ),
                    "d": pa.array(
                        random.integers(-(2**30), 2**30, len(part)) / 4,
                        mask=nulls(17)[low:high],
                    ),
                    "t": texts.take(
                        pa.array(
                            random.integers(0, 1000, len(part)),
                            mask=nulls(19)[low:high],
                        )
                    ),
                    "u": pa.array(
                        random.integers(0, 2**50, len(part)),
                        pa.timestamp("us"),
                        mask=nulls(23)[low:high],
                    ),
                    "ts": pa.array(part + START, pa.timestamp("us")),
                }
            )
        )
    return pa.concat_tables(parts)


def test_two_million_rows_equal_by_sql(server: ServerProcess, tmp_path: Path) -> None:
    rows = 2_000_000
    table = two_million(rows)
    before = pa.total_allocated_bytes()
    with open_sender(server, tmp_path) as sender:
        assert sender.write(table, table="millions", timestamp="ts", symbols=["s", "p"]) == rows
        assert sender.drain(DRAIN_SECONDS)
        counters = sender.counters()
    assert counters.rows_written == rows
    assert counters.bytes_written / counters.frames_written < 1.05 * (1 << 20)
    assert pa.total_allocated_bytes() <= before
    server.assert_count("millions", rows)

    def total(column: str) -> int:
        return int(pc.sum(table[column].cast(pa.int64())).as_py())

    expected = [
        [
            rows,
            *(rows - table[c].null_count for c in ("s", "l", "d", "t", "u")),
            total("n"),
            total("l"),
            pc.sum(table["d"]).as_py(),
            total("u"),
            # QuestDB returns -1 as the length of null.
            int(pc.sum(pc.utf8_length(table["t"])).as_py()) - table["t"].null_count,
            pc.count_distinct(table["s"].cast(pa.string())).as_py(),
            pc.count_distinct(table["t"]).as_py(),
        ]
    ]
    assert (
        server.sql(
            "SELECT count(), count(s), count(l), count(d), count(t), count(u), sum(n), sum(l), sum(d),"
            " sum(u::long), sum(length(t)), count_distinct(s), count_distinct(t) FROM millions"
        )
        == expected
    )
    # For each value, compare the row count and the sums of the other columns.
    for column in ("s", "p", "t"):
        sums = (
            f"SELECT {column}, count(), sum(n), sum(l), sum(d), sum(timestamp::long) FROM millions"
        )
        assert column_type(server, "millions", column) == ("VARCHAR" if column == "t" else "SYMBOL")
        groups = (
            table.append_column("time", table["ts"].cast(pa.int64()))
            .set_column(table.schema.get_field_index("s"), "s", table["s"].cast(pa.string()))
            .group_by(column)
            .aggregate([([], "count_all"), *((c, "sum") for c in ("n", "l", "d", "time"))])
        )
        assert {tuple(row) for row in server.sql(sums)} == set(
            zip(
                *(
                    c.to_pylist()
                    for c in groups.select(
                        [column, "count_all", "n_sum", "l_sum", "d_sum", "time_sum"]
                    )
                ),
                strict=True,
            )
        ), column
    sampled = server.sql(
        "SELECT n, s, p, l, d, t, u::long, timestamp::long FROM millions WHERE n % 997 = 0 ORDER BY n"
    )
    names = ["n", "s", "p", "l", "d", "t", "u", "ts"]
    mine = table.filter(
        pc.equal(pc.subtract(table["n"], pc.multiply(pc.divide(table["n"], 997), 997)), 0)
    )
    for time_column in ("u", "ts"):
        index = mine.schema.get_field_index(time_column)
        mine = mine.set_column(index, time_column, mine[time_column].cast(pa.int64()))
    pd.testing.assert_frame_equal(
        pd.DataFrame(sampled, columns=names, dtype=object),
        pd.DataFrame(mine.to_pylist(), columns=names, dtype=object),
    )

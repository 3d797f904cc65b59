"""The Python sender with Arrow tables and pandas DataFrames: delivered values and refusals."""

from __future__ import annotations

from typing import Any

import pytest

from tests.harness.sending import (
    DRAIN_SECONDS,
    START,
    UTC,
    column_type,
    open_sender,
    times,
    write,
)
from tests.harness.server import ServerProcess

pytest.importorskip("jpype")
pa = pytest.importorskip("pyarrow")
np = pytest.importorskip("numpy")
pd = pytest.importorskip("pandas")


def test_slices_and_chunks_keep_their_rows(server: ServerProcess) -> None:
    rows = 500
    long = pa.table(
        {
            "n": pa.array(range(rows)),
            "b": pa.array([i % 3 == 0 for i in range(rows)]),
            "s": pa.array([None if i % 7 == 3 else f"s{i % 9}" for i in range(rows)]),
            "c": pa.array(
                [None if i % 5 == 3 else f"c{i % 4}" for i in range(rows)]
            ).dictionary_encode(),
            "t": pa.array(
                [None if i % 6 == 2 else "ä" * (i % 5) for i in range(rows)],
                pa.large_string(),
            ),
            "l": pa.array([None if i % 4 == 1 else i * 3 for i in range(rows)]),
            "f": pa.array(
                [None if i % 8 == 1 else [float(k) for k in range(i % 4)] for i in range(rows)]
            ),
            "bin": pa.array(
                [None if i % 9 == 4 else bytes([i % 256]) * (i % 3) for i in range(rows)]
            ),
            "ts": times(rows),
        }
    )
    pieces = [
        long.slice(0, 1),
        long.slice(13, 100),
        long.slice(113, 0),
        long.slice(7, 6),
        long.slice(401),
    ]
    sent = pa.concat_tables(pieces)
    assert sent["n"].num_chunks >= 4
    # Give the columns different chunk boundaries.
    sent = sent.set_column(0, "n", pa.chunked_array([sent["n"].combine_chunks()]))
    write(
        server,
        "slices",
        {name: sent[name] for name in sent.schema.names},
        symbols=["s", "c"],
    )
    what = "n, b, s, c, t, l, f, base64(bin, 100), timestamp::long"
    got = server.sql(f"SELECT {what} FROM slices ORDER BY n")
    expected = sorted(sent.to_pylist(), key=lambda row: row["n"])
    import base64

    for row, mine in zip(got, expected, strict=True):
        binary = None if mine["bin"] is None else base64.b64encode(mine["bin"]).decode()
        micros = round(mine["ts"].replace(tzinfo=UTC).timestamp() * 1e6)
        assert row == [
            *(mine[c] for c in ("n", "b", "s", "c", "t", "l", "f")),
            binary,
            micros,
        ], mine["n"]
    assert column_type(server, "slices", "s") == "SYMBOL"
    assert column_type(server, "slices", "t") == "VARCHAR"


def test_pandas_frames_and_what_else_speaks_arrow(server: ServerProcess) -> None:
    frame = pd.DataFrame(
        {
            "x": [1.5, np.nan],
            "name": ["a", None],
            "kind": pd.Categorical(["k", None]),
            "ts": pd.to_datetime([START, START + 1], unit="us"),
        },
        index=pd.Index([7, 8], name="id"),
    )

    class Stream:
        def __arrow_c_stream__(self, requested: Any = None) -> Any:
            return pa.table({"x": [2.5], "ts": times(1)}).__arrow_c_stream__(requested)

    with open_sender(server) as sender:
        assert sender.write(frame, table="frames", timestamp="ts") == 2
        assert (
            sender.write(
                pa.record_batch({"x": [9.0], "ts": times(1)}),
                table="batches",
                timestamp="ts",
            )
            == 1
        )
        assert sender.write(Stream(), table="streams", timestamp="ts") == 1
        assert sender.write(frame.iloc[:0], table="frames", timestamp="ts") == 0
        with pytest.raises(TypeError, match="not list"):
            sender.write([1], table="t", timestamp=None)
        assert sender.drain(DRAIN_SECONDS)
    server.assert_count("frames", 2)
    assert server.sql("SELECT id, x, name, kind FROM frames ORDER BY id") == [
        [7, 1.5, "a", "k"],
        [8, None, None, None],
    ]
    assert column_type(server, "frames", "kind") == "SYMBOL"
    server.assert_count("batches", 1)
    server.assert_count("streams", 1)

"""Arrow types and options that the Python sender converts. ``test_kinds`` has the plain case of each column type."""

from __future__ import annotations

import datetime
import math
import uuid
from decimal import Decimal
from typing import Any

import pytest

from questdb_sf.errors import DataError, ErrorCode
from tests.harness.sending import (
    DRAIN_SECONDS,
    START,
    column_type,
    open_sender,
    read,
    write,
)
from tests.harness.server import ServerProcess

pytest.importorskip("jpype")
pa = pytest.importorskip("pyarrow")
np = pytest.importorskip("numpy")


MIDNIGHT = "2024-01-01T00:00:00"
DAY = datetime.date(2024, 1, 1)
KEY = uuid.UUID("00112233-4455-6677-8899-aabbccddeeff")
CONVERSIONS: dict[str, tuple[Any, dict[str, Any], str, list[Any]]] = {
    "uint8": (pa.array([255, None], pa.uint8()), {}, "INT", [255, None]),
    "uint16": (pa.array([65535, None], pa.uint16()), {}, "INT", [65535, None]),
    "uint32": (pa.array([2**32 - 1, None], pa.uint32()), {}, "LONG", [2**32 - 1, None]),
    "uint64": (pa.array([2**63 - 1, None], pa.uint64()), {}, "LONG", [2**63 - 1, None]),
    "int64 as SHORT": (
        pa.array([-32768, 7]),
        {"types": {"x": "SHORT"}},
        "SHORT",
        [-32768, 7],
    ),
    "int32 as LONG": (
        pa.array([5, None], pa.int32()),
        {"types": {"x": "long"}},
        "LONG",
        [5, None],
    ),
    "uint16 as CHAR with null": (
        pa.array([65, None], pa.uint16()),
        {"types": {"x": "CHAR"}, "zero_for_null": ["x"]},
        "CHAR",
        ["A", ""],
    ),
    "zero for null": (
        pa.array([True, None]),
        {"zero_for_null": ["x"]},
        "BOOLEAN",
        [True, False],
    ),
    "zero for null in SHORT": (
        pa.array([3, None], pa.int16()),
        {"zero_for_null": ["x"], "types": {"x": "SHORT"}},
        "SHORT",
        [3, 0],
    ),
    "float16": (pa.array(np.array([1.5, 2], np.float16)), {}, "FLOAT", [1.5, 2.0]),
    "float32 as DOUBLE": (
        pa.array([1.5, None], pa.float32()),
        {"types": {"x": "DOUBLE"}},
        "DOUBLE",
        [1.5, None],
    ),
    "float64 ends": (
        pa.array([-0.0, math.nan, 1.7976931348623157e308, 2.2250738585072014e-308]),
        {},
        "DOUBLE",
        [-0.0, None, 1.7976931348623157e308, 2.2250738585072014e-308],
    ),
    "json": (pa.array(['{"a":1}', None], pa.json_()), {}, "VARCHAR", ['{"a":1}', None]),
    "large_string": (
        pa.array(["a", None], pa.large_string()),
        {},
        "VARCHAR",
        ["a", None],
    ),
    "string_view": (
        pa.array(["a", None, "x" * 40], pa.string_view()),
        {},
        "VARCHAR",
        ["a", None, "x" * 40],
    ),
    "large_string as SYMBOL": (
        pa.array(["a", None], pa.large_string()),
        {"types": {"x": "SYMBOL"}},
        "SYMBOL",
        ["a", None],
    ),
    "dictionary": (
        pa.array(["b", None, "b"]).dictionary_encode(),
        {},
        "SYMBOL",
        ["b", None, "b"],
    ),
    "dictionary int8 large": (
        pa.DictionaryArray.from_arrays(
            pa.array([1, 0, None], pa.int8()), pa.array(["a", "b"], pa.large_string())
        ),
        {},
        "SYMBOL",
        ["b", "a", None],
    ),
    "dictionary with null entry": (
        pa.DictionaryArray.from_arrays(pa.array([1, 0], pa.int64()), pa.array(["a", None])),
        {},
        "SYMBOL",
        [None, "a"],
    ),
    "dictionary as VARCHAR": (
        pa.array(["b", None]).dictionary_encode(),
        {"symbols": []},
        "VARCHAR",
        ["b", None],
    ),
    "dictionary of numbers": (
        pa.array([7, None]).dictionary_encode(),
        {},
        "LONG",
        [7, None],
    ),
    "run_end_encoded": (
        pa.RunEndEncodedArray.from_arrays(pa.array([2, 3], pa.int32()), pa.array([7, 8])),
        {},
        "LONG",
        [7, 7, 8],
    ),
    "timestamp[s]": (
        pa.array([1_704_067_200, None], pa.timestamp("s")),
        {},
        "TIMESTAMP",
        [f"{MIDNIGHT}.000000Z", None],
    ),
    "timestamp[ms]": (
        pa.array([1_704_067_200_001, None], pa.timestamp("ms", "Europe/Paris")),
        {},
        "TIMESTAMP",
        [f"{MIDNIGHT}.001000Z", None],
    ),
    "date32 as DATE": (
        pa.array([DAY, None]),
        {"types": {"x": "DATE"}},
        "DATE",
        [f"{MIDNIGHT}.000Z", None],
    ),
    "date64": (
        pa.array([DAY, None], pa.date64()),
        {},
        "TIMESTAMP",
        [f"{MIDNIGHT}.000000Z", None],
    ),
    "decimal32": (
        pa.array([Decimal("1.25"), None], pa.decimal32(5, 2)),
        {},
        "DECIMAL(18,2)",
        ["1.25", None],
    ),
    "decimal64": (
        pa.array([Decimal("-1.25"), None], pa.decimal64(18, 2)),
        {},
        "DECIMAL(18,2)",
        ["-1.25", None],
    ),
    "decimal128 small": (
        pa.array([Decimal("-1.25"), None], pa.decimal128(10, 2)),
        {},
        "DECIMAL(18,2)",
        ["-1.25", None],
    ),
    "uuid": (pa.array([KEY.bytes, None], pa.uuid()), {}, "UUID", [str(KEY), None]),
    "fixed_size_binary as LONG256": (
        pa.array([bytes([1, *[0] * 30, 2]), None], pa.binary(32)),
        {"types": {"x": "LONG256"}},
        "LONG256",
        ["0x02" + "00" * 30 + "01", ""],
    ),
    "large_list<float>": (
        pa.array([[1.5], None], pa.large_list(pa.float32())),
        {},
        "DOUBLE[]",
        [[1.5], None],
    ),
    "fixed_size_list<double>": (
        pa.array([[1.0, 2.0], None], pa.list_(pa.float64(), 2)),
        {},
        "DOUBLE[]",
        [[1.0, 2.0], None],
    ),
    "null element": (pa.array([[0.5], [1.5, None]]), {}, "DOUBLE[]", [[0.5], [1.5, None]]),
    "list<int>": (pa.array([[9], None, [1, None]])[1:], {}, "DOUBLE[]", [None, [1.0, None]]),
    "list<decimal>": (pa.array([[Decimal("-1.25")]]), {}, "DOUBLE[]", [[-1.25]]),
    "nested lists": (
        pa.array([[[9.0]], [[1.0, 2.0], [3.0, None]], None, [[5.0]]])[1:],
        {},
        "DOUBLE[][]",
        [[[1.0, 2.0], [3.0, None]], None, [[5.0]]],
    ),
    "text as UUID": (
        pa.array(["x", str(KEY), None])[1:],
        {"types": {"x": "UUID"}},
        "UUID",
        [str(KEY), None],
    ),
    "uuid as VARCHAR": (
        pa.array([KEY.bytes], pa.uuid()),
        {"types": {"x": "VARCHAR"}},
        "VARCHAR",
        [str(KEY)],
    ),
    "dictionary as INT": (
        pa.array(["7", None]).dictionary_encode(),
        {"types": {"x": "INT"}},
        "INT",
        [7, None],
    ),
    "boolean as INT": (pa.array([True, False, None]), {"types": {"x": "INT"}}, "INT", [1, 0, None]),
    "double as FLOAT": (pa.array([0.5, None]), {"types": {"x": "FLOAT"}}, "FLOAT", [0.5, None]),
    "decimal as LONG": (pa.array([Decimal("-3.00")]), {"types": {"x": "LONG"}}, "LONG", [-3]),
    "uint64 as SYMBOL": (
        pa.array([2**64 - 1], pa.uint64()),
        {"types": {"x": "SYMBOL"}},
        "SYMBOL",
        [str(2**64 - 1)],
    ),
    "nanoseconds as TIMESTAMP": (
        pa.array([START * 1000], pa.timestamp("ns")),
        {"types": {"x": "TIMESTAMP"}},
        "TIMESTAMP",
        [f"{MIDNIGHT}.000000Z"],
    ),
    "seconds by column": (
        pa.array([1_704_067_200, None], pa.int32()),
        {"timestamp_unit": {"x": "s"}},
        "TIMESTAMP",
        [f"{MIDNIGHT}.000000Z", None],
    ),
}


@pytest.mark.parametrize("name", CONVERSIONS)
def test_arrow_types(server: ServerProcess, table: str, name: str) -> None:
    values, options, kind, expected = CONVERSIONS[name]
    write(server, table, {"x": values}, **options)
    assert column_type(server, table) == kind
    assert read(server, table) == expected


@pytest.mark.parametrize(
    ("kind", "data"),
    [
        ("large_binary", pa.array([b"\x00\xff", None, b""], pa.large_binary())),
        ("binary_view", pa.array([b"\x00\xff", None, b""], pa.binary_view())),
    ],
)
def test_binary(server: ServerProcess, kind: str, data: Any) -> None:
    write(server, kind, {"x": data})
    assert column_type(server, kind) == "BINARY"
    assert read(server, kind, "base64(x, 100)") == ["AP8=", None, ""]
    fixed = pa.array([b"ab", None], pa.binary(2))
    write(server, f"{kind}_fixed", {"x": fixed})
    assert read(server, f"{kind}_fixed", "base64(x, 100)") == ["YWI=", None]


@pytest.mark.parametrize("unit", ["s", "ms", "us", "ns"])
def test_designated_timestamps(server: ServerProcess, unit: str) -> None:
    factor = {"s": 10**6, "ms": 1000, "us": 1, "ns": 1}[unit]
    micros = np.array([START, START + 86_400_000_000])
    raw = micros * 1000 if unit == "ns" else micros // factor
    write(server, f"at_{unit}", {"x": [1, 2], "ts": pa.array(raw, pa.timestamp(unit))})
    kind = "TIMESTAMP_NS" if unit == "ns" else "TIMESTAMP"
    assert server.sql(
        f"SELECT type, designated FROM table_columns('at_{unit}') WHERE designated"
    ) == [[kind, True]]
    # The column gets the server's default name, not the Arrow name.
    assert server.sql(f"SELECT count() FROM table_columns('at_{unit}')") == [[2]]


@pytest.mark.parametrize(
    ("value", "unit", "stored"),
    [
        ("2024-01-01T02:00:00+02:00", None, ".000000Z"),
        ("2024-01-01T00:00:00.000000001Z", None, ".000000001Z"),
        (START, None, ".000000Z"),
        (START // 1000 + 1, "ms", ".001000Z"),
        (START * 1000 + 1, {"ts": "ns"}, ".000000001Z"),
    ],
    ids=str,
)
def test_texts_and_integers_are_designated_timestamps(server, table, value, unit, stored) -> None:
    write(server, table, {"x": [1], "ts": [value]}, timestamp_unit=unit)
    assert read(server, table, "timestamp") == [MIDNIGHT + stored]


@pytest.mark.parametrize(
    ("columns", "options", "named"),
    [
        ({"ts": [START, START // 10**6]}, {"timestamp": "ts"}, "timestamp_unit"),
        ({"ts": [START, START * 1000]}, {"timestamp": "ts"}, "timestamp_unit"),
        ({"ts": [f"{MIDNIGHT}Z", MIDNIGHT]}, {"timestamp": "ts"}, MIDNIGHT),
        ({"x": [0.5, 0.1]}, {"types": {"x": "FLOAT"}}, "0.1"),
        ({"x": [1, None]}, {"types": {"x": "BYTE"}}, "zero_for_null"),
        ({"x": [[[1.0]], [[1.0], [2.0, 3.0]]]}, {}, "[2.0, 3.0]"),
        ({"x": [[[1.0]], [[1.0], None]]}, {}, "null"),
    ],
    ids=str,
)
def test_a_value_that_a_conversion_would_change_is_refused(
    server, table, columns, options, named
) -> None:
    with open_sender(server) as sender:
        with pytest.raises(DataError, match="row 1: ") as refused:
            sender.write(pa.table(columns), table=table, **{"timestamp": None, **options})
        assert (refused.value.code, refused.value.rows_written) == (ErrorCode.VALUE_INVALID, 0)
        assert named in str(refused.value)


@pytest.mark.parametrize(("symbols", "kind"), [("auto", "SYMBOL"), ([], "VARCHAR")])
def test_polars_categories_and_lists(server, table, symbols, kind) -> None:
    pl = pytest.importorskip("polars")
    texts = ["b", None, "a category of more than twelve bytes"]
    frame = pl.DataFrame(
        {
            "x": pl.Series(texts, dtype=pl.Categorical),
            "e": pl.Series(texts, dtype=pl.Enum([texts[2], "b"])),
            "a": pl.Series([[[1, 2]], None, [[3, 4]]], dtype=pl.Array(pl.Int32, (1, 2))),
            "ts": [START, START + 1, START + 2],
        }
    )
    with open_sender(server) as sender:
        assert sender.write(frame, table=table, timestamp="ts", symbols=symbols) == 3
        assert sender.drain(DRAIN_SECONDS)
    server.assert_count(table, 3)
    assert read(server, table) == read(server, table, "e") == texts
    assert read(server, table, "a") == [[[1.0, 2.0]], None, [[3.0, 4.0]]]
    assert column_type(server, table) == column_type(server, table, "e") == kind


def test_a_write_inherits_no_type_from_an_earlier_one(server, table) -> None:
    with open_sender(server) as sender:
        for n, kind in enumerate((pa.int64(), pa.int32())):
            rows = pa.table({"x": pa.array([n], kind), "ts": [START + n]})
            sender.write(rows, table=table, timestamp="ts")
        assert sender.drain(DRAIN_SECONDS)
    server.assert_rows(table, "x", [[0], [1]])

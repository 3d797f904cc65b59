"""``/read/v1`` without our reader: the released client and raw frames hold every server to the same behaviour."""

from __future__ import annotations

import math
import struct
import uuid
from collections.abc import Iterator
from decimal import Decimal
from typing import Any

import pyarrow as pa
import pytest
import questdb

from integration.proofs.conformance.connection import Connection, Disconnected, UpgradeRefused
from integration.proofs.conformance.wire import varint
from tests.harness.server import ServerProcess
from tests.harness.waiting import eventually

BATCH, END, ERROR, DONE, RESET, INFO = 0x11, 0x12, 0x13, 0x16, 0x17, 0x18
BAD_REQUEST, INTERNAL, CANCELLED, LIMIT = 0x05, 0x06, 0x0A, 0x0B
KEY = uuid.UUID("01234567-89ab-cdef-fedc-ba9876543210")
TYPES: list[tuple[str, str, Any, Any]] = [
    # Type, a literal, that value in Arrow, and a missing value in Arrow.
    ("BOOLEAN", "true", True, False),
    ("BYTE", "-128", -128, 0),
    ("SHORT", "-32768", -32768, 0),
    ("CHAR", "'é'", ord("é"), 0),
    ("INT", "-2147483647", -(2**31) + 1, None),
    ("LONG", "9223372036854775807", 2**63 - 1, None),
    ("FLOAT", "1.5", 1.5, None),
    ("DOUBLE", "-1.5e308", -1.5e308, None),
    ("SYMBOL", "'größe'", "größe", None),
    ("STRING", "'a😀'", "a😀", None),
    ("VARCHAR", "''", "", None),
    ("BINARY", "from_base64('AAH/')", b"\x00\x01\xff", None),
    ("DATE", "(-5)::DATE", -5, None),
    ("TIMESTAMP", "7::TIMESTAMP", 7, None),
    ("TIMESTAMP_NS", "1700000000123456789::TIMESTAMP_NS", 1700000000123456789, None),
    ("UUID", f"'{KEY}'", KEY, None),
    ("LONG256", f"0x01{'00' * 30}02", b"\x02" + bytes(30) + b"\x01", None),
    ("IPV4", "'255.0.0.1'", 0xFF000001, None),
    ("GEOHASH(3b)", "##101", 5, None),
    ("GEOHASH(2c)", "#10", 32, None),
    ("GEOHASH(4c)", "#1000", 2**15, None),
    ("GEOHASH(12c)", "#zzzzzzzzzzzz", 2**60 - 1, None),
    ("DECIMAL(18,2)", "-1.25m", Decimal("-1.25"), None),
    ("DECIMAL(38,1)", f"{'9' * 37}.5m", Decimal(f"{'9' * 37}.5"), None),
    ("DECIMAL(76,0)", f"-{'8' * 76}m", Decimal(f"-{'8' * 76}"), None),
    ("DOUBLE[]", "ARRAY[1.0, 2.5]", [1.0, 2.5], None),
    ("DOUBLE[][]", "transpose(ARRAY[[1.0, 2.0], [3.0, 4.0]])", [[1.0, 3.0], [2.0, 4.0]], None),
]


class Reader(Connection):
    """A read connection that has taken its SERVER_INFO."""

    def __init__(self, server: ServerProcess, batch_rows: int | None = None) -> None:
        rows = None if batch_rows is None else str(batch_rows)
        super().__init__(server.port, path="/read/v1", headers={"X-QWP-Max-Batch-Rows": rows})
        self.info = self.frame()

    def frame(self, seconds: float = 30) -> bytes:
        """Returns the next frame from its kind on."""
        raw = self.receive(seconds).payload
        assert raw[:5] == b"QWP1\x01"
        assert struct.unpack_from("<I", raw, 8) == (len(raw) - 12,)
        return raw[12:]

    def request(self, sql: str, credit: int = 0, flags: bytes = b"") -> None:
        """Starts request 1."""
        text = sql.encode()
        self.tell(0x10, varint(len(text)) + text + varint(credit) + b"\x00" + flags)

    def tell(self, kind: int, body: bytes = b"") -> None:
        """Sends a frame about request 1."""
        self.send(struct.pack("<Bq", kind, 1) + body)

    def rest(self) -> list[bytes]:
        """Returns the frames up to the one that ends the query."""
        frames = [self.frame()]
        while frames[-1][0] in (BATCH, RESET):
            frames.append(self.frame())
        return frames

    def run(self, sql: str, flags: bytes = b"") -> list[bytes]:
        """Returns all frames of a query."""
        self.request(sql, flags=flags)
        return self.rest()


def kinds(frames: list[bytes]) -> list[int]:
    return [frame[0] for frame in frames]


def status(frames: list[bytes]) -> int:
    assert frames[-1][0] == ERROR
    return frames[-1][9]


def numbers(count: int) -> str:
    return f"SELECT x FROM long_sequence({count})"


def create_all_types(server: ServerProcess, table: str) -> None:
    """Makes a table with a row of values, a row without any, and the values again."""
    columns = ", ".join(f"c{i} {kind[0]}" for i, kind in enumerate(TYPES))
    server.sql(f"CREATE TABLE {table} (n INT, {columns})")
    filled = f"INSERT INTO {table} VALUES (1, {', '.join(kind[1] for kind in TYPES)})"
    for statement in (filled, f"INSERT INTO {table} (n) VALUES (2)", filled):
        server.sql(statement)


@pytest.fixture
def released(server: ServerProcess) -> Iterator[Any]:
    with questdb.QuestDB.from_conf(f"ws::addr={server.addr};") as client:
        yield client


def plain(column: Any) -> list[Any]:
    return list(
        (column.cast(pa.int64()) if pa.types.is_temporal(column.type) else column).to_pylist()
    )


def test_the_released_client_reads_every_type(server, table, released):
    create_all_types(server, table)
    read = released.query(f"SELECT * FROM {table}").to_arrow()
    found = {kind[0]: plain(read[f"c{i}"]) for i, kind in enumerate(TYPES)}
    assert found == {name: [value, missing, value] for name, _, value, missing in TYPES}
    empty = released.query(f"SELECT * FROM {table} WHERE n = 3")
    assert [name for name, _ in empty.columns()] == read.column_names
    special = released.query("SELECT exp(1000.0 * x) a, sqrt(-1.0 * x) b FROM long_sequence(1)")
    assert special.to_arrow().to_pylist() == [{"a": math.inf, "b": None}]


def test_the_released_client_reads_times_and_symbols_of_many_batches(released):
    rows = range(1, 40_001)
    steps = (1, 60, 250, 2_000, 10**8, 10**12)  # each width of a delta of deltas, then raw
    times = ", ".join(f"(x * x % 7 * {step}L)::TIMESTAMP t{step}" for step in steps)
    sql = f"SELECT {times}, (x / 9)::STRING::SYMBOL s FROM long_sequence({len(rows)})"
    for _ in range(2):
        read = released.query(sql).to_arrow()
        assert [batch.num_rows for batch in read.to_batches()] == [16_384, 16_384, 7_232]
        assert plain(read["s"]) == [str(x // 9) for x in rows]
        for step in steps:
            assert plain(read[f"t{step}"]) == [x * x % 7 * step for x in rows]


def test_wide_rows_are_cut_to_the_send_buffer(server, released):
    sql = "SELECT rpad(x::VARCHAR, 1000, '.') v FROM long_sequence(5000)"
    assert plain(released.query(sql).to_arrow()["v"]) == [
        str(x).ljust(1000, ".") for x in range(1, 5001)
    ]
    with Reader(server) as reader:
        assert 1 << 20 < max(len(frame) for frame in reader.run(sql)) <= 2 << 20
        wide = ", ".join(f"rpad('x', 1000000, '.') v{i}" for i in range(3))
        assert status(reader.run(f"SELECT {wide}")) == LIMIT


@pytest.mark.parametrize(
    ("sql", "expected"),
    [
        ("SELECT 1::DECIMAL(9,0)", INTERNAL),
        ("SELECT interval(1::TIMESTAMP, 2::TIMESTAMP)", INTERNAL),
        ("SELECT to_long128(1, 2)", INTERNAL),
        ("SELECT NULL", INTERNAL),
        ("SELECT * FROM missing", BAD_REQUEST),
    ],
)
def test_a_refused_query_leaves_the_connection_usable(server, sql, expected):
    with Reader(server) as reader:
        assert reader.info[:2] == bytes([INFO, 0])
        assert status(reader.run(sql)) == expected
        assert kinds(reader.run(numbers(1))) == [BATCH, END]


def test_a_statement_without_rows_reports_what_it_changed(server, table):
    with Reader(server) as reader:
        assert kinds(reader.run(f"CREATE TABLE {table} (n INT)")) == [DONE]
        (done,) = reader.run(f"INSERT INTO {table} VALUES (1), (2)")
    assert (done[0], done[-1], server.count(table)) == (DONE, 2, 2)


def test_symbols_are_sent_once_until_the_client_asks_for_a_reset(server):
    sql = "SELECT 'once'::SYMBOL s"
    with Reader(server) as reader:
        first, second, third = reader.run(sql), reader.run(sql), reader.run(sql, flags=b"\x01")
    assert b"once" in first[0]
    assert b"once" not in second[0]
    assert third == [bytes([RESET, 1]), *first]


def test_a_query_waits_for_credit_and_can_be_cancelled(server):
    with Reader(server, batch_rows=10) as reader:
        reader.request(numbers(100), credit=1)
        assert reader.frame()[0] == BATCH
        reader.request(numbers(1))
        assert status([reader.frame()]) == BAD_REQUEST
        reader.tell(0x15, varint(1 << 20))
        assert kinds(reader.rest()) == [BATCH] * 9 + [END]
        reader.request(numbers(100), credit=1)
        assert reader.frame()[0] == BATCH
        reader.tell(0x14)
        reader.tell(0x15, varint(1 << 20))
        assert status(reader.rest()) == CANCELLED


@pytest.mark.scripted
def test_the_script_cuts_connections_after_so_many_batches(server):
    server.script(read_batch_rows=10, read_drop_after_batches=2, read_drop_times=1)
    with Reader(server) as reader:
        reader.request(numbers(50))
        assert kinds([reader.frame(), reader.frame()]) == [BATCH, BATCH]
        with pytest.raises(Disconnected):
            reader.frame()
    with Reader(server) as reader:
        assert kinds(reader.run(numbers(50))) == [BATCH] * 5 + [END]


@pytest.mark.scripted
def test_the_time_limit_ends_a_query_that_is_delayed_or_computes(server):
    with Reader(server) as reader:
        server.script(query_timeout_millis=1)
        assert status(reader.run(f"SELECT sum(x) FROM ({numbers(10**13)})")) == LIMIT
        server.script(query_timeout_millis=200, read_delay_millis=20, read_batch_rows=1)
        assert status(reader.run(numbers(100))) == LIMIT


@pytest.mark.scripted
def test_roles_and_refusals_hold_for_reading(server):
    server.script(role="REPLICA", refuse_status=421, refuse_times=1)
    with pytest.raises(UpgradeRefused) as refused:
        Reader(server)
    assert refused.value.status == 421
    with Reader(server) as reader:
        assert reader.info[1] == 2


@pytest.mark.scripted
def test_counters_follow_a_client_that_stops_reading_and_leaves(server):
    eventually("earlier readers are gone", lambda: server.counters()["read_connections"] == 0)
    before = server.counters()
    with Reader(server) as reader:
        frames = [reader.info, *reader.run(numbers(3))]
        now = server.counters()
        assert (now["read_connections"], now["read_queries"] - before["read_queries"]) == (1, 1)
        sent = sum(12 + len(frame) for frame in frames)
        assert now["read_bytes_sent"] - before["read_bytes_sent"] == sent
        reader.request(numbers(10**12))
        assert reader.frame()[0] == BATCH
        assert server.sql("SELECT 1") == [[1]]
    eventually("the reader is gone", lambda: server.counters()["read_connections"] == 0)

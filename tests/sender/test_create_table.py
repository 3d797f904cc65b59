"""The sender creates tables as the sink does: before any row is sent, whenever the server answers."""

from __future__ import annotations

import uuid
from decimal import Decimal
from pathlib import Path
from typing import Any

import pandas as pd
import pyarrow as pa
import pytest

from questdb_sf import SERVER_TIMESTAMP, ErrorCode, Micros, Nanos, QuestDBSfError, Sender, StateKind
from tests.harness.ports import free_port
from tests.harness.sending import DRAIN_SECONDS, START, open_sender, times
from tests.harness.server import ServerProcess
from tests.harness.waiting import eventually

pytest.importorskip("jpype")

KEYED = {"timestamp": "ts", "create_table": True, "dedup_keys": ["id"]}
PLAIN_TABLE = "(id LONG, ts TIMESTAMP) TIMESTAMP(ts) PARTITION BY DAY WAL"


def ids(rows: int = 3, **more: Any) -> Any:
    return pa.table({"id": range(rows), "ts": times(rows), **more})


def types(server: ServerProcess, table: str) -> dict[str, str]:
    return dict(server.sql(f"SELECT \"column\", type FROM table_columns('{table}')"))


def layout(server: ServerProcess, table: str) -> tuple[str, str, list[str]]:
    """The designated timestamp, the partitioning and the keys."""
    query = f"SELECT designatedTimestamp, partitionBy FROM tables() WHERE table_name = '{table}'"
    ((timestamp, partition),) = server.sql(query)
    keys = server.sql(f"SELECT \"column\" FROM table_columns('{table}') WHERE upsertKey")
    return timestamp, partition, sorted(key for (key,) in keys)


def exists(server: ServerProcess, table: str) -> bool:
    return bool(server.sql(f"SELECT id FROM tables() WHERE table_name = '{table}'"))


def refusal(call: Any, *arguments: Any, **options: Any) -> QuestDBSfError:
    with pytest.raises(QuestDBSfError) as error:
        call(*arguments, **options)
    return error.value


def away(store: Path) -> Sender:
    """A sender whose server does not answer."""
    return Sender(
        f"ws::addr=127.0.0.1:{free_port()};sf_dir={store};target_id=db;initial_connect_retry=async;"
        "close_flush_timeout_millis=0;"
    )


def test_a_frame_gives_its_table_a_timestamp_keys_partitions_and_a_ttl(
    server: ServerProcess, table: str
) -> None:
    with open_sender(server) as sender:
        for _ in range(2):
            sender.write(ids(), table=table, partition_by="hour", ttl="2 DAYS", **KEYED)
    server.assert_count(table, 3)
    assert layout(server, table) == ("ts", "HOUR", ["id", "ts"])
    ttl = f"SELECT ttlValue, ttlUnit FROM tables() WHERE table_name = '{table}'"
    assert server.sql(ttl) == [[2, "DAY"]]


def test_columns_get_the_types_that_the_server_would_give_them(
    server: ServerProcess, table: str
) -> None:
    data = pa.table(
        {
            "flag": [True],
            "small": pa.array([1], pa.int8()),
            "short": pa.array([1], pa.int16()),
            "byte": [1],
            "float": pa.array([1.5], pa.float32()),
            "text": ["a"],
            "named": ["a"],
            "category": pa.array(["a"]).dictionary_encode(),
            "money": [Decimal("1.50")],
            "wide": [Decimal("1.50")],
            "exact": [Decimal("1.50")],
            "bytes": [b"a"],
            "key": pa.array([uuid.UUID(int=1).bytes], pa.binary(16)),
            "address": [1],
            "place": ["u33d"],
            "vector": [[1.0]],
            "matrix": [[[1]]],
            "day": pa.array([1], pa.date32()),
            "seconds": [1_700_000_000],
            "nothing": [None],
            "timestamp": pa.array([START * 1000], pa.timestamp("ns")),
        }
    )
    chosen = {"short": "SHORT", "byte": "BYTE", "wide": "DECIMAL128", "key": "UUID"}
    chosen |= {"address": "IPV4", "place": "GEOHASH(4c)", "exact": "DECIMAL(5,2)"}
    options = {"types": chosen, "symbols": ["named", "category"], "timestamp": "timestamp"}
    options["timestamp_unit"] = {"seconds": "s"}
    with open_sender(server) as sender:
        sender.write(data, table=table, create_table=True, **options)
        sender.write(data, table="inferred", **options)
    server.assert_count(table, 1)
    server.assert_count("inferred", 1)
    assert types(server, table) == {**types(server, "inferred"), "exact": "DECIMAL(5,2)"}
    names = ", ".join(f'"{name}"' for name in types(server, table))
    assert server.sql(f"SELECT {names} FROM {table}") == server.sql(f"SELECT {names} FROM inferred")


def test_rows_go_to_a_declared_table(server: ServerProcess, table: str) -> None:
    columns = {"id": "int", "timestamp": "VARCHAR", "at": "TIMESTAMP_NS"}
    with open_sender(server) as sender:
        assert sender.create_table(table, columns, timestamp="at", dedup_keys=["id"])
        assert layout(server, table) == ("at", "DAY", ["at", "id"])
        for text in ("old", "new"):
            sender.row(table, columns={"id": 1, "timestamp": text}, at=Nanos(START))
            sender.flush()
        keyless = refusal(sender.row, table, columns={"timestamp": "x"}, at=Nanos(START))
        assert keyless.code is ErrorCode.TABLE_MISMATCH
    server.assert_rows(table, 'id, "timestamp"', [[1, "new"]])
    assert types(server, table) == {**columns, "id": "INT"}


def test_columns_beyond_the_longest_statement_keep_their_declared_types(
    server: ServerProcess, table: str
) -> None:
    columns = {f"{'c' * 120}{n}": "INT" for n in range(95)}
    with open_sender(server) as sender:
        sender.create_table(table, columns, timestamp="ts")
        sender.row(table, columns=dict.fromkeys(columns, 1), at=Micros(START))
    server.assert_count(table, 1)
    assert types(server, table) == {"ts": "TIMESTAMP", **columns}


def test_without_a_timestamp_the_table_gets_the_servers(server: ServerProcess, table: str) -> None:
    with open_sender(server) as sender:
        sender.write(ids(), table=table, timestamp=None, create_table=True, partition_by="YEAR")
    server.assert_count(table, 3)
    assert layout(server, table) == ("timestamp", "YEAR", [])


@pytest.mark.parametrize(
    ("options", "code"),
    [
        ({"dedup_keys": ["nobody"]}, ErrorCode.CONFIG_INVALID_VALUE),
        ({"dedup_keys": "id"}, ErrorCode.CONFIG_INVALID_VALUE),
        ({"partition_by": "ts"}, ErrorCode.CONFIG_INVALID_VALUE),
        ({"partition_by": 1}, ErrorCode.CONFIG_INVALID_VALUE),
        ({"ttl": "soon"}, ErrorCode.CONFIG_INVALID_VALUE),
        ({"ttl": 30}, ErrorCode.CONFIG_INVALID_VALUE),
        ({"create_table": "off"}, ErrorCode.CONFIG_INVALID_VALUE),
        ({"require_dedup": "off"}, ErrorCode.CONFIG_INVALID_VALUE),
        ({"column_names": "fix"}, ErrorCode.CONFIG_INVALID_VALUE),
        ({"create_table": False}, ErrorCode.CONFIG_CONFLICT),
        ({"timestamp": None}, ErrorCode.CONFIG_CONFLICT),
        ({"types": {"id": "UUID"}}, ErrorCode.TYPE_UNSUPPORTED),
        ({"dedup_keys": [], "require_dedup": True}, ErrorCode.TABLE_MISMATCH),
        ({"ttl": "1 HOUR", "partition_by": "YEAR"}, ErrorCode.TABLE_MISSING),
    ],
    ids=str,
)
def test_a_refused_write_creates_nothing_and_the_sender_goes_on(
    server: ServerProcess, table: str, options: dict[str, Any], code: ErrorCode
) -> None:
    with open_sender(server) as sender:
        assert refusal(sender.write, ids(), table=table, **{**KEYED, **options}).code is code
        assert not exists(server, table)
        sender.write(ids(), table=table, **KEYED)
    server.assert_count(table, 3)


@pytest.mark.parametrize(
    ("name", "columns", "timestamp", "code"),
    [
        ("t", ["id"], "ts", ErrorCode.CONFIG_INVALID_VALUE),
        ("t", {"id": int}, "ts", ErrorCode.CONFIG_INVALID_VALUE),
        ("t", {"id": "LONG"}, None, ErrorCode.CONFIG_INVALID_VALUE),
        ("t", {"id": "LONG) --"}, "ts", ErrorCode.TYPE_UNSUPPORTED),
        ("t", {"id": "DECIMAL64"}, "ts", ErrorCode.TYPE_UNSUPPORTED),
        ("t", {"ts": "LONG"}, "ts", ErrorCode.TYPE_UNSUPPORTED),
        ("t", {"id": "LONG", "ID": "LONG"}, "ts", ErrorCode.NAME_INVALID),
        ("t", {"id": "LONG"}, "Time (UTC)", ErrorCode.NAME_INVALID),
        ("t?", {"id": "LONG"}, "ts", ErrorCode.NAME_INVALID),
    ],
)
def test_a_wrong_declaration_is_refused_without_a_server(
    tmp_path: Path, name: str, columns: Any, timestamp: Any, code: ErrorCode
) -> None:
    with away(tmp_path) as sender:
        assert refusal(sender.create_table, name, columns, timestamp=timestamp).code is code


@pytest.mark.parametrize(
    ("definition", "options"),
    [
        (PLAIN_TABLE, {"require_dedup": True}),
        (PLAIN_TABLE.replace("LONG", "UUID"), {}),
        (PLAIN_TABLE.replace("WAL", "BYPASS WAL"), {}),
    ],
)
def test_an_existing_table_that_cannot_take_the_rows_is_an_error(
    server: ServerProcess, table: str, definition: str, options: dict[str, Any]
) -> None:
    server.sql(f"CREATE TABLE {table} {definition}")
    with open_sender(server) as sender:
        error = refusal(sender.write, ids(), table=table, **KEYED, **options)
        assert error.code is ErrorCode.TABLE_MISMATCH
        sender.write(ids(), table="other", **KEYED)
    server.assert_count("other", 3)
    assert server.count(table) == 0


def test_an_existing_table_without_the_keys_is_left_alone_and_rejected(
    server: ServerProcess, table: str
) -> None:
    """Also if an earlier sender of the process saw a table of that name with the keys."""
    with open_sender(server) as sender:
        sender.write(ids(), table=table, **KEYED)
    server.sql(f"DROP TABLE {table}")
    server.sql(f"CREATE TABLE {table} {PLAIN_TABLE}")
    with open_sender(server) as sender:
        error = refusal(sender.write, ids(), table=table, partition_by="HOUR", **KEYED)
        assert error.code is ErrorCode.TABLE_MISMATCH
        assert "DEDUP ENABLE" in error.message
        sender.write(ids(), table=table, timestamp="ts", create_table=True)
    server.assert_count(table, 3)
    assert layout(server, table) == ("ts", "DAY", [])


def test_other_keys_that_were_requested_in_an_outage_store_no_row(
    server: ServerProcess, table: str, tmp_path: Path
) -> None:
    server.sql(f"CREATE TABLE {table} {PLAIN_TABLE} DEDUP UPSERT KEYS(ts)")
    with away(tmp_path) as sender:
        sender.write(ids(), table=table, **KEYED)
        error = refusal(sender.create_table, table, {}, timestamp="ts", dedup_keys=["ts"])
        assert "already requested" in error.message
    with open_sender(server, tmp_path, target_id="db") as sender:
        assert sender.drain(DRAIN_SECONDS)
        assert sender.counters().rows_dropped == 3
        error = refusal(sender.write, ids(), table=table, **KEYED)
        assert error.code is ErrorCode.TABLE_MISMATCH
    assert server.count(table) == 0


def test_the_next_owner_of_a_slot_creates_the_table_as_first_requested(
    server: ServerProcess, table: str, tmp_path: Path
) -> None:
    with away(tmp_path) as sender:
        assert not sender.create_table(table, {"id": "INT"}, timestamp="ts", dedup_keys=["id"])
        assert not sender.create_table(table, {"id": "LONG"}, timestamp="other", dedup_keys=[])
        for _ in range(2):
            sender.write(ids(), table=table, timestamp="ts")
    with open_sender(server, tmp_path, target_id="db") as sender:
        assert sender.drain(DRAIN_SECONDS)
    server.assert_count(table, 3)
    assert layout(server, table) == ("ts", "DAY", ["id", "ts"])
    assert types(server, table)["id"] == "INT"


def test_a_stored_row_without_a_time_does_not_reach_a_table_with_keys(
    server: ServerProcess, table: str, tmp_path: Path
) -> None:
    with away(tmp_path) as sender:
        sender.create_table(table, {"id": "LONG"}, timestamp="ts", dedup_keys=["ts"])
        for number, at in enumerate((Micros(START), SERVER_TIMESTAMP)):
            sender.row(table, columns={"id": number}, at=at)
    with open_sender(server, tmp_path, target_id="db") as sender:
        assert sender.drain(DRAIN_SECONDS)
        assert sender.counters().rows_dropped == 1
    server.assert_rows(table, "id", [[0]])


def test_a_table_requested_in_an_outage_is_created_when_the_server_returns(
    start_server: Any,
) -> None:
    running = start_server()
    with open_sender(running, reconnect_max_backoff_millis=100) as sender:
        running.kill()
        eventually("the outage is noticed", lambda: sender.state.kind is StateKind.RECONNECTING)
        for _ in range(2):
            sender.write(ids(), table="later", partition_by="MONTH", **KEYED)
        running.start()
        assert sender.drain(DRAIN_SECONDS)
    running.assert_count("later", 3)
    assert layout(running, "later") == ("ts", "MONTH", ["id", "ts"])


def test_column_names_are_refused_together_or_cleaned(server: ServerProcess, table: str) -> None:
    frame = pd.DataFrame(
        {"Time (s)": [1_700_000_000], "Price (USD)": [2], "is-buy": ["y"], "Qty.": [None]}
    ).astype({"Qty.": "Int64"})
    options = {
        "table": table,
        "timestamp": "Time (s)",
        "timestamp_unit": {"Time (s)": "s"},
        "types": {"Price_USD": "DOUBLE", "Qty.": "SHORT"},
        "zero_for_null": ["Qty."],
        "symbols": ["is-buy"],
    }
    with open_sender(server) as sender:
        error = refusal(sender.write, frame, **{**options, "types": {}})
        assert (error.code, error.rows_written) == (ErrorCode.NAME_INVALID, 0)
        for word in ("Price (USD)", "is-buy", "Qty.", "column_names"):
            assert word in error.message
        assert "Time (s)" not in error.message, "without create_table, this name is not used"
        twins = frame.assign(Price_USD=1)
        error = refusal(sender.write, twins, column_names="clean", **options)
        assert error.code is ErrorCode.NAME_INVALID
        sender.write(
            frame, column_names="clean", create_table=True, dedup_keys=["is-buy"], **options
        )
    server.assert_rows(table, "*", [["2023-11-14T22:13:20.000000Z", 2.0, "y", 0]])
    assert layout(server, table) == ("Time_s", "DAY", ["Time_s", "is_buy"])
    assert list(types(server, table).values()) == ["TIMESTAMP", "DOUBLE", "SYMBOL", "SHORT"]

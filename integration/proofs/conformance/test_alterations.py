"""``questdb-sf verify`` notices each of these altered servers, in the feature that the alteration breaks."""

from __future__ import annotations

import math
import re
import struct
from collections.abc import Callable
from typing import Any

import pytest

from tests.harness import servers
from tests.harness.alterations import (
    answered,
    calling_itself,
    combined,
    denied,
    ignored,
    received,
    refused,
    renamed,
    replied,
    restated,
    tables_of,
    verify,
)
from tests.harness.altered import Alteration, AlteredServer
from tests.harness.releases import Release

_PI, _ROUNDED_PI = struct.pack("<d", math.pi), struct.pack("<d", 3.14159265358979)
_NANOS = 1_709_510_400_123_456_789
_FLAGS, _DEFERRED = 5, 0x01
_TABLE_COUNT = slice(6, 8)
_MIDDLE_ROW = rb"(?s)sf_verify_\w{8}_\d\d_c.*" + re.escape(struct.pack("<q", 1_709_510_401_000_000))
"""The frame that a trial sends to the second of three tables, for a commit that must be rejected."""


def _long(value: int) -> bytes:
    return struct.pack("<q", value)


def _without_tables(message: bytes) -> bytes:
    """Keeps the header of a frame, and an empty section of symbols."""
    return message[: _TABLE_COUNT.start] + struct.pack("<HIBB", 0, 2, 0, 0)


def _committing(pattern: bytes) -> Alteration:
    """The server commits a frame with this pattern, even if it is deferred."""

    def request(message: bytes) -> bytes:
        if not re.search(pattern, message):
            return message
        return message[:_FLAGS] + bytes([message[_FLAGS] & ~_DEFERRED]) + message[_FLAGS + 1 :]

    return Alteration(request=request)


def _next_transaction(reply: bytes) -> bytes:
    """An OK ends with the transaction of its last table."""
    if reply[0] != 0 or b"sf_verify" not in reply:
        return reply
    return reply[:-8] + _long(struct.unpack("<q", reply[-8:])[0] + 1)


def _lacking(release: str, words: str) -> Alteration:
    """A release does not know the statements with these words."""
    return combined(refused(words, 400, "unexpected token"), calling_itself(release))


FAULTS = {
    "renamed directoryName": ("sql", renamed("tables", "directoryName")),
    "renamed writerTxn": ("sql", renamed("wal_tables", "writerTxn")),
    "renamed upsertKey": ("writes", renamed("table_columns", "upsertKey")),
    "renamed time of a transaction": (
        "audit",
        restated("sequencerTxn, timestamp::", "sequencerTxn, gone::"),
    ),
    "renamed walId": ("pending-changes", renamed("wal_transactions", "walId")),
    "renamed readOnly": ("lookups", renamed("table_partitions", "readOnly")),
    "renamed diskSize": ("reads", renamed("table_partitions", "diskSize")),
    "renamed isParquet": ("parquet", answered("isParquet", "format")),
    "renamed data_type": ("lookups", renamed("questdb_columns", "data_type")),
    "renamed view_sql": ("views", renamed("views", "view_sql")),
    "renamed invalidation_reason": (
        "view-refresh",
        renamed("materialized_views", "invalidation_reason"),
    ),
    "renamed refresh_limit": ("delete", renamed("materialized_views", "refresh_limit")),
    "renamed query_id": ("recovery", renamed("query_activity", "query_id")),
    "renamed wal_tx_count": ("recorded-types", renamed("tables", "wal_tx_count")),
    "renamed setting": ("limits", restated("connection.limit", "gone")),
    "renamed row limit": ("limits", restated("uncommitted.rows", "gone")),
    "renamed unit of a TTL": ("ttl", answered("/5/WEEK/", "/5/WK/")),
    "missing current_data_id": ("audit", restated("current_data_id", "gone")),
    "missing read connection": ("long-statements", refused("/read/v1", 404, "Not Found")),
    "reworded missing table": ("sql-errors", answered("table does not exist", "no such table")),
    "reworded missing column": ("sql-errors", answered("Invalid column", "no such column")),
    "reworded unknown function": ("sql-errors", answered("unknown function name", "no function")),
    "reworded refusal of a table": ("refusals", replied(b"cannot insert", b"will not take")),
    "reworded refusal of a time": ("refusals", replied(b"designated", b"unsuitable")),
    "DROP PARTITION does nothing": ("replace-range", ignored("DROP PARTITION")),
    "DROP PARTITION knows no deadline": ("drop-deadline", restated(r" AND cast\(now\(\).*", "")),
    "RENAME does nothing": ("staged-create", ignored("RENAME TABLE")),
    "TRUNCATE does nothing": ("altered-table", ignored("TRUNCATE")),
    "CASE takes null for true": (
        "rewrite",
        restated("CASE WHEN true AND", "CASE WHEN v IS NULL OR"),
    ),
    "INSERT ATOMIC drops rows": ("atomic-append", restated("^INSERT ATOMIC.*", r"\g<0> LIMIT 7")),
    "LIKE forgets the keys": (
        "overwrite",
        restated(
            r"\(LIKE .*", "(ts TIMESTAMP, k SYMBOL, v LONG) TIMESTAMP(ts) PARTITION BY DAY WAL"
        ),
    ),
    "keys merge nothing": ("keys", restated(" DEDUP UPSERT KEYS.*", "")),
    "SKIP KEYS keep the last row": ("skip-keys", restated("SKIP KEYS", "UPSERT KEYS")),
    "a TTL keeps a day less": (
        "ttl",
        Alteration(restated("TTL 2", "TTL 1").statement, answered("/1/DAY/", "/2/DAY/").answer),
    ),
    "a view is not refreshed": ("materialized-views", restated("^REFRESH MATERIALIZED", "REFRESH")),
    "a checksum misses changes": ("conflicts", restated(r'cast\(s."v" AS varchar\)', "'v'")),
    "the log's times are nanoseconds": (
        "audit",
        restated(", timestamp::long ", ", 1000 * timestamp::long "),
    ),
    "a double is stored rounded": ("numbers", received(_PI, _ROUNDED_PI)),
    "an array is read rounded": ("arrays", replied(_PI, _ROUNDED_PI)),
    "nanoseconds are cut": ("times", received(_long(_NANOS), _long(_NANOS - 789))),
    "a text loses its accent": ("texts", received("ü".encode(), b"ue")),
    "a filter misses its bound": ("number-filters", received(b" <= ", b" <  ")),
    "a continued read skips a row": ("continued-reads", received(b'"ts" >= ', b'"ts" >  ')),
    "a maximum is the minimum": ("groups", received(b"max(", b"min(")),
    "rows are lost behind an empty OK": ("writes", Alteration(request=_without_tables)),
    "a row is lost behind a full OK": (
        "writes",
        restated(r"^SELECT ts, k, v FROM \w+$", r"\g<0> WHERE v != 500"),
    ),
    "an OK names the wrong transaction": ("acknowledgements", Alteration(reply=_next_transaction)),
    "a new column commits deferred rows": ("rollback", _committing(b"added")),
    "a table is committed before its turn": ("commit-order", _committing(_MIDDLE_ROW)),
    "a rename rejects no commit": (
        "fencing",
        combined(
            restated("^CREATE TABLE (?!IF)", "CREATE TABLE IF NOT EXISTS "), ignored("RENAME TABLE")
        ),
    ),
    "a rejected commit stores rows": ("fencing", _committing(_MIDDLE_ROW)),
    "a read does not wait for the WAL": (
        "pending-changes",
        restated("WHERE writerTxn<sequencerTxn", "WHERE false"),
    ),
    "a suspended table rejects changes despite its setting": (
        "pending-changes",
        combined(
            refused("ADD COLUMN", 400, "table is suspended"),
            restated(r"SELECT value .*write\.denied'", "SELECT 'false'"),
        ),
    ),
    "an unknown error is no missing feature": (
        "minute-partitions",
        refused("5 MINUTES", 400, "could not create the directory"),
    ),
}
"""By name, the feature that must fail, and the alteration."""

OMISSIONS = {
    "10.1 lacks covering indexes": ("covering-indexes", _lacking("10.1.0", "INCLUDE")),
    "10.1 lacks Parquet": ("parquet", _lacking("10.1.0", "TO PARQUET")),
    "10.1 lacks SUSPEND WAL": ("pending-changes", _lacking("10.1.0", "SUSPEND WAL")),
    "Enterprise 4.2 lacks SKIP KEYS": ("skip-keys", _lacking("Enterprise 4.2.0", "SKIP KEYS")),
    "10.4 lacks minute partitions": ("minute-partitions", _lacking("10.4.0", "5 MINUTES")),
    "11.0 lacks minute partitions": ("minute-partitions", _lacking("11.0.0", "5 MINUTES")),
    "adaptive commits are not durable": (
        "durable-acknowledgements",
        combined(answered("nosync", "adaptive"), calling_itself("10.2.0")),
    ),
}
"""Like ``FAULTS``, for a release that lacks a feature which it is known to have."""

DENIALS = {
    "wal_transactions": "audit",
    "current_data_id": "audit",
    "table_partitions": "lookups",
    "query_activity": "recovery",
    "live_views": "view-refresh",
    "SHOW PARAMETERS": "limits",
    "SHOW CREATE TABLE": "overwrite",
    "CREATE TABLE": "writes",
    "RENAME TABLE": "fencing",
    "DROP PARTITION": "delete",
    "REFRESH MATERIALIZED VIEW": "materialized-views",
    "questdb_sf_types WHERE": "recorded-types",
    "/read/v1": "continued-reads",
    "CONVERT PARTITION": "parquet",
}
"""For the words of what is denied, the feature that cannot be tried."""

OVERLOADS = {
    "covering-indexes": ("INCLUDE", "Could not create table, [28]: No space left on device"),
    "parquet": ("TO PARQUET", "table busy [reason=insert]"),
}
"""By feature, the words of a statement and the error with which the server rejects it."""


@pytest.fixture(autouse=True)
def _counted(record_property: Callable[[str, object], None]) -> None:
    record_property("alteration", 1)


def _outcome(server: Any, feature: str, alteration: Alteration) -> dict[str, Any]:
    before = tables_of(server)
    with AlteredServer(server, alteration) as altered:
        status, report = verify(altered.addr, feature)
    assert (status, report["left"]) == (1, [])
    assert tables_of(server) == before
    assert "127.0.0.1" not in str(report)
    assert "alice" not in str(report)
    return dict(report["features"][feature])


@pytest.mark.parametrize("name", FAULTS)
def test_a_fault_fails_its_feature(server: Any, name: str) -> None:
    feature = _outcome(server, *FAULTS[name])
    assert feature["status"] == "fails"
    assert all(feature[key] for key in ("expected", "came", "avoid"))


@pytest.mark.parametrize("name", OMISSIONS)
def test_a_release_must_have_its_features(server: Any, name: str) -> None:
    feature = _outcome(server, *OMISSIONS[name])
    assert feature["status"] == "fails"
    assert feature["expected"].startswith("support for")


@pytest.mark.parametrize("words", DENIALS)
def test_a_denial_leaves_its_feature_untried(server: Any, words: str) -> None:
    feature = _outcome(server, DENIALS[words], denied(words))
    assert feature["status"] == "not tried"
    assert words.removesuffix(" WHERE") in feature["grant"]
    assert feature["server_reason"]


@pytest.mark.parametrize("name", OVERLOADS)
def test_an_overload_is_no_missing_feature(server: Any, name: str) -> None:
    words, error = OVERLOADS[name]
    feature = _outcome(server, name, refused(words, 400, error))
    assert feature["status"] == "not tried"
    assert error in feature["server_reason"]


def test_a_view_of_10_4_that_keeps_removed_rows_fails(server: Any) -> None:
    keeps = ignored("VIEW .* DROP PARTITION")
    with Release(server, "10.4") as release, AlteredServer(release, keeps) as altered:
        status, report = verify(altered.addr, "materialized-views")
    feature = report["features"]["materialized-views"]
    assert (status, feature["status"]) == (1, "fails")
    assert "REFRESH LIMIT" in feature["expected"]


def test_10_0_does_not_pass_for_10_4(server: Any) -> None:
    if servers.scriptable():
        server.script(like="10.0")
    elif not server.acknowledges_discarded_rows():
        pytest.skip("not applicable: the server refuses the rows that it discards")
    feature = _outcome(server, "dropped-table", calling_itself("10.4.0"))
    assert feature["status"] == "fails"
    assert "10.2" in feature["expected"]


def test_a_table_that_cannot_be_dropped_is_named_and_stays_alone(server: Any) -> None:
    before = tables_of(server)
    with AlteredServer(server, ignored("DROP TABLE")) as altered:
        status, report = verify(altered.addr)
    assert (status, report["features"]["writes"]["status"]) == (1, "fails")
    (drop,) = report["left"]
    server.sql(drop)
    assert tables_of(server) == before

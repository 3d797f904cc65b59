"""``mode("overwrite")`` replaces all rows or none, and the table keeps its definition."""

from __future__ import annotations

import re
import zlib
from collections.abc import Callable, Iterator
from contextlib import contextmanager, suppress
from pathlib import Path
from typing import Any

import pytest
import requests

from questdb_sf import dead_letters
from questdb_sf.errors import ErrorCode
from questdb_sf.spark import failure, on_event
from tests.harness.relay import Relay
from tests.harness.server import ServerProcess
from tests.harness.waiting import eventually

pytestmark = pytest.mark.spark

OLD = [[0], [1], [2]]
NEW = [[number] for number in range(10, 20)]


def create(server: ServerProcess, table: str, ttl: str = "") -> None:
    server.sql(
        f"CREATE TABLE '{table}' (id INT, kind SYMBOL CAPACITY 4096 NOCACHE INDEX CAPACITY 512,"
        f" u UUID, price DECIMAL(10,2), ts TIMESTAMP) TIMESTAMP(ts) PARTITION BY HOUR {ttl} WAL"
        " WITH maxUncommittedRows=1234 DEDUP UPSERT KEYS(ts, id)"
    )
    server.sql(f"INSERT INTO '{table}' (id, ts) VALUES (0, 0), (1, 1), (2, 2)")
    server.assert_rows(table, "id", OLD)


def overwrite(server: ServerProcess, table: str, frame: Any, *columns: str, **options: str) -> None:
    rows = frame.selectExpr("int(id) AS id", "timestamp_micros(id) AS ts", *columns)
    writer = rows.write.format("questdb-sf").mode("overwrite").option("addr", server.addr)
    writer.options(table=table, timestamp="ts", allow_truncate="on", **options).save()


def tables(server: ServerProcess, prefix: str) -> list[str]:
    names = server.sql("SELECT table_name FROM tables() ORDER BY 1")
    return [name for (name,) in names if name.startswith(prefix)]


@contextmanager
def at_renames(server: ServerProcess, act: Callable[[int], object]) -> Iterator[str]:
    """An address at which ``act`` runs just before each RENAME reaches the server, with its number from 1."""
    renames = []

    def before(data: bytes) -> bytes:
        if b"query=RENAME" in data:
            renames.append(data)
            act(len(renames))
        return data

    with Relay(server) as relay:
        relay.before = before
        relay.open()
        yield relay.addr


def follow_advice(server: ServerProcess, error: BaseException) -> None:
    """Runs the statements of an error, of which some may fail."""
    found = failure(error)
    assert found is not None and found.code is ErrorCode.TABLE_MISMATCH
    assert "DROP TABLE" not in found.message
    for statement in re.findall(r'RENAME TABLE "[^;]*', found.message):
        with suppress(Exception):
            server.sql(statement)


def another_writer(server: ServerProcess, table: str) -> None:
    """Does what the server does for a row of a table that is missing."""
    server.sql(
        f"CREATE TABLE {table} (id LONG, timestamp TIMESTAMP) TIMESTAMP(timestamp) PARTITION BY DAY WAL"
    )
    server.sql(f"INSERT INTO {table} VALUES (555, 0)")


def after_sql(spark: Any, server: ServerProcess, statements: str) -> Any:
    """Ten rows whose task first runs statements, in which ``{}`` is the staging table."""
    url = f"{server.http}/exec"

    def rows(_: int) -> list[tuple[int]]:
        def sql(query: str) -> Any:
            answer = requests.get(url, params={"query": query}, timeout=30)
            answer.raise_for_status()
            return answer.json().get("dataset")

        ((staging,),) = sql("SELECT table_name FROM tables() WHERE table_name ~ '_staging_'")
        for statement in statements.split(";"):
            sql(statement.format(staging))
        return [(number,) for number in range(10, 20)]

    return spark.createDataFrame(spark.sparkContext.parallelize([0], 1).flatMap(rows), "id LONG")


@pytest.mark.oldest_spark
@pytest.mark.parametrize("table", ["ow kept é", "ow_" + "n" * 120])
def test_the_definition_stays(spark: Any, server: ServerProcess, table: str) -> None:
    create(server, table, "TTL 3 DAYS")
    before = server.sql(f"SHOW CREATE TABLE '{table}'")
    overwrite(server, table, spark.range(10, 12))
    # No waiting: the rows are applied when the write returns.
    assert server.sql(f"SELECT id, u FROM '{table}'") == [[10, None], [11, None]]
    assert server.sql(f"SHOW CREATE TABLE '{table}'") == before
    assert tables(server, table[:7]) == [table]


def test_no_rows_empty_the_table(spark: Any, server: ServerProcess) -> None:
    create(server, "ow_empty")
    overwrite(server, "ow_empty", spark.range(0))
    assert server.sql("SELECT count() FROM ow_empty") == [[0]]


def test_a_job_may_read_its_table(spark: Any, server: ServerProcess) -> None:
    create(server, "ow_self")
    url = f"{server.http}/exec?query=SELECT+id+FROM+ow_self"
    lazy = spark.sparkContext.parallelize([0], 1).flatMap(
        lambda _: requests.get(url, timeout=30).json()["dataset"]
    )
    overwrite(server, "ow_self", spark.createDataFrame(lazy, "id LONG").where("id > 0"))
    server.assert_rows("ow_self", "id", [[1], [2]])


def test_a_failed_task_changes_nothing(spark: Any, server: ServerProcess) -> None:
    """The other task is still sending when the job fails."""
    create(server, "ow_failed")
    with pytest.raises(Exception, match="'ow_failed'") as caught:
        frame = spark.range(0, 20_000_000, 1, 2)
        overwrite(server, "ow_failed", frame, "if(id = 50000, 'bad', null) AS u", "1 AS added")
    assert "staging" not in str(caught.value)
    server.assert_rows("ow_failed", "id", OLD)
    assert len(server.sql("SHOW COLUMNS FROM ow_failed")) == 5
    assert tables(server, "ow_failed") == ["ow_failed"]


@pytest.mark.parametrize(
    "change",
    [
        "ALTER TABLE ow_altered ADD COLUMN more INT",
        "ALTER TABLE ow_altered ALTER COLUMN kind DROP INDEX",
        "ALTER TABLE ow_altered SUSPEND WAL; ALTER TABLE ow_altered SET TTL 9 DAYS",
    ],
)
def test_a_table_altered_meanwhile_is_not_replaced(
    spark: Any, server: ServerProcess, change: str
) -> None:
    create(server, "ow_altered")
    with pytest.raises(Exception, match=r"TABLE_MISMATCH.*'ow_altered'"):
        overwrite(server, "ow_altered", after_sql(spark, server, change))
    assert server.sql("SELECT id FROM ow_altered") == OLD
    assert tables(server, "ow_altered") == ["ow_altered"]


def test_a_table_recreated_at_the_last_moment_is_put_back(
    spark: Any, server: ServerProcess
) -> None:
    def recreate(rename: int) -> None:
        if rename == 1:
            server.sql("DROP TABLE ow_again")
            create(server, "ow_again")

    create(server, "ow_again")
    with (
        at_renames(server, recreate) as addr,
        pytest.raises(Exception, match="recreated") as caught,
    ):
        overwrite(server, "ow_again", spark.range(10, 20), addr=addr)
    server.assert_rows("ow_again", "id", OLD)
    _, staging = tables(server, "ow_again")
    assert staging in str(caught.value)


def test_rows_between_the_renames_are_kept_and_named(spark: Any, server: ServerProcess) -> None:
    def interfere(rename: int) -> None:
        if rename in (2, 4):  # the third moves the first late table away
            another_writer(server, "ow_late")
        if rename == 4:
            server.sql("TRUNCATE TABLE ow_late")
        if rename == 6:
            raise ConnectionResetError

    create(server, "ow_late")
    before = server.sql("SHOW CREATE TABLE ow_late")
    events: list[Any] = []
    with at_renames(server, interfere) as addr, on_event(spark, events.append):
        overwrite(server, "ow_late", spark.range(10, 20), addr=addr)
        _, late = tables(server, "ow_late")
        eventually("an event names it", lambda: any(late in event.message for event in events))
    assert server.sql("SHOW CREATE TABLE ow_late") == before
    assert server.sql("SELECT id FROM ow_late") == NEW
    server.assert_rows(late, "id", [[555]])


@pytest.mark.parametrize(
    ("checksum", "taken"),
    [
        pytest.param(True, False, marks=pytest.mark.nightly),
        pytest.param(True, True, marks=pytest.mark.nightly),
        (False, False),
    ],
)
def test_a_second_run_after_a_stop_between_the_renames(spark, server, checksum, taken):
    create(server, "ow_second")
    before = server.sql("SHOW CREATE TABLE ow_second")
    left = "ow_second_staging_0123ab"
    left += f"{zlib.crc32(left.encode()) >> 4:07x}" if checksum else "cd"
    server.sql(f"CREATE TABLE {left} (LIKE ow_second)")
    server.sql(f"RENAME TABLE ow_second TO {left}_old")
    if taken:
        another_writer(server, "ow_second")
    if taken or not checksum:
        with pytest.raises(Exception, match=f"{left}_old") as caught:
            overwrite(server, "ow_second", spark.range(10, 20), create_table="on")
        follow_advice(server, caught.value)
        server.assert_rows(f"{left}_old", "id", OLD)
    events: list[Any] = []
    with on_event(spark, events.append):
        overwrite(server, "ow_second", spark.range(10, 20), create_table="on")
        eventually("the end", lambda: events and events[-1].kind == "ended")
    kept = [f"{left}_aside"] if taken else [] if checksum else [f"{left}_old"]
    assert tables(server, left) == kept
    assert all(name in events[-1].message for name in kept)
    if taken:
        server.assert_rows(f"{left}_aside", "id", [[555]])
    assert server.sql("SHOW CREATE TABLE ow_second") == before
    assert server.sql("SELECT id FROM ow_second") == NEW


def test_rows_that_are_not_applied_replace_nothing(spark: Any, server: ServerProcess) -> None:
    create(server, "ow_stuck")
    with pytest.raises(Exception, match=r"TABLE_MISMATCH.*'ow_stuck'"):
        overwrite(server, "ow_stuck", after_sql(spark, server, "ALTER TABLE {} SUSPEND WAL"))
    server.assert_rows("ow_stuck", "id", OLD)
    assert tables(server, "ow_stuck") == ["ow_stuck"]


def test_a_failed_rename_says_how_to_finish(spark: Any, server: ServerProcess) -> None:
    create(server, "ow_last")
    with pytest.raises(Exception, match="RENAME TABLE") as caught:
        overwrite(server, "ow_last", after_sql(spark, server, "CREATE TABLE {}_old (x INT)"))
    server.assert_rows("ow_last", "id", OLD)
    _, staging, _ = tables(server, "ow_last")
    for _ in range(2):
        follow_advice(server, caught.value)
        server.assert_rows("ow_last", "id", NEW)
        server.assert_rows(f"{staging}_aside", "id", OLD)
    server.sql(f"DROP TABLE {staging}_aside")
    follow_advice(server, caught.value)
    server.assert_rows("ow_last", "id", NEW)


def test_dead_letters_name_the_table(spark: Any, server: ServerProcess, tmp_path: Path) -> None:
    create(server, "ow_letters")
    options = {"on_row_error": "dead_letter", "dead_letter_dir": str(tmp_path)}
    overwrite(server, "ow_letters", spark.range(5, 7), "if(id = 5, 'bad', null) AS u", **options)
    server.assert_rows("ow_letters", "id", [[6]])
    (letter,) = dead_letters.find(tmp_path)
    assert list(letter.tables) == ["ow_letters"]
    assert "staging" not in letter.file.read_text()
    with pytest.raises(Exception, match=r"VALUE_INVALID.*no row of its input is valid"):
        overwrite(server, "ow_letters", spark.range(7, 9), "'bad' AS u", **options)
    server.assert_rows("ow_letters", "id", [[6]])

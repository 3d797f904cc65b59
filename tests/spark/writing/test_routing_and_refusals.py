"""Streaming to tables: routing by column, and refused rows and frames."""

from __future__ import annotations

import json
from pathlib import Path
from typing import Any

import pytest

from questdb_sf import frames
from questdb_sf.spark import SinkEvent, on_event
from tests.harness.server import ServerProcess
from tests.harness.spark import (
    ROW,
    Feed,
    assert_refused,
    batches_done,
    differences,
    feed,
    finish,
    keyed,
    metric,
    row,
    rows,
    sink_metrics,
    write_stream,
)
from tests.harness.waiting import eventually

BOTH_MODES = pytest.mark.parametrize("commit_on", ["ack", "store"])
SCHEMA_MISMATCH, WRITE_ERROR = 3, 9


def options(server: ServerProcess, tmp_path: Path, commit_on: str, **more: str) -> dict[str, Any]:
    return keyed(server.addr, tmp_path / "slots", commit_on, **more)


@pytest.mark.spark
@BOTH_MODES
def test_many_tables_by_a_column(
    spark: Any, server: ServerProcess, tmp_path: Path, commit_on: str
) -> None:
    """table_column routes each row to its table, which is created with the requested keys."""
    source = Feed(tmp_path / "source", f"{ROW}, kind STRING")
    for first in (0, 300):
        source.add([row(n, kind=f"many_{commit_on}_{n % 3}") for n in range(first, first + 300)])
    chosen = options(server, tmp_path, commit_on, table_column="kind")
    del chosen["table"]
    finish(write_stream(source.stream(spark), tmp_path / "checkpoint", chosen, availableNow=True))
    for rest in range(3):
        table = f"many_{commit_on}_{rest}"
        server.assert_rows(table, "id", [[n] for n in range(rest, 600, 3)])
        assert server.sql(f"SELECT dedup FROM tables() WHERE table_name = '{table}'") == [[True]]
        names = [
            found[0] for found in server.sql(f"SELECT \"column\" FROM table_columns('{table}')")
        ]
        assert "kind" not in names


def test_null_table_name(spark: Any, server: ServerProcess, tmp_path: Path) -> None:
    """A null table name fails with the row number."""
    source = Feed(tmp_path / "source", f"{ROW}, kind STRING")
    source.add([row(0, kind="many_null"), row(1, kind=None)])
    chosen = options(server, tmp_path, "ack", table_column="kind")
    del chosen["table"]
    with pytest.raises(Exception) as caught:
        finish(
            write_stream(source.stream(spark), tmp_path / "checkpoint", chosen, availableNow=True)
        )
    assert_refused(caught.value, "VALUE_INVALID", "row 2", "'kind'", "table_column")


def test_update_keys_that_are_not_the_tables(
    spark: Any, server: ServerProcess, tmp_path: Path
) -> None:
    """update_keys must match the table's dedup keys. The error lists both."""
    server.sql(
        "CREATE TABLE other_keys (name SYMBOL, count LONG, ts TIMESTAMP) TIMESTAMP(ts)"
        " PARTITION BY DAY WAL DEDUP UPSERT KEYS(ts)"
    )
    source = feed(tmp_path / "source", 1)
    frame = source.stream(spark).groupBy("name").count()
    frame = frame.selectExpr("name", "count", "timestamp_micros(1704067200000000) AS ts")
    chosen = options(server, tmp_path, "ack", table="other_keys", update_keys="ts,name")
    del chosen["dedup_keys"], chosen["create_table"]
    with pytest.raises(Exception, match="update_keys") as caught:
        finish(write_stream(frame, tmp_path / "checkpoint", chosen, "update", availableNow=True))
    assert "other_keys" in str(caught.value)
    assert server.untouched("other_keys")


@pytest.mark.spark
@BOTH_MODES
def test_rows_that_cannot_be_written_go_to_files(
    spark: Any, server: ServerProcess, tmp_path: Path, commit_on: str
) -> None:
    """on_row_error=dead_letter saves each refused row with its reason and delivers the rest."""
    source = Feed(tmp_path / "source", ROW)
    bad = {3: row(3, id=-(2**63)), 55: row(55, ts=None)}
    for first in (0, 50):
        source.add([bad.get(n, row(n)) for n in range(first, first + 50)])
    letters = tmp_path / "letters"
    table = f"letters_{commit_on}"
    chosen = options(
        server,
        tmp_path,
        commit_on,
        table=table,
        on_row_error="dead_letter",
        dead_letter_dir=str(letters),
    )
    events: list[SinkEvent] = []
    with on_event(spark, events.append):
        query = write_stream(
            source.stream(spark), tmp_path / "checkpoint", chosen, availableNow=True
        )
        finish(query)
        eventually("two events", lambda: [e.kind for e in events].count("dead_letter") == 2)
        diverted = [event for event in events if event.kind == "dead_letter"]
    assert {event.query_id for event in diverted} == {query.id}
    assert str(letters) in diverted[0].message
    server.assert_count(table, 98)
    assert differences(server, table, 100) == ["3 is missing", "55 is missing"]
    kept = [
        json.loads(line)
        for path in sorted(letters.glob("*.jsonl"))
        for line in path.read_text(encoding="utf-8").splitlines()
    ]
    kept.sort(key=lambda letter: letter["row"]["value"])
    assert [letter["row_number"] for letter in kept] == [4, 6]
    assert [letter["row"]["name"] for letter in kept] == [row(3)["name"], row(55)["name"]]
    assert "sentinel_values=null" in kept[0]["reason"]
    for letter, column in zip(kept, ("id", "ts"), strict=True):
        assert (letter["table"], letter["column"], letter["code"]) == (
            table,
            column,
            "VALUE_INVALID",
        )
        assert letter["query_id"] == query.id
        assert letter["timestamp"] == "ts"
    assert {letter["batch"] for letter in kept} == {0, 1}
    assert metric(query, "rows_dropped") == 2, sink_metrics(query)


def one_large_row(spark: Any) -> Any:
    """Five rows in one task. The fourth is too large for any server."""
    return (
        spark.range(5)
        .selectExpr(
            "id",
            "if(id = 3, repeat('x', 5000000), 'small') AS text",
            "timestamp_micros(id) AS ts",
        )
        .coalesce(1)
    )


def test_a_row_larger_than_a_frame_goes_to_a_file(
    spark: Any, server: ServerProcess, tmp_path: Path
) -> None:
    """An oversized row is handled like any bad value. Its number and largest column are reported; the rest arrive."""
    letters = tmp_path / "letters"
    chosen = {"addr": server.addr, "table": "large", "timestamp": "ts", "create_table": "true"}
    one_large_row(spark).write.format("questdb-sf").mode("append").options(
        **chosen, on_row_error="dead_letter", dead_letter_dir=str(letters)
    ).save()
    server.assert_rows("large", "id", [[0], [1], [2], [4]])
    (kept,) = [
        json.loads(line)
        for path in letters.glob("*.jsonl")
        for line in path.read_text(encoding="utf-8").splitlines()
    ]
    assert kept["row_number"] == 4
    assert len(kept["row"]["text"]) == 5_000_000
    assert (kept["code"], kept["table"]) == ("FRAME_TOO_LARGE", "large")
    assert "'text'" in kept["reason"]
    with pytest.raises(Exception) as caught:
        one_large_row(spark).write.format("questdb-sf").mode("append").options(**chosen).save()
    assert_refused(caught.value, "FRAME_TOO_LARGE", "row 4", "'text'")


@pytest.mark.scripted
def test_an_aborted_task_leaves_no_dead_letters(
    spark: Any, server: ServerProcess, tmp_path: Path
) -> None:
    """Dead letters are published only after the task's rows are safe, because a retry would save them again."""
    server.script(nack={"status": SCHEMA_MISMATCH, "message": "no", "times": 100})
    letters = tmp_path / "letters"
    with pytest.raises(Exception, match="SERVER_REJECTED"):
        spark.range(5).selectExpr("id", "if(id = 3, null, timestamp_micros(id)) AS ts").coalesce(
            1
        ).write.format("questdb-sf").mode("append").options(
            addr=server.addr,
            table="aborted",
            create_table="true",
            timestamp="ts",
            on_row_error="dead_letter",
            dead_letter_dir=str(letters),
            atomic="off",
        ).save()
    assert [path.name for path in letters.iterdir() if not path.name.endswith(".crc")] == []


@pytest.mark.scripted
@BOTH_MODES
def test_frames_that_the_server_refuses_go_to_files(
    spark: Any, server: ServerProcess, tmp_path: Path, commit_on: str
) -> None:
    """on_schema_error=drop saves the refused frame with the server's error and delivers the rest."""
    server.script(
        nack={
            "status": SCHEMA_MISMATCH,
            "message": "column nine is odd",
            "table": "t",
            "after_messages": 1,
            "times": 1,
        }
    )
    source = feed(tmp_path / "source", 1)
    letters = tmp_path / "letters"
    chosen = options(
        server, tmp_path, commit_on, on_schema_error="drop", dead_letter_dir=str(letters)
    )
    query = write_stream(source.stream(spark), tmp_path / "checkpoint", chosen)
    for batch in range(1, 4):
        server.await_count("t", 50)
        source.add(rows(batch * 50, batch * 50 + 50))
        if batch == 1:
            eventually("the refused frame", lambda: list(letters.glob("*.qwp")))
    eventually("four micro-batches", lambda: batches_done(query) == 4)
    server.assert_count("t", 150)
    assert differences(server, "t", 200) == [f"{n} is missing" for n in range(50, 100)]
    (message,) = letters.glob("*.qwp")
    told = message.with_suffix(".txt").read_text(encoding="utf-8")
    assert "column nine is odd" in told
    (table,) = frames.decode(message.read_bytes()).tables
    assert (table.name, table.rows) == ("t", 50)
    eventually("the metrics", lambda: metric(query, "rows_dropped") == 50)
    assert metric(query, "server_errors") == 1, sink_metrics(query)
    query.stop()


@pytest.mark.scripted
@pytest.mark.spark
@BOTH_MODES
def test_the_servers_words_are_in_the_error(
    spark: Any, server: ServerProcess, tmp_path: Path, commit_on: str
) -> None:
    """A refusal fails the query with the category, the table and the server's error.

    With store, the refusal comes after the commit. The next task fails, and the slot is kept for an operator.
    """
    source = feed(tmp_path / "source", 1)
    chosen = options(server, tmp_path, commit_on)
    query = write_stream(source.stream(spark), tmp_path / "checkpoint", chosen)
    eventually("the first micro-batch", lambda: batches_done(query) == 1)
    server.assert_count("t", 50)
    words = "type coercion from DOUBLE to UUID is not supported [column=value]"
    refusal = {"status": SCHEMA_MISMATCH, "message": words}
    if commit_on == "ack":
        server.script(nack=refusal)
        source.add(rows(50, 100))
    else:
        # A transient error keeps the frame in its slot and never makes it poison.
        server.script(nack={"status": WRITE_ERROR, "message": "No space left"})
        source.add(rows(50, 100))
        eventually("the second micro-batch", lambda: batches_done(query) == 2)
        server.script(nack=refusal)
        eventually("the slot is set aside", lambda: list((tmp_path / "slots").glob("*/.failed")))
        source.add(rows(100, 150))
    with pytest.raises(Exception, match="SERVER_REJECTED") as caught:
        finish(query)
    said = str(caught.value)
    for word in ("SCHEMA_MISMATCH", words, "'t'"):
        assert word in said, said
    if commit_on == "ack":
        assert "rows 1 to 50" in said, said
    else:
        failed = [path.parent for path in (tmp_path / "slots").glob("*/.failed")]
        assert len(failed) == 1
        assert str(failed[0]) in said, said
        assert words in (failed[0] / ".failed").read_text(encoding="utf-8")
        server.script(nack={"times": 0})
        again = write_stream(source.stream(spark), tmp_path / "checkpoint", chosen)
        eventually("the third micro-batch", lambda: batches_done(again) == 1)
        assert metric(again, "failed_slots") == 1, sink_metrics(again)
        again.stop()
        server.assert_count("t", 100)
        assert server.sql("SELECT count() FROM t WHERE id BETWEEN 50 AND 99") == [[0]]

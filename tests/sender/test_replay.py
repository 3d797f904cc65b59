"""Dead letters are judged against the live table when they are replayed, and a halted slot can be drained."""

import json
import os
import shlex
import struct

import pytest

from questdb_sf import cli, dead_letters, doctor, slot_commands
from questdb_sf.dead_letters import _replay_frames
from questdb_sf.sender import Micros, Sender
from tests.harness.ports import free_port
from tests.harness.sending import START
from tests.harness.slotfiles import message

TIME = "2024-01-01T00:00:00Z"


def create(server, table, columns, more=""):
    server.sql(
        f"CREATE TABLE {table} ({columns}, ts TIMESTAMP) TIMESTAMP(ts) PARTITION BY DAY WAL {more}"
    )


def line(table, number, row, **more):
    letter = {"table": table, "reason": "no", "row_number": number, "timestamp": "ts"}
    return json.dumps({**letter, **more, "row": row})


def replay(server, directory, lines, **flags):
    """Returns the numbers of the rows that stay in the file."""
    file = directory / "rows-1.jsonl"
    file.write_text("\n".join(lines))
    (outcome,) = dead_letters.replay(directory, server.addr, **flags)
    left = file.read_text().splitlines() if file.exists() else []
    assert (outcome.sent, len(outcome.left)) == (len(lines) - len(left), len(left)), outcome
    assert set(left) <= set(lines)
    return [json.loads(text)["row_number"] for text in left]


def test_the_engine_gets_each_number_as_it_is_written(server, table, tmp_path):
    """Python's floats would change these numbers. ``RowReplayTest`` has the rules for each type."""
    create(server, table, "v VARCHAR")
    values = [("1e999999999999", None), ('{"a":[1.10,null,"b"]}', "JSON")]
    row = {"v": "VALUE", "ts": 1_704_067_200}
    lines = [
        line(table, n, row, types={"v": kind}).replace('"VALUE"', value)
        for n, (value, kind) in enumerate(values)
    ]
    assert replay(server, tmp_path, lines, timestamp_unit="s") == [0]
    server.assert_rows(table, "v, ts", [['{"a":[1.10,null,"b"]}', "2024-01-01T00:00:00.000000Z"]])


@pytest.mark.nightly
def test_many_rows_and_a_long_one_are_sent_and_one_too_long_stays(server, table, tmp_path):
    create(server, table, "n LONG, s VARCHAR")
    texts = {7: "x" * 300_000, 5_500: "x" * 20_000_000}
    lines = [line(table, n, {"n": n, "s": texts.get(n, "a"), "ts": TIME}) for n in range(12_000)]
    assert replay(server, tmp_path, lines) == [5_500]
    server.assert_count(table, 11_999)
    assert server.sql(f"SELECT count_distinct(n) FROM {table}") == [[11_999]]


def test_the_command_that_doctor_names_frees_a_halted_slot(
    server, table, tmp_path, monkeypatch, capfd
):
    pytest.importorskip("jpype")
    offline = f"ws::addr=127.0.0.1:{free_port()};initial_connect_retry=async;close_flush_timeout_millis=0;"
    same = "target_id=one;sf_min_free_bytes=0;"
    with Sender(f"{offline}{same}sf_dir={tmp_path};") as sender:
        for n in (1, 40_000, 3, 2**40):
            sender.row(table, columns={"n": n}, at=Micros(START))
    create(server, table, "n SHORT")
    connect_string = f"ws::addr={server.addr};{same}"
    monkeypatch.setenv("QDB_CLIENT_CONF", connect_string)
    assert slot_commands.drain(tmp_path / "default") == 1

    (finding,) = (one for one in doctor.examine(tmp_path).findings if one.about == "default")
    assert finding.level == doctor.ACTION
    capfd.readouterr()
    assert cli.main([*shlex.split(finding.todo.split("`")[-2])[1:], "--json"]) == 0
    assert json.loads(capfd.readouterr().out)["rows_dropped"] == 2
    server.assert_rows(table, "n", [[1], [3]])

    server.sql(f"ALTER TABLE {table} ALTER COLUMN n TYPE INT")
    server.await_applied(table)
    (outcome,) = dead_letters.replay(tmp_path, connect_string)
    assert (outcome.sent, len(outcome.left)) == (1, 1)
    server.assert_count(table, 3)
    (letter,) = dead_letters.find(tmp_path)
    assert [one["row"]["n"] for one in dead_letters.show(letter)] == [2**40]


def test_no_letter_is_sent_twice_and_equal_rows_are_all_sent(server, table, tmp_path):
    """The files are those of a repeated micro-batch, also of earlier releases, and of a second fetch."""
    create(server, table, "n LONG")
    server.sql(
        "CREATE TABLE t (n LONG, timestamp TIMESTAMP) TIMESTAMP(timestamp) PARTITION BY DAY WAL"
    )
    query = "4a9f92d1-8f6c-4850-bb53-76764a3c2ff9"
    files = {
        "4-0-a_0-1": [1, 2],
        "4-1-a_0-2": [1],
        "4-0-b_0-1": [1, 1, 1, 3, "bad"],
        "4-1-b_0-2": [2],
        "4-1-b_0-3": [2],
        "5-0-7-1a2b308a01b": [1, 4],
        "5-0-9-1a2b308a02c": [4, 1],
    }

    def fetch_and_replay():
        for name, values in files.items():
            lines = [line(table, at, {"n": n, "ts": TIME}) for at, n in enumerate(values)]
            (tmp_path / f"rows-{query}-{name}.jsonl").write_text("\n".join(lines))
        (tmp_path / "frame.qwp").write_bytes(message(7))
        outcomes = dead_letters.replay(tmp_path, f"ws::addr={server.addr};sf_min_free_bytes=0;")
        assert [letter.rows for letter in dead_letters.find(tmp_path)] == [1]
        return sum(one.sent for one in outcomes), sum(one.repeated for one in outcomes)

    assert fetch_and_replay() == (8, 6)
    with (tmp_path / ".sent").open("a") as journal:
        journal.write('\n[["cut short')
    assert fetch_and_replay() == (0, 14)
    server.assert_count(table, 7)
    assert server.sql(f"SELECT n FROM {table} ORDER BY n") == [[n] for n in (1, 1, 1, 1, 2, 3, 4)]
    server.assert_count("t", 1)


def test_copied_frames_are_replayed_in_the_order_of_their_refusal(
    server, table, tmp_path, monkeypatch
):
    monkeypatch.setattr(_replay_frames, "_RUN_ROWS", 2)  # so that they take two runs
    pytest.importorskip("jpype")
    create(server, table, "n BYTE")
    server.sql(f"ALTER TABLE {table} DEDUP ENABLE UPSERT KEYS(ts)")
    offline = f"ws::addr=127.0.0.1:{free_port()};initial_connect_retry=async;close_flush_timeout_millis=0;"
    slot = f"target_id=one;sf_min_free_bytes=0;sf_dir={tmp_path};"
    with Sender(offline + slot) as sender:
        for n in (301, 302, 303):
            sender.row(table, columns={"n": n}, at=Micros(START))
            sender.flush()
    with Sender(f"ws::addr={server.addr};on_schema_error=drop;{slot}") as sender:
        assert sender.drain(timeout=30)
    for age, file in enumerate(sorted((tmp_path / ".rejected").iterdir())):
        os.utime(file, (9 - age, 9 - age))
    assert all(letter.reason.endswith("BYTE") for letter in dead_letters.find(tmp_path))
    server.sql(f"ALTER TABLE {table} ALTER COLUMN n TYPE INT")
    server.await_applied(table)
    assert [one.sent for one in dead_letters.replay(tmp_path, server.addr)] == [1, 1, 1]
    server.assert_rows(table, "n", [[303]])


def test_the_rows_of_a_frame_that_would_replace_stored_rows_get_a_file_of_their_own(
    server, table, tmp_path, capsys
):
    """``ReplacementsTest`` has the rule. The table cannot hold n until the replay, and 2**40 never."""
    pytest.importorskip("jpype")
    create(server, table, "k SYMBOL, n BYTE", "DEDUP UPSERT KEYS(ts, k)")
    offline = f"ws::addr=127.0.0.1:{free_port()};initial_connect_retry=async;close_flush_timeout_millis=0;"
    slot = f"target_id=one;sf_min_free_bytes=0;record_types=off;sf_dir={tmp_path};"
    with Sender(offline + slot) as sender:
        for rows in (
            {"a": 301},
            {"b": 302, "new": 303, "c": 304, "d": 305},
            {"e": 306, "f": 2**40},
        ):
            for k, n in rows.items():
                sender.row(table, symbols={"k": k}, columns={"n": n}, at=Micros(START))
            sender.flush()
    with Sender(f"ws::addr={server.addr};on_schema_error=drop;{slot}") as sender:
        assert sender.drain(timeout=30)
    server.sql(f"ALTER TABLE {table} ALTER COLUMN n TYPE INT")
    stored = {"a": 1, "b": 2, "c": 304, "d": 4, "e": 5}
    values = ", ".join(f"('{k}', {n}, {START})" for k, n in stored.items())
    server.sql(f"INSERT INTO {table} VALUES {values}")

    def assert_stored(changes):
        server.await_applied(table)
        assert dict(server.sql(f"SELECT k, n FROM {table}")) == stored | changes

    outcomes = dead_letters.replay(tmp_path, server.addr)
    assert [(one.sent, len(one.left)) for one in outcomes] == [(0, 1), (2, 1), (0, 2)]
    assert "2 rows that differ" in outcomes[1].left[0] and "k=b" in outcomes[1].left[0]
    assert_stored({"new": 303})
    letters = {
        "".join(one["row"]["k"] for one in dead_letters.show(letter)): letter
        for letter in dead_letters.find(tmp_path)
    }
    assert sorted(letters) == ["a", "bd", "e", "f"]
    assert all("(record_types=off)" in letter.reason for letter in letters.values())

    letters["e"].file.unlink()
    assert cli.main(["dlq", "replay", str(tmp_path), "--to", server.addr, "--replace"]) == 1
    assert capsys.readouterr().out.count("not sent") == 1
    assert_stored({"new": 303, "a": 301, "b": 302, "d": 305})


def test_a_frame_that_cannot_be_compared_stays(server, tmp_path):
    """Only other clients send a frame without a dictionary section."""
    server.sql(
        "CREATE TABLE t (n LONG, ts TIMESTAMP) TIMESTAMP(ts) PARTITION BY DAY WAL DEDUP UPSERT KEYS(ts)"
    )
    body = b"\x01t\x01\x02\x01n\x05\x00\x0a" + struct.pack("<BqBq", 0, 7, 0, START)
    (tmp_path / "a.qwp").write_bytes(struct.pack("<4sBBHI", b"QWP1", 1, 0, 1, len(body)) + body)
    (outcome,) = dead_letters.replay(tmp_path, server.addr)
    assert "cannot be compared" in outcome.left[0]
    assert [one.sent for one in dead_letters.replay(tmp_path, server.addr, replace=True)] == [1]
    server.assert_rows("t", "n", [[7]])


def test_a_columns_unit_is_applied_or_its_letter_stays(server, tmp_path):
    """The frame is for table t, and has only the column n."""
    seconds = START // 1_000_000
    create(server, "t", "n TIMESTAMP, made_at TIMESTAMP, sold TIMESTAMP")
    (tmp_path / "frame-1.qwp").write_bytes(message(seconds))
    rows = [{"ts": seconds * 1000, "made_at": seconds}, {"ts": TIME, "sold": TIME}]
    (tmp_path / "rows-1.jsonl").write_text("\n".join(line("t", *one) for one in enumerate(rows)))

    def with_units(units):
        options = {"timestamp_unit": "ms", "timestamp_units": units}
        return dead_letters.replay(tmp_path, server.addr, options=options)

    misspelled = with_units("mad_at s")
    assert [one.sent for one in misspelled] == [1, 0]
    assert all("did you mean 'made_at'" in one.left[0] for one in misspelled)
    # Only the letter that was sent has the column sold.
    assert [one.left for one in with_units({"made-at": "s", "n": "s", "sold": "s"})] == [[], []]
    server.assert_rows("t", "coalesce(n, made_at, sold)::LONG", [[START]] * 3)


def test_a_frame_is_replayed_with_the_units_of_another_feed(server, tmp_path):
    create(server, "t", "n TIMESTAMP")
    (tmp_path / "frame-1.qwp").write_bytes(message(START // 1000))
    options = {"timestamp_unit": "ms", "timestamp_units": "paid s"}
    assert [one.left for one in dead_letters.replay(tmp_path, server.addr, options=options)] == [[]]
    server.assert_rows("t", "n::LONG", [[START]])

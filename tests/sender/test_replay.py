"""Dead letters are judged against the live table when they are replayed, and a halted slot can be drained."""

import json
import os
import shlex

import pytest

from questdb_sf import cli, dead_letters, doctor, slot_commands
from questdb_sf.sender import Micros, Sender
from tests.harness.gateway import Gateway
from tests.harness.ports import free_port
from tests.harness.sending import START
from tests.harness.slotfiles import message

TIME = "2024-01-01T00:00:00Z"
REFUSED = object()

# The column, the value as JSON, the kind that the line records, and what the table then shows as text.
VALUES = [
    ("FLOAT", "0.123456789012", None, REFUSED),
    ("FLOAT", "0.5", None, "0.5"),
    ("FLOAT", "0.1", "FLOAT", "0.1"),
    ("FLOAT", "0.1", "DOUBLE", REFUSED),
    ("DOUBLE", "0.1", "DOUBLE", "0.1"),
    ("DOUBLE", "0.1", "DECIMAL", REFUSED),
    ("DOUBLE", "9007199254740993", None, REFUSED),
    ("DOUBLE", '"NaN"', None, None),
    ("INT", "true", "BOOLEAN", "1"),
    ("INT", '"12"', "INTEGER", "12"),
    ("INT", "1.5", None, REFUSED),
    ("LONG", "5000", "NANOS_OF_DAY", "5"),
    ("LONG", "5001", "NANOS_OF_DAY", REFUSED),
    ("SHORT", "null", None, REFUSED),
    ("DATE", '"2024-01-01T00:00:00.000123Z"', None, REFUSED),
    ("TIMESTAMP", '"2024-01-02"', None, "2024-01-02T00:00:00.000000Z"),
    ("TIMESTAMP", '"2024-01-02T03:04"', "TIME", "2024-01-02T03:04:00.000000Z"),
    ("TIMESTAMP", '"2024-01-02T03:04"', "TEXT", REFUSED),
    ("TIMESTAMP", "1704067200", None, REFUSED),
    ("IPV4", '"0.0.0.0"', None, REFUSED),
    ("UUID", '"80000000-0000-0000-8000-000000000000"', None, REFUSED),
    ("UUID", '"AAAAAAAAAAAAAAAAAAAAAQ=="', None, "00000000-0000-0000-0000-000000000001"),
    ("SYMBOL", '"a"', "TEXT", "a"),
    ("VARCHAR", '{"a":[1.10,null,"b"]}', "JSON", '{"a":[1.10,null,"b"]}'),
    ("VARCHAR", '{"not_utf8_base64":"/w=="}', "TEXT", REFUSED),
    ("VARCHAR", "1e999999999999", None, REFUSED),
    ("VARCHAR", '"x"', "SKIPPED", None),
    ("BINARY", '"?"', None, REFUSED),
    ("DOUBLE[]", "[9007199254740993]", None, REFUSED),
    ("DOUBLE[]", "[[1]]", None, REFUSED),
]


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


def test_a_map_with_a_very_long_key_is_replayed(server, table, tmp_path):
    create(server, table, "v VARCHAR")
    lines = [line(table, 0, {"ts": TIME, "v": {"k" * 60_000: 1}}, types={"v": "JSON"})]
    assert replay(server, tmp_path, lines) == []
    server.assert_rows(table, "length(v)", [[60_006]])


def test_a_replay_that_is_denied_sql_says_so(server, table, tmp_path):
    create(server, table, "n LONG")
    (tmp_path / "rows.jsonl").write_text(json.dumps({"table": table, "row": {"n": 1}}))
    with Gateway(server) as gateway:
        gateway.status = lambda request: 403 if "/exec" in str(request) else None
        (outcome,) = dead_letters.replay(tmp_path, gateway.addr)
    assert outcome.left[0].endswith("give the user access to SQL")


def test_each_value_is_stored_exactly_or_stays(server, table, tmp_path):
    create(server, table, "n LONG, " + ", ".join(f"c{n} {v[0]}" for n, v in enumerate(VALUES)))
    lines = [
        line(table, n, {"n": n, f"c{n}": "VALUE", "ts": TIME}, types={f"c{n}": kind}).replace(
            '"VALUE"', value
        )
        for n, (_, value, kind, _) in enumerate(VALUES)
    ]
    stored = {n: value[3] for n, value in enumerate(VALUES) if value[3] is not REFUSED}
    assert replay(server, tmp_path, lines) == [n for n in range(len(VALUES)) if n not in stored]
    server.assert_count(table, len(stored))
    for n, expected in stored.items():
        [[shown]] = server.sql(f"SELECT c{n} FROM {table} WHERE n = {n}")
        assert (shown if shown is None else str(shown)) == expected, VALUES[n]


def test_the_rules_of_the_write_and_the_unit_apply(server, table, tmp_path):
    create(server, table, "b BINARY, s SHORT, t TIMESTAMP, a DOUBLE[]")
    row = {"b": "AP8=", "s": None, "t": "2024-01-01T09:00", "a": [0.1, None], "ts": 1_704_067_200}
    recorded = {"rules": {"zero_for_null": "SHORT"}, "ntz_zone": "Asia/Tokyo"}
    skipped = {"t": "2024-03-31T02:30", "ts": TIME}
    lines = [line(table, 1, row, **recorded), line(table, 2, skipped, ntz_zone="Europe/Paris")]
    assert replay(server, tmp_path, lines, timestamp_unit="s") == [2]
    midnight = "2024-01-01T00:00:00.000000Z"
    server.assert_rows(
        table, "base64(b, 9), s, t, a, ts", [["AP8=", 0, midnight, [0.1, None], midnight]]
    )


def test_a_row_without_a_key_of_the_table_stays(server, table, tmp_path):
    create(server, table, "k LONG, n LONG", "DEDUP UPSERT KEYS(ts, k)")
    lines = [
        line(table, 1, {"n": 1, "ts": TIME}),
        line(table, 2, {"n": 2, "k": 2}, timestamp=None),
        line(table, 3, {"n": 3, "k": 3, "ts": TIME}),
    ]
    assert replay(server, tmp_path, lines) == [1, 2]
    server.assert_rows(table, "n", [[3]])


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
    monkeypatch.setenv(slot_commands.CONNECT_STRING_VARIABLE, connect_string)
    assert slot_commands.drain(tmp_path / "default") == 1

    (finding,) = (one for one in doctor.examine(tmp_path).findings if one.about == "default")
    assert finding.level == doctor.ACTION
    capfd.readouterr()
    assert cli.main(shlex.split(finding.todo.split("`")[-2])[1:]) == 0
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
    monkeypatch.setattr(dead_letters, "_RUN_ROWS", 2)  # so that they take two runs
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

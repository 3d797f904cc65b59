"""Slots, dead letters, checkpoints and recorded types that a release wrote are drained, read and resumed, row by row.

integration/suites/compat replays the dead letters, which takes several JVMs.
"""

import json
import os
from datetime import date, datetime
from ipaddress import IPv4Address
from uuid import UUID

import pytest

from questdb_sf import cli, dead_letters, slot_commands, slots
from tests.compat import recorded_types, writer
from tests.compat.releases import DATA, RELEASES, copy_of
from tests.harness.spark import time_zone

SINCE_0_4_0 = sorted(casts.parent.name for casts in DATA.glob("*/casts"))
"""The releases that also left pending casts, recorded lengths and collations, and letters with their time."""


def sender_row(x):
    """Row x of 400 that a plain Sender wrote in frames of 20. It was killed when 140 were acknowledged."""
    return [
        x,
        None if x % 11 == 0 else f"s{x % 37}é",
        f"d{x // 7}",
        None if x % 13 == 0 else x / 8,
        x % 2 == 0,
        None if x % 17 == 0 else f"text '{x}' 日本\n",
        str(UUID(int=x + 1)),
        str(IPv4Address(x + 1)),
        f"{x // 100}.{x % 100:02}",
        writer.START * 1000 + x,
        [x, 0.5],
        writer.START + x,
    ]


@pytest.mark.parametrize("release", sorted(slot.parent.name for slot in DATA.glob("*/slot")))
def test_the_slot_of_a_sender_is_drained(server, tmp_path, release):
    slot = copy_of(release, "slot", tmp_path)
    report = slots.inspect(slot)
    assert (report.verdict, report.waiting) == (slots.CLEAN, 13)
    connect_string = f"ws::addr={server.addr};sf_min_free_bytes=0;"
    assert slot_commands.drain(slot, connect_string, any_target=True) == 0
    columns = "x, sym, dev, d, b, v, u, ip, dec::STRING, t2::LONG, arr, timestamp::LONG"
    server.assert_rows(f"golden_{release}", columns, map(sender_row, range(140, 400)))


@pytest.mark.parametrize("commit_on", ["ack", "store"])
@pytest.mark.parametrize("release", RELEASES)
def test_a_stream_resumes_from_its_checkpoint(spark, server, tmp_path, release, commit_on):
    """Two batches were committed. With ack they went to the old server; with store they wait in the slot."""
    directory = copy_of(release, commit_on, tmp_path)
    writer.run_one_batch(spark, server.addr, release, commit_on, directory)
    first = 0 if commit_on == "store" else 2 * writer.BATCH_ROWS
    rows = map(writer.row, range(first, 3 * writer.BATCH_ROWS))
    server.assert_rows(f"{commit_on}_{release}", writer.VALUES, rows)


def drain(directory, server):
    (slot,) = (slot for slot in directory.glob("sf/spark-*") if slots.inspect(slot).waiting)
    connect_string = f"ws::addr={server.addr};sf_min_free_bytes=0;"
    assert slot_commands.drain(slot, connect_string, any_target=True) == 0


@pytest.mark.parametrize("kept_in", ["tables", "slot"])
@pytest.mark.parametrize("release", sorted(types.parent.name for types in DATA.glob("*/types")))
def test_recorded_types_govern_reads_and_writes(spark, server, tmp_path, release, kept_in):
    directory, table = copy_of(release, "types", tmp_path), f"types_{release}"
    if kept_in == "tables":
        recorded_types.restore(server, table, directory / "tables.json")
    else:
        drain(directory, server)
    options = {"addr": server.addr, "table": table}
    with time_zone(spark, "Asia/Tokyo"):
        instants = spark.sql(
            "SELECT now() ts, TIMESTAMP '2024-03-15' day, TIMESTAMP '2024-03-15 02:30:00' wall"
        )
        instants.write.format("questdb-sf").mode("append").save(timestamp="ts", **options)
        frame = spark.read.format("questdb-sf").load(**options).select("day", "wall")
        assert frame.dtypes == [("day", "date"), ("wall", "timestamp_ntz")]
        assert sorted(frame.collect()) == [
            (date(2024, 3, day), datetime(2024, 3, day, 2, 30)) for day in range(5, 16)
        ]
    if release in SINCE_0_4_0:
        assert_texts_keep_their_types(spark, server, table)


def assert_texts_keep_their_types(spark, server, table):
    options = {"addr": server.addr, "table": table}

    def write(code):
        rows = spark.sql(f"SELECT now() ts, 'z' kind, '{code}' code")
        rows.write.format("questdb-sf").mode("append").save(timestamp="ts", **options)

    write("DE")
    with pytest.raises(Exception, match=r"VALUE_INVALID.*VARCHAR\(3\)"):
        write("Italy")
    stored = [["ab   ", "FRA"]] * writer.BATCH_ROWS + [[None, None], ["z    ", "DE"]]
    server.assert_rows(table, "kind, code", stored)
    found = spark.read.format("questdb-sf").load(**options).where("city = 'OSLO'").count()
    assert found == (writer.BATCH_ROWS if spark.version >= "4" else 0)


@pytest.mark.parametrize("release", SINCE_0_4_0)
def test_pending_casts_are_made_when_the_slot_is_drained(server, tmp_path, release):
    """The rows were written in New York while the server was away. The table keeps wall times as in Paris."""
    table = f"types_{release}"
    recorded_types.restore(server, table, DATA / release / "types/tables.json")
    drain(copy_of(release, "casts", tmp_path), server)
    server.assert_count(table, 2 * writer.BATCH_ROWS)
    assert server.sql(f"SELECT day, wall, kind FROM {table} WHERE code IS NULL ORDER BY id") == [
        [f"2024-04-{day:02}T00:00:00.000000Z", f"2024-04-{day:02}T07:30:00.000000Z", "c    "]
        for day in range(1, 1 + writer.BATCH_ROWS)
    ]


@pytest.mark.parametrize("release", SINCE_0_4_0)
@pytest.mark.parametrize("backwards", [False, True])
def test_dead_letters_keep_their_order_in_a_copy(tmp_path, release, backwards):
    directory = copy_of(release, "dead-letters", tmp_path)
    for seconds, file in enumerate(sorted(directory.iterdir(), reverse=backwards)):
        os.utime(file, (seconds, seconds))
    letters = dead_letters.find(directory)
    ids = [line["row"]["id"] for letter in letters for line in dead_letters.show(letter)]
    assert ids == [1, 3, 5, *range(5), *range(10, 15)]


@pytest.mark.parametrize("release", RELEASES)
def test_dead_letters_are_listed_and_shown(capsys, release):
    directory = DATA / release / "dead-letters"
    letters = dead_letters.find(directory)
    assert sorted((one.kind, one.rows, one.tables) for one in letters) == [
        ("frame", 5, [f"frames_{release}"]),
        ("frame", 5, [f"frames_{release}"]),
        ("rows", 3, [f"rows_{release}"]),
    ]
    assert cli.main(["dlq", "list", str(directory)]) == 0
    assert cli.main(["dlq", "show", str(directory)]) == 0
    assert f"rows_{release}.flag" in capsys.readouterr().out
    assert cli.main(["dlq", "show", "--json", str(directory)]) == 0
    lines = [json.loads(line) for line in capsys.readouterr().out.splitlines()]
    diverted = [(one["code"], one["column"], one["row"]["id"]) for one in lines if "code" in one]
    assert diverted == [("VALUE_INVALID", "flag", n) for n in (1, 3, 5)]
    refused = sorted(one["row"]["id"] for one in lines if "code" not in one)
    assert refused == [*range(5), *range(10, 15)]

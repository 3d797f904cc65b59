"""A dead letter is as safe as a row: its place is checked at the start, and a repetition leaves it once."""

import shutil

import pytest

from questdb_sf import dead_letters
from questdb_sf.spark import on_event
from tests.harness.relay import Relay
from tests.harness.spark import feed, finish, row, rows, write_stream
from tests.harness.waiting import eventually

BIG = 2**40
"""Too much for an INT."""


@pytest.fixture
def options(server, table, tmp_path):
    server.sql(f"CREATE TABLE {table} (id INT, ts TIMESTAMP) TIMESTAMP(ts) PARTITION BY DAY WAL")
    target = {"addr": server.addr, "table": table, "timestamp": "ts"}
    return target | {"on_row_error": "dead_letter", "dead_letter_dir": str(tmp_path / "letters")}


def save(frame, options):
    frame.write.format("questdb-sf").mode("append").options(**options).save()


def widen(server, table):
    server.sql(f"ALTER TABLE {table} ALTER COLUMN id TYPE LONG")
    server.await_applied(table)


def ids(directory):
    found = dead_letters.find(directory)
    return sorted(line["row"]["id"] for letter in found for line in dead_letters.show(letter))


def test_the_start_probes_the_place_with_the_sessions_settings(spark, options, tmp_path):
    good = spark.sql("SELECT 1L id, timestamp_seconds(1) ts")
    (tmp_path / "file").touch()
    view = "viewfs://letters"
    for place, code in (
        ("hfds:///letters", "CONFIG_INVALID_VALUE"),
        (f"{view}/mounted/letters", "CONFIG_INVALID_VALUE"),
        (f"file:{tmp_path}/file/letters", "DISK_FAILED"),
    ):
        with pytest.raises(Exception, match=f"{code}.*dead_letter_dir.{place}"):
            save(good, options | {"dead_letter_dir": place})

    link = "fs.viewfs.mounttable.letters.link./mounted"
    spark.conf.set(link, tmp_path.as_uri())
    options["dead_letter_dir"] = f"{view}/mounted/letters"
    events = []
    try:
        save(good, options)
        assert list((tmp_path / "letters").iterdir()) == []
        with on_event(spark, events.append):
            save(good.selectExpr(f"{BIG} id", "ts"), options)
            (told,) = eventually(
                "the event", lambda: [e for e in events if e.kind == "dead_letter"]
            )
    finally:
        spark.conf.unset(link)
    assert f"{view}/mounted/letters/rows-" in told.message
    assert ids((tmp_path / "letters").as_uri()) == [BIG]


def test_foreach_batch_probes_the_place_once(spark, options, tmp_path):
    changed = []

    def write(batch, _):
        save(batch, options)
        changed.append((tmp_path / "letters").stat().st_mtime_ns)

    frame = feed(tmp_path / "in", 2, size=1).stream(spark).select("id", "ts")
    finish(frame.writeStream.foreachBatch(write).trigger(availableNow=True).start())
    assert changed[0] == changed[1]


def test_the_drivers_log_says_where_rows_went_and_why(spark, options, spark_log):
    save(spark.sql(f"SELECT {BIG} id, timestamp_seconds(1) ts"), options)
    place = options["dead_letter_dir"]
    (line,) = eventually(
        "the warning", lambda: [x for x in spark_log().splitlines() if f"{place}/rows-" in x]
    )
    assert "[DEAD_LETTERS_WRITTEN]" in line and ": 1 row" in line
    assert "VALUE_INVALID" in line


@pytest.mark.parametrize(
    "way", ["rows", "foreachBatch", pytest.param("frames", marks=pytest.mark.scripted)]
)
def test_a_repeated_micro_batch_leaves_each_letter_once(spark, server, options, tmp_path, way):
    letters, checkpoint = tmp_path / "letters", tmp_path / "checkpoint"
    bad = [BIG, BIG, BIG + 1, BIG + 2]
    source = feed(tmp_path / "in", 0)
    source.add(row(0, id=n) for n in bad)
    if way == "frames":
        options |= {"on_row_error": "fail", "on_schema_error": "drop"}
        widen(server, options["table"])
        server.script(nack={"status": 3, "message": "no", "times": None, "table": options["table"]})

    def run(tasks):
        frame = source.stream(spark).select("id", "ts").repartition(tasks)
        if way == "foreachBatch":
            writer = frame.writeStream.foreachBatch(lambda batch, _: save(batch, options))
            finish(writer.trigger(availableNow=True).start(checkpointLocation=str(checkpoint)))
        else:
            finish(write_stream(frame, checkpoint, options, availableNow=True))
        shutil.rmtree(
            checkpoint / "commits"
        )  # as if the driver had died before it logged the batch

    run(1)
    run(3)
    assert ids(letters) == bad
    if way == "rows":
        # A driver that dies earlier leaves the letters of both runs, and the replay must tell.
        shutil.copytree(letters, tmp_path / "earlier")
        run(2)
        shutil.copytree(tmp_path / "earlier", letters, dirs_exist_ok=True)
        widen(server, options["table"])
        outcomes = dead_letters.replay(letters, server.addr)
        assert (sum(one.sent for one in outcomes), sum(one.repeated for one in outcomes)) == (4, 4)


def test_stored_rows_go_to_the_directory_of_the_restart(spark, server, options, tmp_path):
    source = feed(tmp_path / "in", 0)
    frame = source.stream(spark).select("id", "ts")
    options |= {"commit_on": "store", "sf_dir": str(tmp_path / "sf"), "sf_min_free_bytes": "1m"}
    with Relay(server) as relay:
        options |= {"addr": relay.addr, "reconnect_max_backoff_millis": "50"}
        for place, added in (("old", [row(0, id=BIG)]), ("new", rows(1, 2))):
            source.add(added)
            options["dead_letter_dir"] = str(tmp_path / place)
            finish(write_stream(frame, tmp_path / "checkpoint", options, availableNow=True))
        relay.open()
        assert eventually("the letter", lambda: ids(tmp_path / "new")) == [BIG]
    assert ids(tmp_path / "old") == []

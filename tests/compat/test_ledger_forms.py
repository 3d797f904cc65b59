"""What `ledger_writer.py` left with a release is resumed, replayed, drained or read."""

import json

import pytest

from questdb_sf import dead_letters
from questdb_sf.spark import counters
from tests.compat import ledger_writer, writer
from tests.compat.later_writer import catalog
from tests.compat.releases import DATA, copy_of
from tests.compat.test_later_forms import restore
from tests.compat.test_stored_data import drain
from tests.harness.spark import time_zone
from tests.harness.waiting import eventually

pytestmark = pytest.mark.parametrize(
    "release", sorted(ids.parent.name for ids in DATA.glob("*/row-ids"))
)


@pytest.mark.parametrize("kind", ledger_writer.TIMES)
def test_a_repeated_batch_gives_each_row_its_old_id(spark, server, tmp_path, release, kind):
    directory = copy_of(release, "row-ids", tmp_path) / kind
    (directory / "checkpoint/commits/1").unlink()
    with time_zone(spark, "Asia/Kolkata"):
        ids = ledger_writer.run_exactly_once(spark, server, kind, directory)
    assert ids == json.loads((directory / "ids.json").read_text())[writer.BATCH_ROWS :]


@pytest.mark.parametrize(("state", "batch"), [("lost", 1), ("orphaned", 0)])
def test_an_alarm_still_stands(spark, server, spark_log, tmp_path, release, state, batch):
    directory = copy_of(release, state, tmp_path)
    file = directory / f"checkpoint/questdb-sf/{state}-{batch}.json"
    stored = file.read_text()
    cause = json.loads(stored)["message"].partition(", which began")[0]
    with ledger_writer.idle_stream(spark, server.addr, directory) as query:
        eventually("the old warning", lambda: cause in spark_log())
        eventually("the verdict", lambda: str(file.parent) in (counters(query).advice or ""))
    assert file.read_text() == stored


def test_only_the_refused_key_of_an_object_is_replayed(server, tmp_path, release):
    server.sql(f"CREATE TABLE devices (ts TIMESTAMP, device VARCHAR, v INT) {ledger_writer.DAILY}")
    outcomes = dead_letters.replay(copy_of(release, "keyed-letters", tmp_path), server.addr)
    assert [one.left for one in outcomes] == [[]]
    server.assert_rows("devices", "device, v, ts::LONG", [["fan", 300, writer.START]])


def test_rows_written_without_the_record_are_not_padded(spark, server, table, tmp_path, release):
    db = catalog(spark, table, server.addr)
    spark.sql(f"CREATE TABLE {db}.unrecorded (ts TIMESTAMP, kind CHAR(5), id BIGINT)")
    directory = copy_of(release, "unrecorded", tmp_path)
    drain(directory, server)
    assert [one.left for one in dead_letters.replay(directory / "letters", server.addr)] == [[], []]
    ids = [300, 100, *range(writer.BATCH_ROWS)]
    server.assert_rows("unrecorded", "id, kind", [[n, "c"] for n in ids])


def test_a_pipeline_finds_its_partition_column(spark, server, table, release):
    restore(server, release, "declared")
    db = catalog(spark, table, server.addr)
    java, identifier = ledger_writer.catalog_and_identifier(spark, db, "declared")
    with ledger_writer.as_pipeline(spark):
        assert [one.describe() for one in java.loadTable(identifier).partitioning()] == ["day"]

"""The rules that a release stored with its tables, slots, dead letters and row IDs still govern the rows."""

import re
import shutil
from datetime import date

import pytest

from questdb_sf import dead_letters, slot_commands
from tests.compat import ledger_writer, marker_writer, writer
from tests.compat.later_writer import catalog
from tests.compat.releases import DATA, copy_of
from tests.compat.test_later_forms import restore
from tests.compat.test_stored_data import drain

pytestmark = pytest.mark.parametrize(
    "release", sorted(slots.parent.name for slots in DATA.glob("*/unchecked"))
)


def test_a_constant_timestamp_keeps_one_row_for_each_key(spark, server, table, release):
    restore(server, release, "constant")
    name = f"{catalog(spark, table, server.addr)}.constant"
    spark.sql(f"INSERT INTO {name} VALUES (2, DATE '2026-02-02'), (3, DATE '2026-02-03')")
    rows = [(1, date(2026, 1, 1)), (2, date(2026, 2, 2)), (3, date(2026, 2, 3))]
    assert sorted(spark.table(name).collect()) == rows


def test_a_dynamic_overwrite_follows_the_recorded_partitioning(spark, server, table, release):
    restore(server, release, "shops")
    rows = spark.sql("SELECT DATE '2026-01-02' day, 'b' shop, 5L v")
    rows.writeTo(f"{catalog(spark, table, server.addr)}.shops").overwritePartitions()
    server.settle("shops")
    stored = server.sql("SELECT day(day) d, shop, v FROM shops ORDER BY d, shop")
    assert stored == [[1, "a", 1], [1, "b", 1], [2, "a", 1], [2, "b", 5]]


def test_a_slot_creates_its_table_by_default(server, tmp_path, release):
    drain(copy_of(release, "create-once", tmp_path), server)
    server.assert_rows("created_once", writer.VALUES, map(writer.row, range(writer.BATCH_ROWS)))


@pytest.mark.parametrize("nulls", ["error", "zero"])
def test_rows_for_an_unknown_table_are_checked_by_their_senders_rules(
    server, tmp_path, release, nulls
):
    server.sql(
        f"CREATE TABLE unchecked (id LONG, flag BOOLEAN, ts TIMESTAMP) {ledger_writer.DAILY}"
    )
    slot = copy_of(release, "unchecked", tmp_path) / nulls
    status = slot_commands.drain(
        slot, f"ws::addr={server.addr};sf_min_free_bytes=0;", any_target=True
    )
    assert (status == 0) == (nulls == "zero")
    server.assert_rows("unchecked", "id, flag", [[n, False] for n in range(3) if nulls == "zero"])


def test_a_replay_compares_the_recorded_version_column(server, tmp_path, release):
    server.sql(f"CREATE TABLE versioned {marker_writer.VERSIONED.format('INT')}")
    server.sql(
        "INSERT INTO versioned VALUES (0, 0, 9, 0), (0, 1, 0, 0), (0, 3, 9, 0), (0, 4, 0, 0)"
    )
    outcomes = dead_letters.replay(copy_of(release, "version-letters", tmp_path), server.addr)
    assert [why for one in outcomes for why in one.left] == []
    server.settle("versioned")
    rows = [[0, 9, 0], [1, 1, 300], [2, 2, 300], [3, 9, 0], [4, 4, 100], [5, 5, 100]]
    assert server.sql("SELECT k, v, n FROM versioned ORDER BY k") == rows


def test_a_copy_of_a_checkpoint_with_row_ids_is_rejected(spark, server, tmp_path, release):
    original = copy_of(release, "row-ids/instant", tmp_path)
    owners = original / "checkpoint/questdb-sf/row-id-owners"
    # The server and the checkpoint have moved since the recording.
    text = re.sub(r"127\.0\.0\.1:\d+", server.addr, owners.read_text())
    owners.write_text(re.sub(r"file:.*", f"file:{original}/checkpoint", text))
    copy = shutil.copytree(original, tmp_path / "copy")
    with pytest.raises(Exception, match="CHECKPOINT_COPIED"):
        ledger_writer.run_exactly_once(spark, server, "instant", copy)
    assert server.count("once_instant") == 0
    assert (
        len(ledger_writer.run_exactly_once(spark, server, "instant", original)) == writer.BATCH_ROWS
    )

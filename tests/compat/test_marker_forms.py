"""The appends that `marker_writer.py` left with a release continue without a duplicate or a skipped row."""

from datetime import timedelta

import pytest

from tests.compat import history, marker_writer, writer
from tests.compat.releases import DATA, copy_of

pytestmark = pytest.mark.parametrize(
    "release", sorted(markers.parent.name for markers in DATA.glob("*/markers"))
)


@pytest.fixture
def restore(server, tmp_path, release):
    def restored(state, **how):
        directory = copy_of(release, f"markers/{state}", tmp_path)
        history.restore(server, directory, **how)
        return directory

    return restored


def assert_batches(server, kind, *batches):
    """The tables have the rows of these batches, as often as they are listed."""
    numbers = sorted(
        batch * writer.BATCH_ROWS + n for batch in batches for n in range(writer.BATCH_ROWS)
    )
    for table in marker_writer.targets(kind):
        server.assert_rows(table, writer.VALUES, map(writer.row, numbers))


def resume(spark, server, kind, directory, batches=1):
    for _ in range(batches):
        marker_writer.run_batch(spark, server.addr, kind, directory)


def stop_at_alert(spark, server, kind, directory):
    """Returns the alert file."""
    with pytest.raises(Exception, match="OUTCOME_UNKNOWN"):
        resume(spark, server, kind, directory)
    (alert,) = directory.glob("checkpoint/questdb-sf/outcome-unknown-*.txt")
    return alert


@pytest.mark.parametrize(
    "state", ["sink", "foreach", "fenced", "foreach-halfway", "staged", "fenced-intent"]
)
def test_a_killed_stream_stores_each_row_once(spark, server, restore, state):
    """The first three had stored micro-batch 1, the next one in one of two tables, and the others not."""
    kind = state.partition("-")[0]
    resume(spark, server, kind, restore(state, readers=True), batches=2)
    assert_batches(server, kind, 0, 1, 2)


def test_a_stream_continues_after_a_month(spark, server, restore):
    resume(spark, server, "sink", restore("sink", age=timedelta(days=30)))
    assert_batches(server, "sink", 0, 1)


@pytest.mark.parametrize("kind", ["sink", "foreach"])
def test_only_the_markers_prevent_the_duplicates(spark, server, restore, kind):
    resume(spark, server, kind, restore(kind, markers=False))
    assert_batches(server, kind, 0, 1, 1)


@pytest.mark.parametrize(("markers", "batches"), [(True, [0, 1, 2]), (False, [0, 0, 1, 1, 2])])
def test_a_used_version_is_skipped_by_its_marker(spark, server, restore, markers, batches):
    restore("versions", markers=markers)
    for version in (1, 0, 2):
        marker_writer.append_version(spark, server.addr, version)
    assert_batches(server, "versions", *batches)


def test_an_insert_without_its_last_marker_is_not_repeated(spark, server, restore):
    """The server no longer knows that it has run the statement, but its transaction shows that."""
    resume(spark, server, "staged", restore("staged-inserted"), batches=2)
    assert_batches(server, "staged", 0, 1, 2)


def test_an_alert_without_an_answer_still_stops_the_stream(spark, server, restore):
    stop_at_alert(spark, server, "unmarked", restore("unmarked"))
    assert_batches(server, "unmarked", 0, 1)


@pytest.mark.parametrize(
    ("kind", "answer", "batches"),
    [
        ("unmarked", "skip", [0, 1]),
        ("unmarked", "send", [0, 1, 1]),
        ("rewound", "send", [0, 1, 2]),
    ],
)
def test_the_answer_to_an_old_alert_is_followed(spark, server, restore, kind, answer, batches):
    """The rewound micro-batch equals its marker, so it no longer needs an answer."""
    directory = restore(kind)
    (alert,) = directory.glob("checkpoint/questdb-sf/outcome-unknown-*.txt")
    if answer == "skip":
        alert.rename(alert.with_suffix(".skip"))
    else:
        alert.unlink()
    resume(spark, server, kind, directory)
    assert (directory / "checkpoint/commits/1").exists()
    assert_batches(server, kind, *batches)


def test_a_table_that_a_function_has_written_is_not_created_again(spark, server, restore):
    directory = restore("foreach")
    server.sql("DROP TABLE foreach")
    with pytest.raises(Exception, match="TABLE_MISSING"):
        resume(spark, server, "foreach", directory)
    assert server.count("foreach") == 0

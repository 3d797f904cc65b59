"""The ids of ``exactly_once`` hold below random columns and with few writers, or the sink tells."""

from collections import Counter

import pytest

from questdb_sf.spark import await_visible
from tests.harness.spark import finish
from tests.harness.waiting import eventually
from tests.harness.warning_codes import logged
from tests.spark.writing.test_exactly_once import ROWS, Job

pytestmark = pytest.mark.spark

BROKEN = "EXACTLY_ONCE_BROKEN"

TOO_LARGE = 2**40


@pytest.fixture
def job(spark, server, tmp_path):
    job = Job(spark, server, tmp_path)
    job.options |= {"on_row_error": "dead_letter", "dead_letter_dir": str(tmp_path / "letters")}
    job.options["column_types"] = "v INT"
    return job


def _run_twice(job, frame, change):
    """Runs micro-batch 0 twice. ``change`` takes its rows and the number of the attempt."""
    for attempt in range(2):

        def save(rows, _, attempt=attempt):
            writer = change(rows, attempt).write.format("questdb-sf").mode("append")
            writer.options(**job.options).save()

        for commit in job.work.glob("checkpoint/commits/*"):
            commit.unlink()
        writer = frame.writeStream.foreachBatch(save).trigger(availableNow=True)
        query = writer.start(checkpointLocation=str(job.work / "checkpoint"))
        finish(query)
        await_visible(query)


@pytest.mark.parametrize("last", ["1 one", "map('v', v) m"])
def test_a_leading_random_column_shifts_no_id(job, spark_log, last):
    job.options["unsupported"] = "json"
    job.add(10 * ROWS + 5 * [(1, TOO_LARGE)])
    frame = job.frame().selectExpr("uuid() event", "*", last)
    _run_twice(job, frame, lambda rows, _: rows.selectExpr("rand() r", "*"))
    assert job.stored() == Counter(10 * ROWS)
    assert not logged(spark_log(), BROKEN)


def test_ids_that_are_known_to_shift_are_rejected(job):
    mistakes = {
        "column 'noisy' depends on a random": ["v + rand() noisy", "*"],
        "computes column 'ts' from the clock": ["current_timestamp() ts", "v"],
    }
    errors = []

    def save(rows, _):
        for columns in mistakes.values():
            try:
                rows.selectExpr(*columns).write.save(None, "questdb-sf", "append", **job.options)
            except Exception as error:
                errors.append(str(error))
        rows.write.save(None, "questdb-sf", "append", **job.options)

    job.add(ROWS)
    stamped = job.frame().selectExpr("current_timestamp() ts", "v")
    writer = stamped.writeStream.foreachBatch(save).trigger(availableNow=True)
    finish(writer.start(checkpointLocation=str(job.work / "checkpoint")))
    for fact, error in zip(mistakes, errors, strict=True):
        assert "ROW_ID_NONDETERMINISTIC" in error and fact in error
    job.server.assert_count("t", len(ROWS))


@pytest.mark.parametrize(
    ("columns", "fact"),
    [
        (["v * (1 - 2 * {}) hidden", "*"], "other ids"),
        (["timestamp_seconds({}) ts", "v"], "other times"),
    ],
)
def test_ids_that_have_shifted_draw_a_warning(job, spark_log, columns, fact):
    job.add([*ROWS, (1, TOO_LARGE)])
    _run_twice(job, job.frame(), lambda rows, n: rows.selectExpr(*(c.format(n) for c in columns)))
    eventually("the warning", lambda: fact in "".join(logged(spark_log(), BROKEN)))


def test_one_writer_stands_for_many_cores_and_keeps_their_limits(job, spark, server):
    good = [(second, 1) for second in range(200)]
    bad = [(second, TOO_LARGE) for second in range(20)]
    for rows in (good, good + bad, good + bad, good + 6 * bad[:1]):
        job.add(rows)
    settings = spark.sparkContext._jsc.sc().conf()
    before = spark.sparkContext.defaultParallelism
    settings.set("spark.default.parallelism", "16")
    try:
        with pytest.raises(Exception, match="more than max_dead_letter_rows=5 rows"):
            job.run(max_dead_letter_rows="5")
    finally:
        settings.set("spark.default.parallelism", str(before))
    server.assert_count("t", 3 * len(good))
    assert server.sql("SELECT count() FROM wal_transactions('t')") == [[16 + 2]]

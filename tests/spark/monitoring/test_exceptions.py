"""``configure()`` changes how PySpark shows the sink's errors, in the whole process. All others stay as they are."""

from __future__ import annotations

import pytest
from pyspark.errors import SparkRuntimeException, StreamingQueryException
from pyspark.errors.exceptions import captured

from questdb_sf.errors import ErrorCode
from questdb_sf.spark import counters, failure
from tests.harness.spark import feed, finish, write_stream
from tests.harness.waiting import eventually

pytestmark = [pytest.mark.spark, pytest.mark.oldest_spark]

# Each text looks like one of the sink's errors.
FOREIGN = {
    "code": "LIMIT_EXCEEDED: the quota is used up",
    "code and package": "VALUE_INVALID: not a class of org.questdbsf.spark",
    "save mode": "questdb cannot be written with Ignore mode",
}


def java_error(spark, name, text):
    found = spark.sparkContext._jvm
    for part in name.split("."):
        found = getattr(found, part)
    return found(text)


@pytest.mark.parametrize("case", FOREIGN)
@pytest.mark.parametrize(
    ("name", "expected"),
    [
        ("org.apache.spark.SparkException", captured.UnknownException),
        ("java.lang.IllegalStateException", captured.UnknownException),
        ("java.lang.IllegalArgumentException", captured.IllegalArgumentException),
    ],
)
def test_other_exceptions_keep_class_and_text(spark, name, expected, case):
    converted = captured.convert_exception(java_error(spark, name, FOREIGN[case]))
    assert type(converted) is expected
    assert FOREIGN[case] in str(converted)
    assert failure(converted) is None


def test_a_task_that_fails_before_the_sink_keeps_its_error(spark, server, table):
    """The stack trace in Spark's message may name the sink's classes."""
    frame = spark.range(1).selectExpr(
        "timestamp_seconds(id) AS ts", f"CAST(raise_error('{FOREIGN['code']}') AS LONG) AS n"
    )
    raised = []
    for name in ("noop", "questdb-sf"):
        options = {"addr": server.addr, "table": table, "timestamp": "ts", "create_table": "on"}
        with pytest.raises(Exception, match=FOREIGN["code"]) as caught:
            frame.write.format(name).options(**options).mode("append").save()
        raised.append((caught.type, str(caught.value)[:20]))
    assert raised[0] == raised[1]


def test_a_query_that_fails_for_another_reason_keeps_its_text(spark, tmp_path):
    failing = f"CAST(raise_error('{FOREIGN['code']}') AS LONG)"
    frame = feed(tmp_path / "feed", 1, 1).stream(spark).selectExpr(failing)
    query = frame.writeStream.format("noop").start(checkpointLocation=str(tmp_path / "cp"))
    with pytest.raises(StreamingQueryException) as caught:
        finish(query)
    for error in (caught.value, query.exception()):
        assert str(error) == captured.CapturedException.__str__(error)
        assert query.id in str(error)
        assert failure(error) is None


def test_errors_of_the_sink_are_one_line_with_their_code(spark, server, table, tmp_path):
    options = {"addr": server.addr, "table": table, "timestamp": "ts", "create_table": "on"}
    columns = ("CAST(NULL AS TIMESTAMP) AS ts", "id")
    writer = spark.range(1).selectExpr(*columns).write.format("questdb-sf").options(**options)
    with pytest.raises(SparkRuntimeException) as in_task:
        writer.mode("append").save()
    with pytest.raises(captured.AnalysisException) as of_mode:
        writer.mode("ignore").save()
    stream = feed(tmp_path / "feed", 1, 1).stream(spark).selectExpr(*columns)
    query = write_stream(stream, tmp_path / "cp", options)
    with pytest.raises(StreamingQueryException) as of_query:
        finish(query)
    errors = (in_task.value, of_query.value, query.exception(), of_mode.value)
    assert [str(error) for error in errors] == [str(failure(error)) for error in errors]
    codes = [failure(error).code for error in errors]
    assert codes == [*[ErrorCode.VALUE_INVALID] * 3, ErrorCode.SPARK_UNSUPPORTED]


@pytest.mark.parametrize("own", [True, False])
def test_foreach_batch_passes_on_whose_error_it_is(spark, server, table, tmp_path, own):
    def write(rows, _):
        writer = rows.selectExpr("now() AS ts", "id").write.format("questdb-sf").mode("append")
        writer.save(addr=server.addr, table=table, timestamp="ts", create_table="on")
        if own:
            raise ValueError("TABLE_MISSING: the geocoder has none")
        writer.save(table=f"{table}_missing", create_table="off")

    stream = feed(tmp_path / "feed", 1, 1).stream(spark).writeStream
    query = stream.foreachBatch(write).start(checkpointLocation=str(tmp_path / "cp"))
    with pytest.raises(StreamingQueryException):
        finish(query)
    eventually("the verdict", lambda: counters(query).health.startswith("failed"))
    verdict = counters(query)
    assert ("ValueError: TABLE_MISSING: the geocoder has none" in verdict.health) == own
    assert ("not the sink's" in verdict.advice) == own
    assert getattr(failure(query), "code", None) == (None if own else ErrorCode.TABLE_MISSING)


@pytest.mark.parametrize("quote", [str, repr])
def test_a_retry_loop_that_quotes_the_error_keeps_its_code(spark, server, table, tmp_path, quote):
    def write(rows, _):
        writer = rows.selectExpr("now() AS ts", "id").write.format("questdb-sf").mode("append")
        try:
            writer.save(addr=server.addr, table=table, timestamp="ts", create_table="off")
        except Exception as error:
            raise RuntimeError(f"gave up: {quote(error)}") from error

    stream = feed(tmp_path / "feed", 1, 1).stream(spark).writeStream
    query = stream.foreachBatch(write).start(checkpointLocation=str(tmp_path / "cp"))
    with pytest.raises(StreamingQueryException):
        finish(query)
    found = failure(query)
    assert found.code == ErrorCode.TABLE_MISSING
    assert table in found.message

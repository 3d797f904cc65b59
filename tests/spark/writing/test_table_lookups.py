"""What a stream asks the server depends only on the rows that are waiting. ``make aged`` plays a year."""

import json
import time
from datetime import datetime, timezone

import pytest

from questdb_sf.spark import counters
from tests.harness.gateway import Gateway
from tests.harness.spark import await_acknowledged, end_writes, keyed, time_zone, write_stream
from tests.harness.waiting import eventually

pytestmark = pytest.mark.spark

SCHEMA = "ts TIMESTAMP, id LONG, target STRING"


class Stream:
    """Runs one micro-batch for each call of ``write``."""

    def __init__(self, spark, directory, addr, commit_on="ack", each_batch=False, **options):
        self._source, self._count, self._spark = directory / "source", 0, spark
        self._source.mkdir()
        rows = spark.readStream.schema(SCHEMA).json(str(self._source))
        chosen = keyed(addr, directory / "slots", commit_on, **options)
        del chosen["create_table"], chosen["dedup_keys"]
        if "table_column" in options:
            del chosen["table"]
        else:
            rows = rows.drop("target")
        if each_batch:
            writer = rows.writeStream.foreachBatch(
                lambda batch, _: batch.write.format("questdb-sf").mode("append").save(**chosen)
            )
            self.query = writer.start(checkpointLocation=str(directory / "checkpoint"))
        else:
            self.query = write_stream(rows, directory / "checkpoint", chosen)

    def add(self, table=None, value=None, at=None):
        self._count += 1
        when = (at or datetime.now(timezone.utc)).isoformat()
        hidden = self._source / ".next"
        hidden.write_text(json.dumps({"ts": when, "id": value or self._count, "target": table}))
        hidden.rename(self._source / f"{self._count}.json")

    def write(self, *arguments, **named):
        self.add(*arguments, **named)
        self.query.processAllAvailable()


def create(server, *tables):
    for table in tables:
        server.sql(
            f"CREATE TABLE {table} (ts TIMESTAMP, id LONG) TIMESTAMP(ts) PARTITION BY DAY WAL"
        )


def statements(gateway):
    return [request for request in gateway.requests if "/exec" in request]


@pytest.fixture
def gateway(spark, server):
    with Gateway(server) as opened:
        yield opened
        end_writes(spark)


@pytest.mark.parametrize("commit_on", ["ack", "store"])
def test_dropping_a_finished_table_stops_nothing(spark, server, table, tmp_path, commit_on):
    old = f"{table}_old"
    create(server, old, table)
    stream = Stream(spark, tmp_path, server.addr, commit_on, table_column="target")
    stream.write(old)
    await_acknowledged(spark)
    server.sql(f"DROP TABLE {old}")
    for _ in range(3):
        stream.write(table)
    server.assert_count(table, 3)
    assert counters(stream.query).health == "ok"


@pytest.mark.scripted
@pytest.mark.parametrize(
    ("at", "each_batch", "options", "most"),
    [
        (None, False, {"atomic": "off"}, 1),
        (None, True, {"atomic": "off"}, 1),
        (None, False, {}, 2),  # each commit has a new connection, which looks its table up
        (None, True, {}, 2),
        (datetime(2020, 1, 1, tzinfo=timezone.utc), False, {"atomic": "off"}, 1),
    ],
)
def test_a_micro_batch_takes_few_statements(
    spark, server, gateway, table, tmp_path, at, each_batch, options, most
):
    server.script(like="10.2")
    create(server, table)
    stream = Stream(spark, tmp_path, gateway.addr, each_batch=each_batch, table=table, **options)

    def cost():
        server.await_applied(table)
        before = len(statements(gateway))
        stream.write(at=at)
        return len(statements(gateway)) - before

    # On a slow machine, the driver's answer may be too old for a task.
    assert any(0 < cost() <= most for _ in range(8)), "\n".join(gateway.requests[-6:])
    asked_about_history = any("table_partitions" in one for one in gateway.requests)
    assert asked_about_history == (at is not None)


@pytest.mark.parametrize("each_batch", [False, True])
def test_a_change_between_two_micro_batches_is_caught(spark, server, table, tmp_path, each_batch):
    create(server, table)
    stream = Stream(spark, tmp_path, server.addr, each_batch=each_batch, table=table)
    stream.write()
    stream.write()
    server.sql(f"ALTER TABLE {table} ALTER COLUMN id TYPE FLOAT")
    with pytest.raises(Exception, match="16777217"):
        stream.write(value=16_777_217)
    server.assert_count(table, 2)


def test_health_names_a_refused_lookup(spark, server, gateway, table, tmp_path):
    create(server, table)
    stream = Stream(spark, tmp_path, gateway.addr, table=table)
    stream.write()
    gateway.status = lambda request: 429 if "/exec" in request else None
    time.sleep(0.2)  # a frame after a pause needs a lookup
    stream.add()
    eventually("the cause", lambda: "HTTP 429" in counters(stream.query).health)
    gateway.status = lambda request: None
    stream.query.processAllAvailable()
    server.assert_count(table, 2)
    assert counters(stream.query).reconnect_attempts == 0


def test_rows_are_counted_until_they_are_visible(spark, server, table, tmp_path):
    create(server, table)
    server.sql(f"ALTER TABLE {table} SUSPEND WAL")
    stream = Stream(spark, tmp_path, server.addr, table=table)
    stream.write()
    eventually("the gauge", lambda: counters(stream.query).invisible_rows == 1)
    server.sql(f"ALTER TABLE {table} RESUME WAL")
    server.await_applied(table)
    stream.write()
    eventually("its end", lambda: counters(stream.query).invisible_rows == 0)


def test_types_are_recorded_although_sql_fails_after_the_table_is_made(
    spark, server, gateway, table
):
    refusals = iter([503, 429])

    def status(request):
        created = any("CREATE TABLE" in earlier for earlier in gateway.requests[:-1])
        return next(refusals, None) if created and "/exec" in request else None

    gateway.status = status
    with time_zone(spark, "America/New_York"):
        rows = spark.sql(f"SELECT now() ts, DATE '2026-01-05' day, '{table}' target")
        writer = rows.write.format("questdb-sf").mode("append")
        writer.save(addr=gateway.addr, table_column="target", timestamp="ts", create_table="on")
        read = spark.read.format("questdb-sf").load(table, addr=server.addr)
        assert read.selectExpr("string(day)").first()[0] == "2026-01-05"

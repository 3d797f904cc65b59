"""With default options, a table without keys gets each row once. JUnit has the rules and the faults."""

from collections import Counter
from concurrent.futures import ThreadPoolExecutor
from contextlib import ExitStack
from threading import current_thread

import pytest

from questdb_sf.spark import failure
from tests.compat.later_writer import catalog as define_catalog
from tests.harness.gateway import Gateway
from tests.harness.spark import Feed, finish
from tests.harness.waiting import eventually

pytestmark = pytest.mark.spark
ROWS = [(second, value) for second in (1, 2) for value in (1, 1, None)]
COLUMNS = ("timestamp_seconds(second) ts", "v")


@pytest.fixture
def options(server, table):
    server.sql(f"CREATE TABLE {table} (ts TIMESTAMP, v LONG) TIMESTAMP(ts) PARTITION BY DAY WAL")
    return {"addr": server.addr, "table": table, "timestamp": "ts"}


@pytest.fixture
def setting(spark):
    """Gives the session a setting until the test ends."""
    with ExitStack() as undo:

        def set_one(key, value):
            spark.conf.set(key, value)
            undo.callback(spark.conf.unset, key)

        yield set_one


def append(frame, **options):
    frame.write.format("questdb-sf").mode("append").save(**options)


def stored(server, table):
    server.settle(table)
    return Counter(map(tuple, server.sql(f"SELECT second(ts), v FROM {table}")))


@pytest.mark.oldest_spark
@pytest.mark.parametrize("way", ["sink", "foreachBatch", "atomic"])
def test_a_repeated_micro_batch_is_skipped(spark, server, table, options, tmp_path, way):
    feed = Feed(tmp_path / "in", "second LONG, v LONG")
    slots = {"sf_dir": str(tmp_path / "sf"), "commit_on": "ack", "sender_id": "pasted"}
    more = {"atomic": "on"} if way == "atomic" else slots

    def write(batch, _):
        if way == "atomic":  # also without the local properties of the stream's thread
            with ThreadPoolExecutor(1) as pool:
                pool.submit(append, batch, **options, **more).result()
        else:
            append(batch, **options, **more)

    def run():
        feed.add({"second": second, "v": value} for second, value in ROWS)
        writer = feed.stream(spark).selectExpr(*COLUMNS).writeStream
        if way == "sink":
            writer.format("questdb-sf").options(**options)
        else:
            writer.foreachBatch(write)
        finish(writer.trigger(availableNow=True).start(checkpointLocation=str(tmp_path / "ck")))

    run()
    for file in (tmp_path / "ck/commits").iterdir():
        file.unlink()
    run()
    assert stored(server, table) == Counter(2 * ROWS)
    assert server.sql("SELECT table_name FROM tables() WHERE table_name LIKE '%fenced%'") == []


def test_a_stream_connects_before_its_next_commit(spark, server, table, options, tmp_path):
    feed = Feed(tmp_path / "in", "second LONG, v LONG")
    writer = feed.stream(spark).selectExpr(*COLUMNS).writeStream.format("questdb-sf")
    opened, with_frames, seconds = set(), [], []

    def note(data):  # The gateway has a thread for each connection.
        if data.startswith(b"GET /write"):
            opened.add(current_thread())
        elif data.startswith(b"\x82"):
            with_frames.append(current_thread())
        return data

    def commits_on_an_earlier_connection():
        earlier = opened.copy()
        seconds.append(len(seconds))
        feed.add([{"second": seconds[-1], "v": 1}])
        query.processAllAvailable()
        return with_frames[-1] in earlier

    with Gateway(server) as gateway:
        gateway.before = note
        writer.options(**options | {"addr": gateway.addr})
        query = writer.start(checkpointLocation=str(tmp_path / "ck"))
        eventually("such a micro-batch", commits_on_an_earlier_connection)
        query.stop()
    assert stored(server, table) == Counter((second % 60, 1) for second in seconds)


def test_a_version_makes_an_append_idempotent(spark, server, table, options):
    frame = spark.createDataFrame(ROWS, "second LONG, v LONG").selectExpr(*COLUMNS)
    for partitions, version in ((1, 7), (2, 7), (1, 8)):
        append(frame.coalesce(partitions), txnAppId=table, txnVersion=version, **options)
    with pytest.raises(Exception, match=r"CONFIG_CONFLICT.*txnVersion=7"):
        append(frame.limit(1), txnAppId=table, txnVersion=7, **options)
    options |= {"txnAppId": table, "atomic": "on"}
    with pytest.raises(Exception, match=r"LIMIT_EXCEEDED.*atomic_max_bytes"):
        append(frame, txnVersion=9, atomic_max_bytes=1, **options)
    for version in (8, 9, 9):
        append(frame, txnVersion=version, **options)
    assert stored(server, table) == Counter(3 * ROWS)


@pytest.mark.oldest_spark
@pytest.mark.parametrize("source", ["options", "session"])
def test_a_version_covers_the_save_that_creates_its_table(spark, server, table, setting, source):
    catalog = define_catalog(spark, table, server.addr)
    options = {"txnAppId": table, "txnVersion": "1"}
    for key in list(options) if source == "session" else ():
        setting(f"spark.databricks.delta.write.{key}", options.pop(key))
    columns = ("timestamp_seconds(id) ts", "id v", "uuid() tag", "current_timestamp() loaded")
    for _ in range(2):
        rows = spark.range(0, 3, 1, 1).selectExpr(*columns).write.options(**options)
        rows.saveAsTable(f"{catalog}.{table}", mode="append", timestamp="ts")
    for version in (2, 2) if source == "session" else ():
        setting("spark.databricks.delta.write.txnVersion", version)
        spark.sql(f"INSERT INTO {catalog}.{table} SELECT timestamp_seconds(9), 9, uuid(), now()")
    server.assert_count(table, 4 if source == "session" else 3)


def test_an_upsert_ignores_the_sessions_version_and_an_update_rejects_it(
    spark, server, table, setting
):
    catalog = define_catalog(spark, table, server.addr)
    setting("spark.databricks.delta.write.txnAppId", table)
    setting("spark.databricks.delta.write.txnVersion", "1")
    for value in (1, 2):
        row = spark.sql(f"SELECT timestamp_seconds(1) ts, 1 k, {value}L v")
        append(row, addr=server.addr, table=table, timestamp="ts", dedup_keys="k")
    with pytest.raises(Exception, match=r"unset spark.databricks.delta.write.txnVersion"):
        spark.sql(f"UPDATE {catalog}.{table} SET v = v + 1")
    assert stored(server, table) == {(1, 2): 1}


def test_a_generated_checkpoint_is_rejected(spark, server, table, options, setting, tmp_path):
    setting("spark.sql.streaming.checkpointLocation", str(tmp_path / "ck"))
    feed = Feed(tmp_path / "in", "second LONG, v LONG")
    feed.add([{"second": 1, "v": 1}])
    writer = feed.stream(spark).selectExpr(*COLUMNS).writeStream.format("questdb-sf")
    writer.options(**options).trigger(availableNow=True)
    with pytest.raises(Exception, match="no queryName"):
        finish(writer.start())
    finish(writer.start(checkpointLocation=str(tmp_path / "own")))
    assert stored(server, table) == {(1, 1): 1}


@pytest.mark.oldest_spark
def test_a_large_append_is_all_or_nothing(spark, server, table, options):
    rows = 1_100_000
    frame = spark.range(0, rows, 1, 1).selectExpr("timestamp_micros(id) ts", "id v")
    with pytest.raises(Exception, match="the last row"):
        append(frame.where(f"v < {rows - 1} OR raise_error('the last row') IS NULL"), **options)
    assert server.settled_count(table) == 0
    append(frame, **options)
    server.assert_count(table, rows)
    assert server.sql("SELECT table_name FROM tables() WHERE table_name LIKE '%_append_%'") == []
    assert server.sql(f"SELECT count() FROM wal_transactions('{table}')") == [[2]]
    append(frame, txnAppId=table, txnVersion=1, atomic="on", **options)
    server.assert_count(table, 2 * rows)
    assert server.sql(f"SELECT count() FROM wal_transactions('{table}')") == [[3]]


@pytest.mark.parametrize("keys", ["", "DEDUP UPSERT KEYS(ts)"])
def test_an_append_to_a_swapped_table_is_whole_or_fails(spark, server, table, keys):
    rows, old = 200_000, f"{table}_old"
    create = (
        f"CREATE TABLE {table} (ts TIMESTAMP, v LONG) TIMESTAMP(ts) PARTITION BY DAY WAL {keys}"
    )
    server.sql(create)
    ((directory,),) = server.sql(f"SELECT directoryName FROM tables() WHERE table_name = '{table}'")
    frame = spark.range(0, rows, 1, 1).selectExpr("timestamp_micros(id) ts", "id v")
    with Gateway(server) as gateway:

        def swap(data):
            if gateway.bytes_passed > 4 * rows and len(data) > 10_000:  # holds up the frames
                gateway.before = lambda data: data
                eventually("the first frame", (server.root / "db" / directory / "wal1").exists)
                # A frame that is still on its way could create the table after the rename.
                server.await_count(table, 5000 * gateway.frames_with_rows if keys else 0)
                server.sql(f"RENAME TABLE {table} TO {old}")
                server.sql(create)
            return data

        gateway.before = swap
        options = {"addr": gateway.addr, "table": table, "timestamp": "ts", "frame_rows": 5000}
        try:
            append(frame, **options)
        except Exception as error:
            assert failure(error).code == ("TABLE_MISMATCH" if keys else "OUTCOME_UNKNOWN")
            assert server.settled_count(old) > 0
            append(frame, **options)
        else:
            assert server.settled_count(old) == 0
    server.assert_count(table, rows)


def test_the_catalog_hides_the_marker_tables(spark, server, table, options):
    catalog = define_catalog(spark, table, server.addr)
    spark.sql(f"INSERT INTO {catalog}.{table} VALUES (now(), 1)")
    server.assert_count("questdb_sf_commits", 1)
    assert [one.tableName for one in spark.sql(f"SHOW TABLES IN {catalog}").collect()] == [table]


def test_a_user_who_may_not_create_tables_is_rejected_before_any_row(spark, server, table, options):
    frame = spark.sql("SELECT timestamp_seconds(1) ts, 1L v")
    with Gateway(server) as gateway:
        gateway.sql_error = "Access denied for writer [CREATE TABLE]"
        gateway.status = lambda request: 403 if "CREATE TABLE" in request else None
        options["addr"] = gateway.addr
        with pytest.raises(Exception, match=r"CREATE TABLE.*atomic=off") as error:
            append(frame, **options)
        assert failure(error.value).code == "ATOMIC_UNAVAILABLE"
        append(frame, atomic="off", **options)
    assert stored(server, table) == {(1, 1): 1}

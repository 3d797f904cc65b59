"""Spark recomputes the sink's shuffle with other values, after one of two writers has finished."""

from concurrent.futures import ThreadPoolExecutor
from contextlib import ExitStack, contextmanager
from pathlib import Path

import pytest

from tests.harness.relay import Relay
from tests.harness.spark import Feed
from tests.harness.waiting import eventually

pytestmark = pytest.mark.spark

ROWS = 48_000  # enough for two writers
RANDOM = "double(reflect('java.lang.Math', 'random'))"  # unlike rand(), it has no seed
NIGHTLY = pytest.mark.nightly


@contextmanager
def one_core(spark):
    """Occupies the session's other core, so that the writers run one after the other."""
    context = spark.sparkContext
    assert context.defaultParallelism == 2

    def occupy():
        context.setJobGroup("occupant", "", interruptOnCancel=True)
        spark.range(0, 1, 1, 1).selectExpr("reflect('java.lang.Thread', 'sleep', 600000L)").head()

    def tasks():
        executors = context._jsc.sc().statusTracker().getExecutorInfos()
        return sum(executor.numRunningTasks() for executor in executors)

    with ThreadPoolExecutor(1) as pool:
        pool.submit(occupy)
        try:
            eventually("a core is taken", tasks)
            yield
        finally:
            context.cancelJobGroup("occupant")


def get(spark, owner, owner_type, name, result_type):
    """Py4J lists all methods of a class, and some of SparkEnv's need missing classes."""
    lang = spark._jvm.java.lang
    types = [lang.Class.forName(f"org.apache.spark.{one}") for one in (owner_type, result_type)]
    signature = lang.invoke.MethodType.methodType(types[1])
    getter = lang.invoke.MethodHandles.publicLookup().findVirtual(types[0], name, signature)
    return getter.invokeWithArguments([owner])


def block_manager(spark):
    return get(spark, spark._jsc.sc().env(), "SparkEnv", "blockManager", "storage.BlockManager")


def disk(spark):
    blocks = block_manager(spark)
    return get(
        spark, blocks, "storage.BlockManager", "diskBlockManager", "storage.DiskBlockManager"
    )


def shuffle_files(spark):
    return {
        file for root in disk(spark).localDirs() for file in Path(str(root)).glob("*/shuffle_*")
    }


@pytest.fixture(autouse=True)
def _registered_again(spark):
    """A failed fetch unregisters the session's block manager.

    Local mode cannot undo that, and the shared JVM would exit after ten minutes of failed heartbeats.
    """
    blocks = block_manager(spark)
    master, name = blocks.master(), blocks.blockManagerId()
    memory = master.getMemoryStatus().apply(name)._1()
    yield
    endpoint = blocks.getClass().getDeclaredField("storageEndpoint")
    endpoint.setAccessible(True)
    directories = disk(spark).localDirsString()
    master.registerBlockManager(name, directories, memory, 0, endpoint.get(blocks), False)
    assert master.getMemoryStatus().contains(name)


def lose_shuffle_of_second_batch(spark, server, table, work, in_foreach, second, options):
    feed = Feed(work / "in", "batch LONG")
    rows = spark.range(0, ROWS, 1, 16).crossJoin(feed.stream(spark).hint("broadcast"))
    rows = rows.selectExpr(f"id + batch * {ROWS} id").selectExpr(
        "id", f"timestamp_seconds({second}) ts", f"{RANDOM} noise"
    )
    # The first writer has read its input when so many rows arrive. With an option, it sorts.
    sent = 1 if options else ROWS // 2
    relay = Relay(server)
    options = dict(options, addr=relay.addr, table=table, timestamp="ts", create_table="on")
    options["atomic"] = "off"  # an exactly-once append is not shuffled

    def append(batch, _):
        batch.write.format("questdb-sf").mode("append").save(**options)

    stream = rows.writeStream.option("checkpointLocation", str(work / "checkpoint"))
    stream = stream.foreachBatch(append) if in_foreach else stream.format("questdb-sf")
    feed.add([{"batch": 0}])
    with relay, ExitStack() as stack:
        relay.open()
        query = stream.start(**({} if in_foreach else options))
        stack.callback(query.stop)
        query.processAllAvailable()
        with one_core(spark):
            earlier = shuffle_files(spark)
            with relay.holding_acks():
                feed.add([{"batch": 1}])
                count = f"SELECT count() FROM {table}"
                eventually("the first writer waits", lambda: server.sql(count)[0][0] >= ROWS + sent)
                lost = shuffle_files(spark) - earlier
                assert lost
                for file in lost:
                    file.unlink()
            query.processAllAvailable()


@pytest.mark.parametrize(
    ("in_foreach", "options"),
    [
        pytest.param(False, {}, id="gathered"),
        pytest.param(True, {"exactly_once": "on"}, id="exactly_once in foreachBatch"),
        pytest.param(True, {}, id="gathered in foreachBatch", marks=NIGHTLY),
        pytest.param(False, {"exactly_once": "on"}, id="exactly_once", marks=NIGHTLY),
    ],
)
def test_the_stream_goes_on(spark, server, table, tmp_path, in_foreach, options):
    lose_shuffle_of_second_batch(spark, server, table, tmp_path, in_foreach, "id DIV 50", options)
    server.assert_count(table, 2 * ROWS)
    assert server.sql(f"SELECT count_distinct(id) FROM {table}")[0][0] == 2 * ROWS


@NIGHTLY
def test_rows_that_could_change_their_writer_still_fail_it(spark, server, table, tmp_path):
    dependency = spark._jvm.java.lang.Class.forName("org.apache.spark.ShuffleDependency")
    if not any("checksumMismatch" in field.getName() for field in dependency.getDeclaredFields()):
        pytest.skip("this Spark does not compare a recomputed shuffle")
    second, options = f"int({RANDOM} * 1000)", {"exactly_once": "on"}
    options["allow"] = "ROW_ID_NONDETERMINISTIC"
    with pytest.raises(Exception, match="cannot rollback"):
        lose_shuffle_of_second_batch(spark, server, table, tmp_path, False, second, options)

"""``await_visible`` returns when rows can be queried, and otherwise raises with the verdict."""

from __future__ import annotations

import re
from concurrent.futures import ThreadPoolExecutor
from contextlib import suppress
from datetime import timedelta
from pathlib import Path
from typing import Any
from urllib.parse import unquote_plus

import pytest

from questdb_sf import cli
from questdb_sf.errors import ConfigError, DeliveryError, QuestDBSfError
from questdb_sf.spark import await_visible, counters
from tests.harness.gateway import Gateway
from tests.harness.relay import Relay
from tests.harness.server import ServerProcess
from tests.harness.spark import feed, finish, keyed, write_stream

pytestmark = pytest.mark.spark


def write(spark: Any, first: int, options: dict[str, Any]) -> None:
    frame = spark.range(first, first + 5, 1, 1).selectExpr("id", "timestamp_seconds(id) ts")
    frame.write.format("questdb-sf").mode("append").save(**options)


def create_suspended(server: ServerProcess, name: str) -> None:
    server.sql(f"CREATE TABLE {name} (id LONG, ts TIMESTAMP) TIMESTAMP(ts) PARTITION BY DAY WAL")
    server.sql(f"ALTER TABLE {name} SUSPEND WAL")


def test_a_batch_write_in_an_outage_and_to_a_suspended_table(
    spark: Any, server: ServerProcess, tmp_path: Path, table: str
) -> None:
    with Relay(server) as relay:
        relay.open()
        options = keyed(relay.addr, tmp_path / "sf", "store", table=table, sender_id="job")
        write(spark, 0, options)
        await_visible(spark, table=table)
        assert server.count(table) == 5

        relay.close()
        write(spark, 5, options)
        with pytest.raises(DeliveryError, match="5 rows wait on disk") as raised:
            await_visible(spark, timedelta(seconds=0.5), table=table)
        assert raised.value.code == "ROWS_NOT_VISIBLE"

        server.sql(f"ALTER TABLE {table} SUSPEND WAL")
        relay.open()
        with pytest.raises(DeliveryError, match=f"health is suspended .*{table}.* RESUME WAL"):
            await_visible(spark, table=table)

        server.sql(f"ALTER TABLE {table} RESUME WAL")
        java = spark._jvm.org.questdbsf.spark.driver.SfDelivery
        java.awaitVisible(spark._jsparkSession, table, spark._jvm.java.time.Duration.ofMinutes(1))
        assert server.count(table) == 10


@pytest.mark.parametrize("way", ["sink", "foreachBatch"])
def test_it_waits_for_the_end_of_a_scheduled_stream(
    spark: Any, server: ServerProcess, tmp_path: Path, way: str
) -> None:
    frame = feed(tmp_path / "in", 3).stream(spark)
    options = keyed(server.addr, tmp_path / "sf", "store", sender_id="job")
    if way == "sink":
        query = write_stream(frame, tmp_path / "checkpoint", options, availableNow=True)
    else:
        query = (
            frame.writeStream.trigger(availableNow=True)
            .foreachBatch(lambda b, _: b.write.format("questdb-sf").mode("append").save(**options))
            .start(checkpointLocation=str(tmp_path / "checkpoint"))
        )
    await_visible(query)
    assert server.count("t") == 150


@pytest.mark.parametrize("target", [{"table": "t"}, {"table_column": "name"}])
def test_a_retry_without_input_still_answers_for_a_suspended_table(
    spark: Any, server: ServerProcess, tmp_path: Path, target: dict[str, str]
) -> None:
    server.sql("CREATE TABLE t (id LONG, ts TIMESTAMP) TIMESTAMP(ts) PARTITION BY DAY WAL")
    server.sql("ALTER TABLE t SUSPEND WAL")
    columns = ["id", "ts", "'t' AS name"] if "table_column" in target else ["id", "ts"]
    frame = feed(tmp_path / "in", 1).stream(spark).selectExpr(*columns)
    options = {"addr": server.addr, "timestamp": "ts", **target}
    for _ in ("with input", "without"):
        query = write_stream(frame, tmp_path / "checkpoint", options, availableNow=True)
        with pytest.raises(DeliveryError, match="health is suspended"):
            await_visible(query)
    assert counters(query).health.startswith("suspended")
    server.sql("ALTER TABLE t RESUME WAL")
    await_visible(query)
    assert server.count("t") == 50


def test_a_run_of_mostly_dead_letters_raises_with_a_command_that_sends_them(
    spark: Any, server: ServerProcess, tmp_path: Path
) -> None:
    server.sql("CREATE TABLE t (v BYTE, ts TIMESTAMP) TIMESTAMP(ts) PARTITION BY DAY WAL")
    frame = feed(tmp_path / "in", 3).stream(spark).selectExpr("227 - id AS v", "ts")
    options = {"addr": server.addr, "table": "t", "timestamp": "ts", "on_row_error": "dead_letter"}
    options["dead_letter_dir"] = str(tmp_path / "letters")
    query = write_stream(frame, tmp_path / "checkpoint", options, availableNow=True)
    with pytest.raises(DeliveryError, match="100 of the run's 150 rows") as raised:
        await_visible(query)
    server.sql(re.search(r"ALTER TABLE .* TYPE \w+", str(raised.value))[0])
    server.await_applied("t")
    assert cli.main(re.search(r"(dlq replay .*)\.$", str(raised.value))[1].split()) == 0
    server.assert_rows("t", "v", [[227 - n] for n in range(150)])


def test_a_stream_answers_for_its_threads_and_for_no_other_write(
    spark: Any, server: ServerProcess, tmp_path: Path, table: str
) -> None:
    options = {"addr": server.addr, "timestamp": "ts"}
    for name in (table, "unrelated"):
        create_suspended(server, name)

    def save(rows: Any) -> None:
        writer = rows.select("id", "ts").write.format("questdb-sf").mode("append")
        with suppress(Exception):
            writer.save("absent", create_table="off", **options)
        writer.save(table, **options)
        write(spark, 0, options | {"table": "unrelated"})

    stream = feed(tmp_path / "in", 1).stream(spark).writeStream.trigger(availableNow=True)
    with ThreadPoolExecutor(1) as pool:
        stream.foreachBatch(lambda rows, _: pool.submit(save, rows).result())
        query = stream.start(checkpointLocation=str(tmp_path / "checkpoint"))
        with pytest.raises(DeliveryError, match=f"suspended .*{table}"):
            await_visible(query)
    with pytest.raises(DeliveryError, match=f"suspended .*{table}"):
        await_visible(spark, table=table)
    server.sql(f"ALTER TABLE {table} RESUME WAL")
    await_visible(query)
    assert server.count(table) == counters(query).rows_written == 50
    assert "TABLE_MISSING" in counters(query).health


def test_a_stream_answers_for_a_frame_that_its_thread_builds_anew(
    spark: Any, server: ServerProcess, tmp_path: Path, table: str
) -> None:
    options = {"addr": server.addr, "timestamp": "ts", "table": table}
    for name in (table, "unrelated"):
        create_suspended(server, name)
    stream = feed(tmp_path / "in", 1).stream(spark).writeStream.trigger(availableNow=True)
    with ThreadPoolExecutor(1) as pool:
        stream.foreachBatch(lambda *_: pool.submit(write, spark, 0, options).result())
        query = stream.start(checkpointLocation=str(tmp_path / "checkpoint"))
        with pytest.raises(DeliveryError, match=f"suspended .*{table}"):
            await_visible(query)
    write(spark, 0, options | {"table": "unrelated"})
    server.sql(f"ALTER TABLE {table} RESUME WAL")
    await_visible(query)
    assert server.count(table) == 5


def test_a_refused_login_rests_and_counts_until_the_next_write(
    spark: Any, server: ServerProcess, table: str
) -> None:
    options = {"timestamp": "ts", "table": table, "create_table": "on"}
    questions = []

    def refuse(request: str) -> int:
        questions.append(request)
        return 401

    with Gateway(server) as gateway:
        write(spark, 0, options | {"addr": gateway.addr})
        gateway.status = refuse
        gateway.cut()
        with pytest.raises(DeliveryError, match="401"):
            await_visible(spark, 0.5, table=table)
        assert sum("SELECT name, suspended," in unquote_plus(one) for one in questions) in (1, 2)
        write(spark, 5, options | {"addr": server.addr})
        await_visible(spark, 30, table=table)
    assert server.count(table) == 10


def test_a_failed_stream_raises_with_its_cause(
    spark: Any, server: ServerProcess, tmp_path: Path
) -> None:
    options = {"addr": server.addr, "table": "absent", "timestamp": "ts", "create_table": "off"}
    query = write_stream(feed(tmp_path / "in", 1).stream(spark), tmp_path / "checkpoint", options)
    with pytest.raises(DeliveryError, match=r"health is failed since .*TABLE_MISSING"):
        await_visible(query)


def test_it_vouches_for_nothing_that_it_has_not_seen(spark: Any, tmp_path: Path) -> None:
    with pytest.raises(ConfigError, match=r"no recent batch write .* 'misspelled'"):
        await_visible(spark, table="misspelled")
    with pytest.raises(ConfigError, match="got DataFrame"):
        await_visible(spark.range(1))
    with pytest.raises(ConfigError, match="timeout"):
        await_visible(spark, 0)
    writer = feed(tmp_path / "in", 1).stream(spark).writeStream.trigger(availableNow=True)
    other = writer.start(format="noop", checkpointLocation=str(tmp_path / "checkpoint"))
    finish(other)
    with pytest.raises(QuestDBSfError, match="not with questdb-sf"):
        await_visible(other)

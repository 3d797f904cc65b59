"""``SinkOptions`` and the JVM refuse the same options. ``SfOptionsTest`` has the rules."""

from __future__ import annotations

import json
from typing import Any

import pytest

from questdb_sf.errors import QuestDBSfError
from questdb_sf.spark import (
    SinkOptions,
    failure,
)
from tests.unit.test_spark_api import WRONG


@pytest.mark.parametrize("options", WRONG, ids=lambda o: json.dumps(o)[:60])
def test_python_refuses_with_the_code_of_the_jvm(spark: Any, options: dict[str, str]) -> None:
    with pytest.raises(QuestDBSfError) as here:
        SinkOptions.of(options)
    frame = spark.range(1).selectExpr("timestamp_seconds(id) AS ts")
    with pytest.raises(Exception) as there:
        frame.write.format("questdb-sf").options(**options).mode("append").save()
    found = failure(there.value)
    assert found is not None, there.value
    assert found.code == here.value.code


@pytest.mark.parametrize("streaming", [False, True])
def test_options_as_people_type_them(
    spark: Any, server: Any, table: str, tmp_path: Any, streaming: bool
) -> None:
    host, port = server.addr.split(":")
    options = {"host": host, "port": int(port), "timestamp": "ts", "ttl": None}
    options |= {"create_table": True, "dedup_keys": ["ts", "k"], "symbols": ("k",)}
    frame = spark.range(10).selectExpr("timestamp_seconds(0) AS ts", "string(id % 3) AS k")
    if streaming:
        frame.write.parquet(str(tmp_path / "in"))
        stream = spark.readStream.schema(frame.schema).parquet(str(tmp_path / "in"))
        writer = stream.writeStream.format("questdb-sf").options(**options)
        writer.option("checkpointLocation", str(tmp_path / "checkpoint"))
        assert writer.trigger(availableNow=True).start(table).awaitTermination(120)
    else:
        frame.write.format("questdb-sf").options(**options).mode("append").save(table)
    server.await_count(table, 3)
    assert ["k", "SYMBOL"] in server.sql(f"SELECT \"column\", type FROM table_columns('{table}')")


def test_an_explicit_on_missing_table_needs_sql(spark: Any, server: Any, table: str) -> None:
    frame = spark.range(1).selectExpr("timestamp_seconds(id) AS ts", "id")
    writer = frame.write.format("questdb-sf").mode("append")
    writer.options(addr=server.addr, table=table, timestamp="ts", sql_path="off").save()
    server.await_count(table, 1)
    with pytest.raises(Exception) as refused:
        writer.option("on_missing_table", "fail").save()
    found = failure(refused.value)
    assert found is not None, refused.value
    assert found.code == "TABLE_MISMATCH"


@pytest.mark.scripted
def test_an_open_source_server_grants_only_local(spark: Any, server: Any, table: str) -> None:
    server.script(like="10.2", adaptive_commits=True)
    frame = spark.range(10, numPartitions=1).selectExpr("timestamp_seconds(id) AS ts", "id")
    writer = frame.write.format("questdb-sf").mode("append")
    writer.options(addr=server.addr, table=table, timestamp="ts", create_table=True)
    with pytest.raises(Exception, match="DURABLE_ACK_UNAVAILABLE"):
        writer.save(request_durable_ack="local,replicated")
    writer.save(request_durable_ack="local")
    server.await_count(table, 10)

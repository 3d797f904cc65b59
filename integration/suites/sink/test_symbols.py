"""A slot sends each symbol once, as a lane in memory does."""

import pytest

from tests.harness.relay import Relay
from tests.harness.spark import finish, write_stream

pytestmark = pytest.mark.nightly

SYMBOLS, ROWS = 75_000, 300_000


def test_store_sends_the_bytes_of_ack(spark, server, table, tmp_path):
    source = str(tmp_path / "source")
    rows = spark.range(ROWS, numPartitions=1).selectExpr(
        "id", f"concat('device-', id % {SYMBOLS}) AS device", "timestamp_micros(id) AS ts"
    )
    rows.write.parquet(source)
    sent = {}
    for mode, more in ("ack", {}), ("store", {"sf_dir": tmp_path / "sf", "sf_min_free_bytes": 0}):
        name = f"{table}_{mode}"
        options = {"table": name, "timestamp": "ts", "symbols": "device"}
        options |= {"create_table": "on", "commit_on": mode, **more}
        stream = spark.readStream.schema(rows.schema).parquet(source)
        with Relay(server) as relay:
            relay.open()
            options["addr"] = relay.addr
            finish(write_stream(stream, tmp_path / mode, options, availableNow=True))
            server.assert_count(name, ROWS)
            sent[mode] = relay.bytes_passed
        wrong = f"device != concat('device-', id % {SYMBOLS})"
        assert server.sql(f"SELECT count() FROM {name} WHERE {wrong}") == [[0]]
    assert sent["store"] <= 1.05 * sent["ack"], sent

"""A refusal whose words are unknown is retried, but nothing promises that it will pass."""

from __future__ import annotations

from questdb_sf.spark import counters
from tests.harness.gateway import Gateway
from tests.harness.spark import Feed
from tests.harness.waiting import eventually


def test_the_advice_does_not_promise_that_the_write_resumes(spark, server, table, tmp_path):
    server.sql(f"CREATE TABLE {table} (id LONG, ts TIMESTAMP) TIMESTAMP(ts) PARTITION BY DAY WAL")
    feed = Feed(tmp_path / "feed", "id long")
    feed.add([{"id": 1}])
    rows = feed.stream(spark).selectExpr("id", "timestamp_seconds(id) ts")
    with Gateway(server) as gateway:
        gateway.sql_error = "words of a later release"
        gateway.status = lambda request: 400 if "tables()" in request else None
        query = rows.writeStream.start(
            format="questdb-sf",
            addr=gateway.addr,
            table=table,
            timestamp="ts",
            checkpointLocation=str(tmp_path / "checkpoint"),
        )

        def waiting():
            now = counters(query)
            return now if "later release" in now.health else None

        seen = eventually("the task waits", waiting)
        assert seen.health.startswith("unanswered")
        assert "later release (questdb-sf does not know this error" in seen.health
        assert f"questdb-sf check {gateway.addr}" in seen.advice
        assert "resumes" not in seen.advice
        gateway.status = lambda request: None
        query.processAllAvailable()
        query.stop()
    server.assert_count(table, 1)

"""A ``store`` stream of every type through an outage, and a read of its table: ``arm_stream PORT FOLDER``."""

from __future__ import annotations

import base64
import sys
from decimal import Decimal
from pathlib import Path
from typing import Any

from questdb_sf.spark import await_visible, counters
from tests.harness import ways
from tests.harness.database import QuestDb
from tests.harness.relay import Relay
from tests.harness.reports import say
from tests.harness.spark import Feed, fast_settings, session, write_stream
from tests.harness.waiting import PATIENCE_SECONDS, eventually

TABLE = "streamed"
COLUMNS = ways.columns_for("spark", made=True)
BATCH_ROWS = 30
ROWS = 3 * BATCH_ROWS
CHEAP_TO_EMULATE = {
    "spark.ui.enabled": "false",
    "spark.sql.codegen.wholeStage": "false",
    "spark.sql.codegen.factoryMode": "NO_CODEGEN",
    "spark.sql.streaming.pollingDelay": "1s",
    "spark.executor.heartbeatInterval": "100s",
    "spark.network.timeout": "1000s",
}


def main(port: int, work: Path) -> None:
    server = QuestDb()
    server.port = port
    spark = session("arm", work, settings=fast_settings() | CHEAP_TO_EMULATE)
    say(f"Spark on {spark.sparkContext._jvm.java.lang.System.getProperty('os.arch')}")
    with Relay(server) as relay:
        _stream(spark, server, relay, work)
    wrong = ways.read_differences(ways.load(spark, server, table=TABLE), COLUMNS, range(ROWS))
    assert not wrong, wrong
    spark.stop()


def _stream(spark: Any, server: QuestDb, relay: Relay, work: Path) -> None:
    schema = ", ".join(f"{name} {kind.spark.type}" for name, kind in COLUMNS.items())
    source = Feed(work / "source", f"n LONG, {schema}")
    options = {"addr": relay.addr, "table": TABLE, "timestamp": "ts", **ways.creating(COLUMNS)}
    options |= {"commit_on": "store", "sf_dir": str(work / "slots"), "sf_min_free_bytes": "64m"}
    relay.open()
    query = write_stream(
        ways.converted(source.stream(spark), COLUMNS), work / "checkpoint", options
    )

    def commit(batch: int) -> None:
        source.add(map(_row, range(batch * BATCH_ROWS, (batch + 1) * BATCH_ROWS)))
        while not (work / f"checkpoint/commits/{batch}").exists():
            query.processAllAvailable()
        say(f"batch {batch} is committed")

    commit(0)
    await_visible(query, PATIENCE_SECONDS)
    relay.close()
    commit(1)
    eventually("the outage shows", lambda: counters(query).health.startswith("reconnecting"))
    assert counters(query).undelivered_rows == server.count(TABLE) == BATCH_ROWS
    relay.open()
    commit(2)
    await_visible(query, PATIENCE_SECONDS)
    assert server.count(TABLE) == ROWS
    eventually("health is ok", lambda: counters(query).health == "ok")
    query.stop()


def _row(n: int) -> dict[str, Any]:
    return {"n": n} | {name: _json(kind.spark.form(kind.at(n))) for name, kind in COLUMNS.items()}


def _json(value: Any) -> Any:
    if isinstance(value, bytes):
        return base64.b64encode(value).decode()
    return f"{value:f}" if isinstance(value, Decimal) else value


if __name__ == "__main__":
    main(int(sys.argv[1]), Path(sys.argv[2]))

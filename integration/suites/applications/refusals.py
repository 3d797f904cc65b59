"""A Spark application that registers handlers and triggers each refusal of a scripted server.

Arguments: the server address, a work directory, and optionally "without". "without" disables the
sink's plugin and triggers only the refusals that a query survives. With the plugin, a stream of corrections
follows, because only a cluster has remote shuffle blocks.

Prints one JSON line with the handler calls, each query's terminal error, the counters and the metrics page.
"""

from __future__ import annotations

import json
import sys
import time
import warnings
from dataclasses import asdict
from functools import partial
from pathlib import Path
from typing import Any

import requests

from tests.harness.corrections import corrections
from tests.harness.spark import (
    ROW,
    Feed,
    fast_settings,
    finish,
    metrics_page,
    rows,
    write_stream,
)
from tests.harness.waiting import eventually

HALTING = {"schema": 0x03, "parse": 0x05, "security": 0x08}
RETRIED = {"write": 0x09}
CATEGORIES = {
    "schema": "SCHEMA_MISMATCH",
    "parse": "PARSE_ERROR",
    "security": "SECURITY_ERROR",
    "write": "WRITE_ERROR",
}
ROWS = 40


def main(address: str, work: Path, plugin: bool = True) -> dict[str, Any]:
    """Triggers each refusal in turn and returns the results."""
    from questdb_sf.spark import counters, failure, on_error, on_event

    spark = session(work, plugin)
    errors: list[Any] = []
    events: list[Any] = []
    slow: list[Any] = []
    removed: list[Any] = []

    def raising(error: Any) -> None:
        raise ValueError(f"a handler that raises, at {error.category}")

    def sleeping(error: Any) -> None:
        slow.append(error)
        time.sleep(600)

    registrations = {
        "main": on_error(spark, errors.append),
        "raising": on_error(spark, raising),
        "sleeping": on_error(spark, sleeping, queue=2),
        "events": on_event(spark, events.append),
        "removed": on_error(spark, removed.append),
    }
    registrations["removed"].remove()
    told: dict[str, Any] = {"warnings": warnings_of_configure()}
    for name, status in {**(HALTING if plugin else {}), **RETRIED}.items():
        script(
            address,
            nack={
                "status": status,
                "message": f"scripted {name}",
                "table": name,
                "times": None if name in HALTING else 2,
            },
        )
        feed = Feed(work / f"feed-{name}", ROW)
        feed.add(rows(0, ROWS))
        query = write_stream(
            feed.stream(spark).repartition(2),
            work / f"checkpoint-{name}",
            {
                "addr": address,
                "table": name,
                "timestamp": "ts",
                "create_table": "true",
                "atomic": "off",
            },
        )
        if name in HALTING:
            eventually("the query ends", partial(ended, query))
            error = failure(query)
            told[name] = {
                "query": str(query.id),
                "code": str(error.code) if error else None,
                "exception": str(query.exception()),
            }
        else:
            query.processAllAvailable()
            told[name] = {"query": str(query.id), "code": None}
            written = counters(query)
            told["counters"] = asdict(written) | {"at": None}
            told["table"] = str(written)
            told["html"] = written._repr_html_()
        wanted = CATEGORIES[name]
        eventually(
            f"a handler hears of {wanted}",
            partial(heard, errors, wanted),
        )
        if name in RETRIED:
            query.stop()
    script(address, nack={"times": 0})
    eventually("a handler hears of the end", lambda: any(e.kind == "ended" for e in events))
    if not plugin:
        eventually("a handler hears of both refusals", lambda: len(errors) >= 2)

    def settled() -> tuple[dict[str, Any], list[Any], dict[str, Any]] | None:
        counts = {name: counts_of(one) for name, one in registrations.items()}
        # Each handler has its own thread, and a call is counted only after it ends.
        handled = {
            counts["main"]["delivered"],
            counts["raising"]["failed"],
            len(slow) + counts["sleeping"]["waiting"] + counts["sleeping"]["dropped"],
        }
        found = agreed(spark, errors, plugin)
        return (*found, counts) if found and handled == {len(found[1])} else None

    # Task attempts can still report errors after their query has ended.
    told["metrics"], heard_of, told["registrations"] = eventually(
        "handlers and the metrics page agree", settled
    )
    told["errors"] = [asdict(error) | {"at": error.at.isoformat()} for error in heard_of]
    told["events"] = sorted({event.kind for event in events})
    told["slow"] = len(slow)
    told["removed"] = len(removed)
    if plugin:
        write_corrections(spark, address, work)
    return told


def write_corrections(spark: Any, address: str, work: Path) -> None:
    """Writes two micro-batches to the table ``corrections``. The sink shuffles the second."""
    feed = Feed(work / "feed-corrections", "batch LONG")
    for batch in range(2):
        feed.add([{"batch": batch}])
    options = {"addr": address, "table": "corrections", "timestamp": "ts"}
    options |= {"create_table": "on", "dedup_keys": "k", "allow": "ROWS_MERGED"}
    frame = corrections(spark, feed.stream(spark))
    finish(write_stream(frame, work / "checkpoint-corrections", options, availableNow=True))


def warnings_of_configure() -> list[tuple[str, str]]:
    """Calls ``configure`` beside the running session, without and with the plugin."""
    from pyspark.sql import SparkSession

    from questdb_sf.spark import configure

    with warnings.catch_warnings(record=True) as caught:
        warnings.simplefilter("always", UserWarning)
        configure(SparkSession.Builder(), plugin=False)
        configure(SparkSession.Builder())
    return [(one.filename, str(one.message)) for one in caught if one.category is UserWarning]


def counts_of(registration: Any) -> dict[str, Any]:
    """Returns a registration's counts and state."""
    names = ("delivered", "failed", "dropped", "waiting", "last_failure", "active")
    return {name: getattr(registration, name) for name in names}


def ended(query: Any) -> bool:
    """Whether a query has ended."""
    return not query.isActive


def heard(errors: list[Any], category: str) -> bool:
    """Whether a handler received an error of this category."""
    return any(error.category == category for error in errors)


def session(work: Path, plugin: bool = True) -> Any:
    """Creates a Spark session the way a user would."""
    from pyspark.sql import SparkSession

    from questdb_sf.spark import configure

    builder = (
        SparkSession.builder.master("local-cluster[2,1,1024]")
        .appName("refusals")
        .config("spark.driver.memory", "1g")
        .config("spark.executor.memory", "512m")
        .config("spark.driver.host", "127.0.0.1")
        .config("spark.driver.bindAddress", "127.0.0.1")
        .config("spark.task.maxFailures", "3")
        .config("spark.ui.port", "0")
        .config("spark.ui.showConsoleProgress", "false")
        .config("spark.sql.session.timeZone", "UTC")
        .config("spark.sql.shuffle.partitions", "2")
        .config("spark.sql.warehouse.dir", str(work / "warehouse"))
        .config("spark.sql.streaming.pollingDelay", "100ms")
        .config(map=fast_settings())
    )
    spark = configure(builder, plugin=plugin).getOrCreate()
    spark.sparkContext.setLogLevel("ERROR")
    return spark


def script(address: str, **changes: Any) -> None:
    """Changes how the server behaves."""
    requests.post(f"http://{address}/qwp/script", json=changes, timeout=30).raise_for_status()


def agreed(spark: Any, errors: list[Any], plugin: bool) -> tuple[dict[str, Any], list[Any]] | None:
    """Returns the metrics page and the handler's errors if their counts agree, otherwise None."""
    page, heard_of = metrics_page(spark), list(errors)
    shown = [value for name, value in page.items() if name.endswith(".server_errors")]
    return (page, heard_of) if not plugin or len(heard_of) in shown else None


if __name__ == "__main__":
    # The interpreter must exit even though Spark is still running and one handler is asleep.
    told = main(sys.argv[1], Path(sys.argv[2]), "without" not in sys.argv[3:])
    print(json.dumps(told), flush=True)

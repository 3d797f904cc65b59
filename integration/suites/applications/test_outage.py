"""On a cluster without the plugin, a micro-batch waits on the driver, unless only executors have a route."""

from __future__ import annotations

import os
import re
import socket
from functools import partial
from pathlib import Path
from typing import Any

import pytest

from questdb_sf.errors import ErrorCode
from questdb_sf.spark import counters, failure
from tests.harness.remote import RemoteDriver
from tests.harness.servers import new_server, scriptable
from tests.harness.spark import batches_done, feed, keyed, rows, session, sink_metrics, write_stream
from tests.harness.standalone import Standalone
from tests.harness.waiting import PATIENCE_SECONDS, eventually

pytestmark = pytest.mark.nightly

SIZE = 10


def hosts(path: Path, *names: str) -> str:
    """Returns the JVM option that makes these the only names besides this host's own."""
    path.write_text(" ".join(["127.0.0.1", "localhost", socket.gethostname(), *names]) + "\n")
    return f"-Djdk.net.hosts.file={path}"


def is_watching(spark: Any) -> bool:
    """Whether the driver's watch has its connection, and waits for it to close."""
    threads = spark._jvm.Thread.getAllStackTraces().keySet().toArray()
    watches = (one for one in threads if one.getName() == "questdb-sf-watch")
    return any(at.getMethodName() == "tryAcquire" for one in watches for at in one.getStackTrace())


def application(work: Path) -> None:
    with new_server(work / "root") as server, Standalone(work / "cluster", 1, 1) as cluster:
        settings = {
            "spark.master": cluster.master,
            "spark.driver.defaultJavaOptions": hosts(work / "driver.hosts"),
            "spark.executor.extraJavaOptions": hosts(work / "executor.hosts", "inside"),
        }
        os.environ["DRIVER_ONLY"] = "secret"  # the worker has started without it
        spark = session("outage", work, settings=settings)

        source = feed(work / "in", 1, SIZE)
        options = keyed(f"inside:{server.port}", work, "ack", initial_connect="wait")
        query = write_stream(source.stream(spark), work / "no-route", options)
        query.processAllAvailable()
        server.assert_count("t", SIZE)
        unchecked = re.compile("unknown .*cannot be checked")
        eventually("audits keep failing", lambda: unchecked.match(counters(query).health))
        query.stop()

        lacking = options | {"token": "${env:DRIVER_ONLY}"}
        query = write_stream(source.stream(spark), work / "no-secret", lacking)
        eventually("the stream fails", lambda: not query.isActive)
        error = failure(query)
        assert error is not None and error.code is ErrorCode.SECRET_UNRESOLVED, error

        query = write_stream(source.stream(spark), work / "route", keyed(server.addr, work, "ack"))
        eventually("the first micro-batch", lambda: batches_done(query) == 1)
        eventually("the driver watches", lambda: is_watching(spark))
        server.kill()
        source.add(rows(SIZE, 2 * SIZE))
        eventually("the status names the server", lambda: server.addr in query.status["message"])
        assert counters(query).health.startswith("reconnecting")
        assert spark.range(10).count() == 10, "the only core is free"
        server.start()
        eventually("the second micro-batch", lambda: batches_done(query) == 2)
        server.assert_count("t", 2 * SIZE)

        if scriptable():  # the server dies under a running task, which reports nothing
            server.script(hold_acks=True)
            source.add(rows(2 * SIZE, 3 * SIZE))
            server.await_count("t", 3 * SIZE)
            server.kill()
            eventually("the status names it again", lambda: server.addr in query.status["message"])
            assert sink_metrics(query)["health"].startswith("reconnecting")
            server.start()
            eventually("the third micro-batch", lambda: batches_done(query) == 3)
            eventually("the ledger is checked again", lambda: counters(query).health == "ok")
        query.stop()
        spark.stop()


@pytest.mark.spark
def test_the_driver_waits_only_if_executors_would(tmp_path: Path) -> None:
    with RemoteDriver(tmp_path, partial(application, tmp_path)) as driver:
        driver.exit(3 * PATIENCE_SECONDS)

"""The environment for :mod:`.proof`: a Spark session, working servers, and ports without QWP."""

from __future__ import annotations

import tempfile
import threading
from collections.abc import Iterator
from contextlib import contextmanager
from dataclasses import dataclass
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from pathlib import Path
from typing import Any

from tests.harness import certificates
from tests.harness.ports import free_port
from tests.harness.server import ServerProcess
from tests.harness.spark import feed, write_stream
from tests.harness.testserver import TestServer

STREAM_SECONDS = 60
USER, PASSWORD = "loader", "correct-horse-7351"
COLUMNS = (
    "timestamp_micros(1704067200000000 + id) AS ts",
    "'Berlin' AS city",
    "id / 2 AS fare",
    "id AS n",
)
TABLE = "mistakes"
CREATE = (
    f"CREATE TABLE {TABLE} (ts TIMESTAMP, city SYMBOL, fare DOUBLE, n LONG)"
    " TIMESTAMP(ts) PARTITION BY DAY WAL"
)


@dataclass(frozen=True)
class Bench:
    """The session, servers and addresses that the mistakes use.

    ``guarded`` requires TLS (certificate in ``roots``) and a login. ``page`` and ``old`` both answer 404: ``page`` like
    a web server, ``old`` like a QuestDB without QWP.
    """

    spark: Any
    server: ServerProcess
    guarded: ServerProcess
    roots: Path
    page: str
    old: str
    dead: str
    work: Path

    def rows(self, *columns: str) -> Any:
        """Three rows in one partition; ``columns`` replace those of :data:`COLUMNS` with the same names."""
        named = {text.rsplit(" ", 1)[-1]: text for text in (*COLUMNS, *columns)}
        return self.spark.range(0, 3, 1, 1).selectExpr(*named.values())

    def save(self, frame: Any = None, **options: Any) -> None:
        """Runs a batch write. Options set to None are omitted."""
        writer = (self.rows() if frame is None else frame).write.format("questdb-sf")
        writer.mode("append").options(**self.options(options)).save()

    def read(self, **options: Any) -> None:
        """Reads all rows. Options set to None are omitted."""
        self.spark.read.format("questdb-sf").options(**self.options(options)).load().collect()

    def stream(self, **options: Any) -> None:
        """Runs a streaming query and raises its error. A query that is still running at the timeout is stopped."""
        work = Path(tempfile.mkdtemp(dir=self.work))
        frame = feed(work / "source", 1).stream(self.spark)
        mode = options.pop("mode", "append")
        if mode == "update":
            frame = frame.groupBy("name").count().selectExpr("name", "count", "now() AS ts")
        query = write_stream(frame, work / "checkpoint", self.options(options), mode)
        try:
            query.awaitTermination(STREAM_SECONDS)
        finally:
            query.stop()

    def options(self, changes: dict[str, Any]) -> dict[str, Any]:
        """Returns valid write options with ``changes`` applied."""
        chosen = {"addr": self.server.addr, "table": TABLE, "timestamp": "ts", **changes}
        return {name: value for name, value in chosen.items() if value is not None}

    def login(self, **changes: Any) -> dict[str, Any]:
        """Returns valid options for the guarded server with ``changes`` applied."""
        return {
            "addr": self.guarded.addr,
            "tls": "on",
            "tls_roots": str(self.roots),
            "username": USER,
            "password": PASSWORD,
            "create_table": "on",
            **changes,
        }

    def store(self, **changes: Any) -> dict[str, Any]:
        """Returns valid store mode options with ``changes`` applied."""
        slots = str(self.work / "slots")
        return {"commit_on": "store", "sf_dir": slots, "sender_id": "mistakes", **changes}


@contextmanager
def bench(spark: Any, server: ServerProcess, work: Path) -> Iterator[Bench]:
    """Sets up a :class:`Bench` around a session and a healthy server.

    A warm-up write keeps class loading out of the first mistake's time.
    """
    server.sql(CREATE)
    roots = certificates.make(work) / "roots.pem"
    guarded = TestServer(
        work / "guarded",
        *("--tls-keystore", str(work / "server.p12")),
        *("--tls-password", certificates.SERVER_PASSWORD),
        *("--user", USER, "--password", PASSWORD),
    )
    html = b"<!DOCTYPE html>\n<html><head><title>404 Not Found</title></head>\n<body>nginx</body></html>"
    with (
        guarded,
        not_found("text/html", html) as page,
        not_found("text/plain", b"Not Found") as old,
    ):
        dead = f"127.0.0.1:{free_port()}"
        made = Bench(spark, server, guarded, roots, page, old, dead, work)
        made.save()
        yield made


@contextmanager
def not_found(kind: str, body: bytes, port: int = 0) -> Iterator[str]:
    """Answers every GET with a 404 and yields the address. Port 0 picks a free port."""

    class Handler(BaseHTTPRequestHandler):
        def do_GET(self) -> None:
            self.send_response(404)
            self.send_header("Content-Type", kind)
            self.send_header("Content-Length", str(len(body)))
            self.end_headers()
            self.wfile.write(body)

        def log_message(self, format: str, *args: Any) -> None:
            pass

    with ThreadingHTTPServer(("127.0.0.1", port), Handler) as server:
        threading.Thread(target=server.serve_forever, daemon=True).start()
        yield f"127.0.0.1:{server.server_port}"
        server.shutdown()

"""Spark test helpers: a session with the sink's jar, sources with one file per micro-batch, and progress.

Spark logs to a file that tests can inspect.
"""

from __future__ import annotations

import json
import os
import sys
from collections.abc import Iterable, Iterator, Mapping, Sequence
from contextlib import contextmanager
from pathlib import Path
from typing import Any

import requests

from questdb_sf._trial import spark as local
from questdb_sf._trial.spark import end_writes as end_writes  # noqa: PLC0414
from tests.harness.class_archives import SHARED_SPARK_JVM
from tests.harness.waiting import PATIENCE_SECONDS, eventually

WITHOUT_GROUPS = "spark.questdb.disabledHooks", "groups"
"""The setting of a session whose large appends are staged."""

LOG_FORMAT = """
rootLogger.level = warn
rootLogger.appenderRef.file.ref = file
logger.sink.name = org.questdbsf
logger.sink.level = info
appender.file.type = File
appender.file.name = file
appender.file.fileName = {file}
appender.file.layout.type = PatternLayout
appender.file.layout.pattern = %d{{HH:mm:ss.SSS}} %p %X %c: %m%n%ex
"""


def fast_settings() -> dict[str, str]:
    """Settings that save CPU in parts of Spark that the sink does not touch."""
    import pyspark

    package = "org.apache.spark.sql.execution.streaming"
    if pyspark.__version__ >= "4.1":
        package += ".checkpointing"
    manager = f"{package}.FileSystemBasedCheckpointFileManager"
    return {
        # The default manager forks readlink several times for each file.
        "spark.sql.streaming.checkpointFileManagerClass": manager,
        "spark.python.daemon.module": "tests.harness.worker_daemon",
        "spark.executorEnv.PYTHONPATH": str(Path(__file__).resolve().parents[2]),
    }


def shared_settings() -> dict[str, str]:
    """:func:`fast_settings` for a session that runs thousands of tiny queries. Plans and rows stay the same."""
    return fast_settings() | {
        "spark.driver.defaultJavaOptions": SHARED_SPARK_JVM,
        "spark.driver.memory": "1280m",  # leaves 1 GB beside the young generation
        # By default, each sort, aggregation and broadcast allocates and clears megabytes.
        "spark.buffer.pageSize": "256k",
        "spark.broadcast.blockSize": "128k",
        "spark.sql.codegen.aggregate.fastHashMap.capacityBit": "10",
        "spark.sql.codegen.cache.maxEntries": "1000",
    }


def session(
    name: str,
    work: Path,
    cores: int = 2,
    settings: Mapping[str, str] | None = None,
    plugin: bool = True,
) -> Any:
    """Starts a Spark session in a new JVM with the installed package's jar. It logs to ``work/spark.log``.

    ``settings`` override the defaults below.
    """
    from questdb_sf.spark import configure

    work.mkdir(parents=True, exist_ok=True)
    os.environ["PYSPARK_PYTHON"] = os.environ["PYSPARK_DRIVER_PYTHON"] = sys.executable
    log_settings = work / "log4j2.properties"
    log_settings.write_text(LOG_FORMAT.format(file=work / "spark.log"), encoding="utf-8")
    builder = (
        local.builder(name, work, cores)
        .config("spark.driver.extraJavaOptions", f"-Dlog4j2.configurationFile=file:{log_settings}")
        .config("spark.driver.memory", "1g")
        .config("spark.ui.port", "0")
    )
    for key, value in (settings or {}).items():
        builder = builder.config(key, value)
    return configure(builder, plugin=plugin).getOrCreate()


@contextmanager
def time_zone(spark: Any, zone: str) -> Iterator[None]:
    """Sets the session's time zone for a block."""
    before = spark.conf.get("spark.sql.session.timeZone")
    spark.conf.set("spark.sql.session.timeZone", zone)
    try:
        yield
    finally:
        spark.conf.set("spark.sql.session.timeZone", before)


class Feed:
    """A directory of JSON files that a stream reads in the order they were added, one per micro-batch."""

    def __init__(self, directory: Path, schema: str) -> None:
        self.directory = directory
        self.schema = schema
        self._files = 0
        directory.mkdir(parents=True)

    def add(self, rows: Iterable[dict[str, Any]]) -> None:
        """Adds one micro-batch."""
        text = "".join(json.dumps(row) + "\n" for row in rows)
        name = f"{self._files:05d}.json"
        hidden = self.directory / f".{name}.tmp"
        hidden.write_text(text, encoding="utf-8")
        # The file source sorts by modification time, which may be coarse. Space the times to fix the order.
        stamp = 1_700_000_000 + 10 * self._files
        os.utime(hidden, (stamp, stamp))
        hidden.rename(self.directory / name)
        self._files += 1

    def stream(self, spark: Any) -> Any:
        """Returns the streaming DataFrame."""
        return (
            spark.readStream.schema(self.schema)
            .option("maxFilesPerTrigger", 1)
            .json(str(self.directory))
        )


ROW = "id LONG, name STRING, value DOUBLE, ts TIMESTAMP"
START_MICROS = 1_704_067_200_000_000
"""2024-01-01T00:00:00Z."""


def row(number: int, **changes: Any) -> dict[str, Any]:
    """Returns a row with schema :data:`ROW`. Every value is derived from ``number``."""
    seconds, millis = divmod(number, 1000)
    minutes, seconds = divmod(seconds, 60)
    return {
        "id": number,
        "name": f"name {number % 17}",
        "value": number / 8,
        "ts": f"2024-01-01T{minutes // 60:02d}:{minutes % 60:02d}:{seconds:02d}.{millis:03d}Z",
        **changes,
    }


def rows(first: int, last: int) -> list[dict[str, Any]]:
    """Rows ``first`` to ``last - 1``."""
    return [row(number) for number in range(first, last)]


def feed(directory: Path, batches: int, size: int = 50) -> Feed:
    """Creates a feed with ``batches`` micro-batches of schema :data:`ROW`."""
    made = Feed(directory, ROW)
    for batch in range(batches):
        made.add(rows(batch * size, (batch + 1) * size))
    return made


def differences(server: Any, table: str, total: int) -> list[str]:
    """Compares a table with rows 0 to ``total - 1``. Lists missing, duplicate, unexpected and differing rows."""
    server.settle(table)
    there = server.sql(f"SELECT id, name, value, ts FROM '{table}' ORDER BY id")
    found: dict[int, list[Any]] = {}
    for number, *values in there:
        found.setdefault(number, []).append(values)
    wrong = [f"{number} is missing" for number in range(total) if number not in found]
    for number, copies in found.items():
        wanted = row(number)
        if number >= total:
            wrong.append(f"{number} was never sent")
        if len(copies) > 1:
            wrong.append(f"{number} is there {len(copies)} times")
        for name, value, ts in copies:
            same = (name, value, ts[:23] + "Z") == (wanted["name"], wanted["value"], wanted["ts"])
            if not same:
                wrong.append(f"{number} is {(name, value, ts)}")
    return wrong


def assert_written(server: Any, table: str, total: int) -> None:
    """Asserts that a table ends up with rows 0 to ``total - 1``, each once and unchanged."""
    server.await_count(table, total)
    assert differences(server, table, total) == []


def missing(server: Any, table: str, total: int) -> list[str]:
    """Like :func:`differences`, but allows duplicates. Use it for tables without dedup keys."""
    return [text for text in differences(server, table, total) if not text.endswith(" times")]


def write_stream(
    frame: Any, checkpoint: Path, options: dict[str, Any], mode: str = "append", **trigger: Any
) -> Any:
    """Starts a query that writes to the sink. Without a trigger, micro-batches run as soon as data arrives."""
    writer = (
        frame.writeStream.format("questdb-sf")
        .options(**options)
        .option("checkpointLocation", str(checkpoint))
        .outputMode(mode)
    )
    return (writer.trigger(**trigger) if trigger else writer).start()


def keyed(addr: str, slots: Path, commit_on: str, **more: Any) -> dict[str, Any]:
    """Returns options for a table ``t`` with dedup keys, so that replayed rows appear once."""
    chosen = {
        "addr": addr,
        "table": "t",
        "timestamp": "ts",
        "create_table": "true",
        "dedup_keys": "ts,id",
        "commit_on": commit_on,
        "reconnect_max_backoff_millis": "500",
    }
    if commit_on == "store":
        chosen |= {"sf_dir": str(slots), "sf_min_free_bytes": "64m"}
    return chosen | more


def both_modes(addr: str, slots: Path, **more: Any) -> dict[str, dict[str, Any]]:
    """Returns :func:`keyed` options for two queries, whose names and tables are ``ack`` and ``store``."""
    return {mode: keyed(addr, slots, mode, table=mode, **more) for mode in ("ack", "store")}


def rows_received(server: Any, tables: Iterable[str]) -> list[int]:
    """Returns the number of rows that a test server has received for each table, including duplicates."""
    counted = server.counters()["tables"]
    return [counted[table]["rows_received"] if table in counted else 0 for table in tables]


def finish(query: Any, seconds: float = PATIENCE_SECONDS) -> None:
    """Waits for a query to end and raises its error, if any."""
    if not query.awaitTermination(seconds):
        progress = query.lastProgress
        query.stop()
        raise AssertionError(f"the query did not end within {seconds} s; last progress {progress}")


def await_acknowledged(spark: Any) -> None:
    """Waits until the server has acknowledged all rows that the running queries have committed."""
    from questdb_sf.spark import counters

    eventually(
        "all rows are acknowledged",
        lambda: not any(counters(query).undelivered_rows for query in spark.streams.active),
    )


def recent_progress(query: Any) -> list[dict[str, Any]]:
    """``query.recentProgress`` for polling: on Spark 4, PySpark makes a call into the JVM for each field."""
    return [json.loads(progress.json()) for progress in query._jsq.recentProgress()]


def last_progress(query: Any) -> dict[str, Any] | None:
    """``query.lastProgress`` for polling; see :func:`recent_progress`."""
    progress = query._jsq.lastProgress()
    return None if progress is None else dict(json.loads(progress.json()))


def batches_done(query: Any) -> int:
    """Counts the non-empty micro-batches that a query finished in this run. Raises the query's error, if any."""
    if (error := query.exception()) is not None:
        raise error
    return len([p for p in recent_progress(query) if p["numInputRows"] > 0])


def files_logged(checkpoint: Path, log: str) -> int:
    """Counts the :class:`Feed` files covered by Spark's ``offsets`` or ``commits`` log.

    A micro-batch normally covers one file. It covers two after a kill between the writes to the source's log and the
    query's log.
    """
    offset = offset_logged(checkpoint, log)
    return 0 if offset is None else int(offset["logOffset"]) + 1


def offset_logged(checkpoint: Path, log: str) -> Any:
    """Returns the source's offset for the last micro-batch in the ``offsets`` or ``commits`` log, or None."""
    try:
        names = [entry.name for entry in (checkpoint / log).iterdir()]
        last = max((int(name) for name in names if name.isdigit()), default=None)
        if last is None:
            return None
        offsets = (checkpoint / "offsets" / str(last)).read_text(encoding="utf-8")
    except FileNotFoundError:
        return None
    return json.loads(offsets.splitlines()[-1])


def sink_metrics(query: Any) -> dict[str, str]:
    """Returns the sink metrics from the query's last progress report."""
    progress = last_progress(query)
    return dict(progress["sink"].get("metrics") or {}) if progress else {}


def metric(query: Any, name: str) -> int:
    """Returns a counter or gauge from the last progress report, or 0 before the first report."""
    return int(sink_metrics(query).get(name, 0))


def metrics_page(spark: Any) -> dict[str, int]:
    """The plugin's counters and gauges in /metrics/json, by their full names."""
    port = spark.sparkContext.uiWebUrl.rsplit(":", 1)[1]
    answer = requests.get(f"http://127.0.0.1:{port}/metrics/json/", timeout=60)
    answer.raise_for_status()
    page = answer.json()
    return {
        name: int(one[field])
        for kind, field in (("counters", "count"), ("gauges", "value"))
        for name, one in page[kind].items()
        if ".SfPlugin." in name
    }


def live_metrics(spark: Any, *names: str) -> list[int]:
    """Current values of metrics, with a local master. A query's progress is only as new as its last micro-batch."""
    page = metrics_page(spark)
    return [page[f"spark.driver.plugin.org.questdbsf.spark.SfPlugin.{name}"] for name in names]


def sql_tab(spark: Any, after: int) -> list[dict[str, Any]]:
    """Fetches the SQL tab's executions with ids above ``after`` from the REST API."""
    ids = [number for number in _execution_ids(spark) if number > after]
    return [_sql_api(spark, f"/{number}", details="true") for number in ids]


def _execution_ids(spark: Any) -> list[int]:
    spark.sparkContext._jsc.sc().listenerBus().waitUntilEmpty(int(PATIENCE_SECONDS * 1000))
    return [execution["id"] for execution in _sql_api(spark, "", details="false")]


def _sql_api(spark: Any, path: str, details: str) -> Any:
    context = spark.sparkContext
    # The UI's URL may have a host name that does not resolve here.
    port = context.uiWebUrl.rsplit(":", 1)[1]
    answer = requests.get(
        f"http://127.0.0.1:{port}/api/v1/applications/{context.applicationId}/sql{path}",
        params={"details": details, "planDescription": details, "length": "100000"},
        timeout=60,
    )
    answer.raise_for_status()
    return answer.json()


def await_sql_tab(spark: Any, after: int, written: int) -> list[dict[str, Any]]:
    """Like :func:`sql_tab`, once it shows at least ``written`` rows. Spark sums metrics in the background."""
    eventually(
        f"{written} rows in the SQL tab",
        lambda: sql_tab_total(sql_tab(spark, after), "rows written") >= written,
    )
    return sql_tab(spark, after)


def last_execution(spark: Any) -> int:
    """Returns the highest execution id in the SQL tab, or -1 if the tab is empty."""
    return max(_execution_ids(spark), default=-1)


def sql_tab_total(executions: Sequence[dict[str, Any]], name: str) -> int:
    """Sums a sink metric over executions. ``name`` is the metric's label in the SQL tab."""
    total = 0
    for execution in executions:
        for node in execution["nodes"]:
            for shown in node["metrics"]:
                if shown["name"] == name:
                    total += int(shown["value"].split("\n")[-1].split(" ")[0].replace(",", ""))
    return total


def assert_refused(error: BaseException, code: str, *values: str) -> None:
    """Asserts that Spark's exception carries the sink's error with this code, and that it names these values."""
    from questdb_sf.spark import failure

    found = failure(error)
    assert found is not None, error
    assert found.code == code, found
    assert [value for value in values if value not in found.message] == [], found

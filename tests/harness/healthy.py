"""Checks that an example or a snippet of the manual leaves no failure in Spark, and no undeclared warning.

A snippet declares codes in its marker, and an example as ``[CODE]`` in a comment. What only the test causes, the test
excuses with patterns that are searched in each line, usually codes.
"""

from __future__ import annotations

import json
import logging
import re
import warnings
from collections.abc import Collection, Iterable, Iterator
from contextlib import contextmanager
from logging.handlers import BufferingHandler
from pathlib import Path
from typing import Any

from tests.harness.sources import REPOSITORY
from tests.harness.waiting import PATIENCE_SECONDS

CODES = frozenset(
    re.findall(r"^\| `(\w+)` <a", (REPOSITORY / "docs/warnings.md").read_text("utf-8"), re.M)
)
_CODE = re.compile(rf"\[({'|'.join(CODES)})\]")
_INFO = re.compile(r"\S+ INFO ")
_TROUBLE = re.compile(
    r"\b(?:WARN|WARNING|ERROR) (?:\{.*?\} )?(?:org\.questdbsf|questdb_sf)|Lost task"
)
SLOW_STEP = re.compile(r"org\.questdbsf\S*\.(?:StepLog|NoProgressLog)\b")
"""These loggers report each wait of ten seconds, so their lines depend on the machine's speed."""
_LOG_SETTINGS = """
rootLogger.level = warn
rootLogger.appenderRef.console.ref = console
appender.console.type = Console
appender.console.name = console
appender.console.target = SYSTEM_ERR
appender.console.layout.type = PatternLayout
appender.console.layout.pattern = %d{HH:mm:ss.SSS} %p %c: %m%n%ex
"""
"""Spark's default layout omits the logger's package, which tells the connector's lines from Spark's."""


def codes(text: str) -> set[str]:
    """Returns the warning codes that an example declares, or that a log contains."""
    return {
        code for line in text.splitlines() if not _INFO.match(line) for code in _CODE.findall(line)
    }


def complaints(
    log: str, declared: Collection[str] = (), excused: Collection[str] = ()
) -> list[str]:
    """Returns the lines with an undeclared code, a lost task, or a warning or error without a code."""

    def is_wrong(line: str) -> bool:
        if found := codes(line):
            return not found.issubset(declared)
        return bool(_TROUBLE.search(line)) and not SLOW_STEP.search(line)

    return _without(excused, filter(is_wrong, log.splitlines()))


def _without(excused: Collection[str], lines: Iterable[str]) -> list[str]:
    return [line for line in lines if not any(re.search(one, line) for one in excused)]


def missing(log: str, declared: Iterable[str]) -> list[str]:
    """Returns a complaint for each declared code that the log lacks."""
    return [f"{code} is declared, but did not occur" for code in sorted({*declared} - codes(log))]


def assert_none(found: list[str]) -> None:
    assert not found, "\n".join(["a healthy program must look healthy:", *found])


class Application:
    """Watches a program in another process, whichever way it starts Spark, if it does."""

    def __init__(self, folder: Path) -> None:
        self._events = folder / "events"
        self._events.mkdir(parents=True)
        self._log_settings = folder / "log4j2.properties"
        self._log_settings.write_text(_LOG_SETTINGS, encoding="utf-8")

    def environment(self, given: dict[str, str], *, is_pipeline: bool = False) -> dict[str, str]:
        """Adds the options with which Spark writes a plain event log, and names its loggers in full.

        ``spark-pipelines`` passes only some of its settings on to the JVM that its Python starts, and with more
        settings it may lose the jar. So there, the event log's settings go to the second JVM directly.
        """
        settings = [
            "spark.eventLog.enabled=true",
            f"spark.eventLog.dir={self._events.as_uri()}",
            "spark.eventLog.compress=false",
            "spark.eventLog.rolling.enabled=false",
        ]
        properties = [f"log4j2.configurationFile={self._log_settings.as_uri()}"]
        if is_pipeline:
            arguments = "".join(f"--conf {one} " for one in settings)
            given = given | {"PYSPARK_SUBMIT_ARGS": f"{arguments}pyspark-shell"}
        else:
            properties += settings
        options = [given.get("JDK_JAVA_OPTIONS", ""), *(f"-D{one}" for one in properties)]
        return given | {"JDK_JAVA_OPTIONS": " ".join(options)}

    def failed_jobs(self) -> list[tuple[int, str]]:
        """Returns the start of each failed job, in milliseconds since the epoch, and a complaint.

        A failed stage or task either fails its job or logs "Lost task".
        """
        failed = []
        for file in self._events.glob("[!.]*"):
            started = {}
            # The last line of a killed application may be incomplete.
            for line in file.read_bytes().split(b"\n")[:-1]:
                if line.startswith(b'{"Event":"SparkListenerJob'):
                    event = json.loads(line)
                    job, result = event["Job ID"], event.get("Job Result")
                    if result is None:
                        started[job] = event["Submission Time"]
                    elif result["Result"] != "JobSucceeded":
                        reason = result["Exception"]["Message"].partition("\n")[0]
                        failed.append((started[job], f"job {job} failed: {reason}"))
        return failed

    def check(
        self, log: str, declared: Collection[str] = (), excused: Collection[str] = ()
    ) -> None:
        """Checks the program after it has ended. ``log`` is its output."""
        jobs = _without(excused, (complaint for _, complaint in self.failed_jobs()))
        assert_none(jobs + complaints(log, declared, excused) + missing(log, declared))


@contextmanager
def python_warnings() -> Iterator[list[str]]:
    """Gives a list that has, after the block, the warnings and the package's log records as lines."""
    lines: list[str] = []
    handler, logger = BufferingHandler(2**31), logging.getLogger("questdb_sf")
    logger.addHandler(handler)
    try:
        with warnings.catch_warnings(record=True) as caught:
            warnings.simplefilter("always")
            yield lines
    finally:
        logger.removeHandler(handler)
    lines += [str(one.message) for one in caught]
    lines += [f"{one.levelname} {one.name}: {one.getMessage()}" for one in handler.buffer]


@contextmanager
def healthy(spark: Any, program: str, *excused: str) -> Iterator[None]:
    """Checks a block that runs ``program`` in the shared Spark session, unless the block raises.

    A declared code need not occur, because it may depend on the input, or come only once in a process.
    """
    context, file = spark._jsc.sc(), spark.work / "spark.log"
    first_job, begin = context.dagScheduler().numTotalJobs(), file.stat().st_size
    with python_warnings() as lines:
        yield
    jobs = _without(excused, _failed_jobs(spark, first_job))
    with file.open(encoding="utf-8", errors="replace") as log:
        log.seek(begin)
        said = "\n".join([log.read(), *lines])
    assert_none(jobs + complaints(said, codes(program), excused))


def _failed_jobs(spark: Any, first: int) -> Iterator[str]:
    """Asks the store behind the Jobs tab, which lists the newest job first."""
    context, java = spark._jsc.sc(), spark._jvm
    context.listenerBus().waitUntilEmpty(int(PATIENCE_SECONDS * 1000))
    failed = java.java.util.Collections.singletonList(
        java.org.apache.spark.JobExecutionStatus.FAILED
    )
    jobs = context.statusStore().jobsList(failed).iterator()
    while jobs.hasNext() and (job := jobs.next()).jobId() >= first:
        yield f"job {job.jobId()} failed: {job.name().splitlines()[0]}"

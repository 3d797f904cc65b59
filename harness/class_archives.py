"""Archives of the classes that a JVM loads (class data sharing): with one, Spark and the test server take a third to a
half less processor time until they are up, most of which goes into loading classes.

``python -m harness.class_archives spark server`` makes them in ``build/class-archives``, for the Spark of that Python
and for the jars that are there. A JVM that finds other jars, or another Java, goes on without; so do tests where none
was made.
"""

from __future__ import annotations

import os
import sys
import tempfile
from collections.abc import Callable
from pathlib import Path

REPOSITORY = Path(__file__).resolve().parents[1]
ARCHIVES = REPOSITORY / "build/class-archives"
SHORT_LIVED_JVM = (
    "-XX:TieredStopAtLevel=1 -XX:+UseSerialGC -XX:MetaspaceSize=256m -XX:ReservedCodeCacheSize=256m"
)
"""For Spark and servers, which live for seconds here: half of their time went into the compiler for long runs."""
_QUIET = ["-Xlog:cds=off", "-Xlog:cds+dynamic=off"]


def options(name: str) -> list[str]:
    """Java's options for the archive ``server`` or ``spark``; none where it was not made."""
    archive = _archive(name)
    return [f"-XX:SharedArchiveFile={archive}", *_QUIET] if archive.is_file() else []


def use_in_children() -> None:
    """Gives Java programs that this process starts the options for short runs, unless the environment has others."""
    os.environ.setdefault("JDK_JAVA_OPTIONS", " ".join([SHORT_LIVED_JVM, *options("spark")]))


def _archive(name: str) -> Path:
    """Its file; each Python has a Spark of its own."""
    return ARCHIVES / (f"spark-{Path(sys.prefix).name}.jsa" if name == "spark" else f"{name}.jsa")


def make(name: str) -> None:
    """Starts the program, has it do what is typical, and ends it: then the JVM writes down what it has loaded."""
    archive = _archive(name)
    archive.parent.mkdir(parents=True, exist_ok=True)
    archive.unlink(missing_ok=True)
    with tempfile.TemporaryDirectory() as work:
        _PROGRAMS[name](Path(work), " ".join([f"-XX:ArchiveClassesAtExit={archive}", *_QUIET]))
    if not archive.is_file():
        raise SystemExit(f"{archive} was not written: tests start their JVMs without it")


def _server(work: Path, recorded: str) -> None:
    from harness.testserver import TestServer

    settings = {"JDK_JAVA_OPTIONS": f"{SHORT_LIVED_JVM} {recorded}"}
    with TestServer(work / "root", environment=settings) as server:
        server.sql("CREATE TABLE t (ts TIMESTAMP, x INT) TIMESTAMP(ts) PARTITION BY DAY WAL")
        server.sql("INSERT INTO t VALUES (0, 1)")
        server.await_count("t", 1)


def _spark(work: Path, recorded: str) -> None:
    from pyspark import SparkContext

    from harness.spark import session

    os.environ["JDK_JAVA_OPTIONS"] = SHORT_LIVED_JVM
    spark = session("classes", work / "spark", settings={"spark.driver.extraJavaOptions": recorded})
    rows = spark.range(100).selectExpr("id", "string(id) AS text", "timestamp_seconds(id) AS ts")
    rows.groupBy("text").count().collect()
    rows.write.json(str(work / "json"))
    stream = spark.readStream.schema(rows.schema).json(str(work / "json")).writeStream
    stream.option("checkpointLocation", str(work / "checkpoint")).foreachBatch(_nothing)
    stream.trigger(availableNow=True).start().awaitTermination()
    spark.stop()
    gateway = SparkContext._gateway
    gateway.shutdown()
    gateway.proc.stdin.close()  # at whose end the JVM ends
    gateway.proc.wait(120)


def _nothing(frame: object, batch: int) -> None:
    """What a stream calls."""


_PROGRAMS: dict[str, Callable[[Path, str], None]] = {"server": _server, "spark": _spark}

if __name__ == "__main__":
    for program in sys.argv[1:]:
        make(program)

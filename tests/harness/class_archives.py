"""Makes the JVMs of tests start faster, with options for short runs and archives of their classes (class data sharing).

``python -m tests.harness.class_archives spark server engine`` writes the archives to ``build/class-archives``, for the
Spark of that Python and the current jars. An archive saves a third to a half of the start-up time. A JVM ignores an
archive that was made for other jars or another Java, and tests run without one too.
"""

from __future__ import annotations

import json
import os
import re
import subprocess
import sys
import tempfile
from collections.abc import Callable
from pathlib import Path

REPOSITORY = Path(__file__).resolve().parents[2]
ARCHIVES = REPOSITORY / "build/class-archives"
_LINUX = ["-XX:+UseTransparentHugePages"]
SHORT_LIVED_JVM = " ".join(
    [
        *("-XX:TieredStopAtLevel=1", "-XX:-Inline", "-XX:ReservedCodeCacheSize=256m"),
        *("-XX:+UseSerialGC", "-Xmn32m", "-XX:MaxTenuringThreshold=1", "-XX:MetaspaceSize=512m"),
        *("-XX:+UnlockDiagnosticVMOptions", "-XX:ArchiveRelocationMode=0"),
        "-XX:CompileThresholdScaling=3",
        *(_LINUX if sys.platform == "linux" else []),
    ]
)
"""For Spark and servers, which live for seconds here: the cheapest compilation and fewer page faults."""
SHARED_SPARK_JVM = "-XX:+Inline -Xms1g -Xmn256m"
"""Overrides for the shared session, which lives for minutes. Inlining pays off there, and so do rarer collections."""
_QUIET = ["-Xlog:cds=off", "-Xlog:cds+dynamic=off"]


def options(name: str) -> list[str]:
    """The Java options that use the archive ``server``, ``spark`` or ``engine``; none if it does not exist."""
    archive = _archive(name)
    return [f"-XX:SharedArchiveFile={archive}", *_QUIET] if archive.is_file() else []


def use_in_children() -> None:
    """Gives Java programs that this process starts the options for short runs, unless the environment has others."""
    os.environ.setdefault("JDK_JAVA_OPTIONS", " ".join([SHORT_LIVED_JVM, *options("spark")]))
    os.environ.setdefault("SPARK_LOCAL_IP", "127.0.0.1")
    os.environ.setdefault("QUESTDB_SF_JVM_OPTIONS", "-XX:TieredStopAtLevel=1 -XX:+UseSerialGC")


def engine_environment() -> dict[str, str]:
    """The variables that give the commands and ``Sender`` the engine's archive. It takes the place of Spark's."""
    names = ("JDK_JAVA_OPTIONS", "QUESTDB_SF_JVM_OPTIONS")
    return {name: " ".join([os.environ[name], *options("engine")]) for name in names}


def _archive(name: str) -> Path:
    """The archive's file. Each virtual environment has its own Spark, and its own path to the engine."""
    return ARCHIVES / ("server.jsa" if name == "server" else f"{name}-{Path(sys.prefix).name}.jsa")


def _made_for(name: str) -> Path:
    """A file that changes when the archive's classes do."""
    from questdb_sf._engine.jar import jar_path
    from tests.harness.testserver import jar

    if name == "spark":
        return Path(sys.prefix, ".made-from")
    return jar_path() if name == "engine" else jar()


def make(name: str) -> None:
    """Unless the archive is current, runs a typical workload and archives the classes that it loaded."""
    archive = _archive(name)
    if archive.is_file() and archive.stat().st_mtime > _made_for(name).stat().st_mtime:
        return
    archive.parent.mkdir(parents=True, exist_ok=True)
    archive.unlink(missing_ok=True)
    with tempfile.TemporaryDirectory() as work:
        _PROGRAMS[name](Path(work), archive)
    if not archive.is_file():
        raise SystemExit(f"{archive} was not written: tests start their JVMs without it")


def _written_at_exit(archive: Path) -> str:
    return " ".join([f"-XX:ArchiveClassesAtExit={archive}", *_QUIET])


def _server(work: Path, archive: Path) -> None:
    from tests.harness.testserver import TestServer

    settings = {"JDK_JAVA_OPTIONS": f"{SHORT_LIVED_JVM} {_written_at_exit(archive)}"}
    with TestServer(work / "root", environment=settings) as server:
        server.sql("CREATE TABLE t (ts TIMESTAMP, x INT) TIMESTAMP(ts) PARTITION BY DAY WAL")
        server.sql("INSERT INTO t VALUES (0, 1)")
        server.await_count("t", 1)


def _engine(work: Path, archive: Path) -> None:
    """Each command has a JVM of its own, so a further JVM archives the classes that all of them have listed."""
    from questdb_sf import dead_letters
    from questdb_sf._engine import commands
    from tests.harness.slotfiles import make_slot
    from tests.harness.testserver import TestServer

    letter = {"table": "t", "reason": "", "row": {"n": 1, "ts": "2024-01-01T00:00:00Z"}}
    (work / "letters").mkdir()
    (work / "letters/rows-1.jsonl").write_text(json.dumps(letter) + "\n", encoding="utf-8")
    os.environ["JDK_JAVA_OPTIONS"] = SHORT_LIVED_JVM
    with TestServer(work / "root") as server:
        server.sql("CREATE TABLE t (ts TIMESTAMP, n LONG) TIMESTAMP(ts) PARTITION BY DAY WAL")
        os.environ["JDK_JAVA_OPTIONS"] += f" -XX:DumpLoadedClassList={work}/%p.classes"
        target = f"ws::addr={server.addr};sf_min_free_bytes=0;"
        commands.drain(make_slot(work / "sf", (0, 3)), target, any_target=True)
        dead_letters.replay(work / "letters", server.addr)
    del os.environ["JDK_JAVA_OPTIONS"]
    listed = "".join(file.read_text(encoding="utf-8") for file in work.glob("*.classes"))
    # A newer Java numbers the classes of each list, and the numbers would clash.
    lines = dict.fromkeys(re.sub(r" id: .*", "", listed).splitlines(keepends=True))
    (work / "all").write_text("".join(lines), encoding="utf-8")
    dump = [f"-XX:SharedClassListFile={work / 'all'}", f"-XX:SharedArchiveFile={archive}", *_QUIET]
    subprocess.run([commands.java(), "-Xshare:dump", *dump, "-cp", _made_for("engine")], check=True)


def _spark(work: Path, archive: Path) -> None:
    """Does not load the sink, so that it can run while the jars are built."""
    from pyspark import SparkContext
    from pyspark.sql import SparkSession

    os.environ["JDK_JAVA_OPTIONS"] = SHORT_LIVED_JVM
    os.environ["PYSPARK_PYTHON"] = sys.executable
    os.environ["SPARK_LOCAL_IP"] = "127.0.0.1"
    settings = {
        "spark.driver.extraJavaOptions": _written_at_exit(archive),
        "spark.driver.host": "127.0.0.1",
        "spark.ui.port": "0",
        "spark.ui.showConsoleProgress": "false",
        "spark.sql.shuffle.partitions": "2",
        "spark.sql.warehouse.dir": str(work / "warehouse"),
    }
    spark = SparkSession.builder.master("local[2]").config(map=settings).getOrCreate()
    rows = spark.range(100).selectExpr("id", "string(id) AS text", "timestamp_seconds(id) AS ts")
    rows.groupBy("text").count().collect()
    rows.repartition(2).write.format("noop").mode("append").save()
    rows.write.json(str(work / "json"))
    stream = spark.readStream.schema(rows.schema).json(str(work / "json")).writeStream
    stream.option("checkpointLocation", str(work / "checkpoint")).format("noop")
    stream.trigger(availableNow=True).start().awaitTermination()
    spark.stop()
    gateway = SparkContext._gateway
    gateway.shutdown()
    gateway.proc.stdin.close()  # The JVM exits when its input ends.
    gateway.proc.wait(120)


_PROGRAMS: dict[str, Callable[[Path, Path], None]] = {
    "engine": _engine,
    "server": _server,
    "spark": _spark,
}

if __name__ == "__main__":
    for program in sys.argv[1:]:
        make(program)

"""What each version of Spark does in ``make test-versions``: ``job.py write|connect TASK``, with the task as JSON."""

from __future__ import annotations

import contextlib
import hashlib
import io
import json
import sys
from dataclasses import replace
from pathlib import Path
from typing import Any

import requests

sys.path.insert(0, str(Path(__file__).resolve().parents[3]))

from tests.harness.database import QuestDb
from tests.harness.servers import scriptable
from tests.harness.ways import (
    columns_for,
    converted,
    creating,
    load,
    read_differences,
    source_of,
)

FILES = 5
LIMIT_SECONDS = 420
COLUMNS = {
    name: replace(kind, values=[value for value in kind.values if len(repr(value)) < 200])
    for name, kind in columns_for("spark", made=True).items()
}
"""Every kind, without the values that would make 100,000 rows too large."""


def write(task: dict[str, str]) -> None:
    """Runs the batch write and the stream in one version's Python, then :func:`conclude`."""
    from questdb_sf.spark import counters
    from tests.harness.spark import finish, session, write_stream

    spark = session("versions", Path(task["work"]), cores=2)
    rows, files = int(task["rows"]), f"{task['work']}/source"
    source = source_of(spark, COLUMNS, rows)
    source.write.option("maxRecordsPerFile", -(-rows // FILES)).parquet(files)
    options = {"addr": task["addr"], "timestamp": "ts", **creating(COLUMNS)}
    writer = (
        converted(spark.read.parquet(files), COLUMNS)
        .write.format("questdb-sf")
        .mode("append")
        .options(**options)
    )
    writer.option("table", task["batch"]).save()
    stream = spark.readStream.schema(source.schema).option("maxFilesPerTrigger", 1)
    query = write_stream(
        converted(stream.parquet(files), COLUMNS),
        Path(task["work"]) / "checkpoint",
        {**options, "table": task["stream"]},
        availableNow=True,
    )
    finish(query, LIMIT_SECONDS)
    counted = counters(query).rows_written
    # Only the test server can be told to refuse a frame.
    refusals = refuse_once(spark, task) if scriptable() else 0
    conclude(spark, task, refusals=refusals, counted=counted, shown=shown_in_ui(spark, query))


def shown_in_ui(spark: Any, query: Any) -> list[int]:
    """The stream's rows in the tab "QuestDB", and whether the SQL tab has the driver's count of frames."""
    from tests.harness import tab
    from tests.harness.spark import sql_tab, sql_tab_total

    rows = tab.fetch(spark).writes[str(query.id)].values["rows_written"]
    return [rows, sql_tab_total(sql_tab(spark, -1), "frames acknowledged") > 0]


def refuse_once(spark: Any, task: dict[str, str]) -> int:
    """Has a table's first frame refused once. Counts the errors that reach a handler with that frame's rows."""
    from questdb_sf.spark import on_error
    from tests.harness.waiting import eventually

    errors: list[Any] = []
    on_error(spark, errors.append)
    nack = {"status": 9, "message": "not now", "table": task["refused"], "times": 1}
    script = f"http://{task['addr']}/qwp/script"
    requests.post(script, json={"nack": nack}, timeout=30).raise_for_status()
    few = spark.range(10).selectExpr("id", "timestamp_seconds(id) AS ts").coalesce(1)
    few.write.format("questdb-sf").mode("append").options(
        addr=task["addr"], table=task["refused"], timestamp="ts", create_table="true"
    ).save()
    told = eventually("a handler is told", lambda: list(errors))
    return sum((e.table, e.row_range) == (task["refused"], (1, 10)) for e in told)


def connect(task: dict[str, str]) -> None:
    """Reads and uses the catalog through a local Spark Connect server."""
    from pyspark.sql import SparkSession

    from questdb_sf.spark import configure

    conclude(configure(SparkSession.builder.remote("local[2]")).getOrCreate(), task)


def conclude(spark: Any, task: dict[str, str], **more: Any) -> None:
    """Reads, uses the catalog and stops the session. Prints the problems, and the version and jar used."""
    import pyspark

    from questdb_sf.spark import jar_path

    server = QuestDb()
    server.port = int(task["port"])
    problems = read(load(spark, server, table=task["batch"]), int(task["rows"]))
    problems += use_catalog(spark, server) + keep_days(spark, server) + parse(spark)
    spark.stop()
    jar = hashlib.sha256(jar_path().read_bytes()).hexdigest()
    print(json.dumps({"spark": pyspark.__version__, "jar": jar, "problems": problems, **more}))


def read(frame: Any, rows: int) -> list[str]:
    """Checks every value of a table, a pushed filter and the count."""
    problems = read_differences(frame, COLUMNS, range(rows))
    filtered = frame.where("n < 20 AND a_int <> 0 AND a_symbol <> 'plain'")
    kept = [
        n
        for n in range(min(rows, 20))
        if COLUMNS["a_int"].at(n) not in (0, None)
        and COLUMNS["a_symbol"].at(n) not in ("plain", None)
    ]
    problems += read_differences(filtered, COLUMNS, kept)
    with contextlib.redirect_stdout(io.StringIO()) as plan:
        filtered.select("n").explain()
    if '"n" <= 19' not in plan.getvalue() or "Filter (" in plan.getvalue():
        problems.append(f"the filter is not pushed: {plan.getvalue()}")
    if (counts := (frame.count(), filtered.count())) != (rows, len(kept)):
        problems.append(f"the counts are {counts}")
    return problems


def parse(spark: Any) -> list[str]:
    """Parses a good, a bad and a null message."""
    from questdb_sf.spark import parse_messages

    frame = spark.sql("""SELECT * FROM VALUES (1, '{"at": 1767225600}'), (2, '{}'), (3, NULL)""")
    options = {"json_column": "COL2", "json_schema": "at TIMESTAMP", "timestamp": "at"}
    parsed = parse_messages(frame, options).selectExpr("col1", "unix_seconds(at)", "sf_message")
    found = sorted(map(tuple, parsed.collect()))
    return [] if found == [(1, 1767225600, None), (2, None, "{}")] else [f"the parser gave {found}"]


def use_catalog(spark: Any, server: QuestDb) -> list[str]:
    """Creates, fills, reads and drops a table in Spark SQL."""
    spark.conf.set("spark.sql.catalog.questdb", "org.questdbsf.spark.QuestDbCatalog")
    spark.conf.set("spark.sql.catalog.questdb.addr", server.addr)
    spark.sql(
        "CREATE TABLE questdb.quotes (name STRING, price DOUBLE, ts TIMESTAMP) PARTITIONED BY (days(ts))"
    )
    spark.sql(
        "INSERT INTO questdb.quotes VALUES ('a', 1.5, timestamp_seconds(1)), ('b', 2.5, timestamp_seconds(2))"
    )
    selected = spark.sql(
        "SELECT price, unix_seconds(ts) FROM questdb.quotes WHERE name = 'b'"
    ).collect()
    stored = server.sql("SELECT name, price FROM quotes")
    spark.sql("DROP TABLE questdb.quotes")
    left = server.sql("SELECT table_name FROM tables() WHERE table_name = 'quotes'")
    found = ([tuple(row) for row in selected], stored, left)
    return (
        [] if found == ([(2.5, 2)], [["a", 1.5], ["b", 2.5]], []) else [f"the catalog gave {found}"]
    )


def keep_days(spark: Any, server: QuestDb) -> list[str]:
    """Uses the parts that depend on Spark's internals, in New York: dates, own rows, a schema and names."""
    spark.conf.set("spark.sql.session.timeZone", "America/New_York")
    days = "SELECT date_add(DATE '2024-01-01', int(id)) day, id FROM range(8)"
    spark.sql(f"CREATE TABLE questdb.days AS {days}")
    later = load(spark, server, table="days", tasks="8").selectExpr("day + 1 AS day", "id")
    later.writeTo("questdb.days").append()
    reader = spark.read.format("questdb-sf").options(addr=server.addr, table="days")
    found = [
        tuple(spark.sql("SELECT count(*), string(max(day)) FROM questdb.days").first()),
        tuple(reader.schema("id INT").load().selectExpr("typeof(id)").first()),
    ]
    spark.sql("USE questdb")
    spark.sql("CACHE TABLE days")
    found.append((spark.catalog.isCached("questdb.public.days"),))
    spark.sql("DROP TABLE questdb.days")
    try:
        spark.sql("SELECT * FROM days").collect()
    except Exception as error:
        found.append(("TABLE_OR_VIEW_NOT_FOUND" in str(error),))
    return (
        []
        if found == [(16, "2024-01-09"), ("int",), (True,), (True,)]
        else [f"the days are {found}"]
    )


if __name__ == "__main__":
    {"write": write, "connect": connect}[sys.argv[1]](json.loads(sys.argv[2]))

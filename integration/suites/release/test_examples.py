"""Runs the examples unmodified. Environment variables supply the server address and the slot directory."""

from __future__ import annotations

import json
import os
import runpy
import sys
from collections.abc import Iterator
from pathlib import Path
from typing import Any

import pytest

from integration.suites.compat.test_last_release import check_todays_run
from questdb_sf import dead_letters
from tests.harness.healthy import assert_none, codes, complaints, healthy, python_warnings
from tests.harness.pages import ANY_BLOCK, Reader, block
from tests.harness.ports import free_port
from tests.harness.server import ServerProcess

REPO = Path(__file__).resolve().parents[3]
EXAMPLES = REPO / "examples"
PAGE = EXAMPLES / "README.md"
NOT_HERE = {
    "first_job.py",
    "from_delta.py",
    "from_kafka.py",
    "README.md",
    "notebook.ipynb",
    "pipeline.py",
    "pipeline_tables.py",
    "stream.scala",
    "Batch.java",
    "without_spark.py",
}
"""Files that cannot run as plain scripts in the shared session. See below, ``test_first_job``,
``test_notebook``, ``test_delta`` and ``make clusters``."""


def source(name: str) -> str:
    return (EXAMPLES / name).read_text(encoding="utf-8")


def example(
    name: str, spark: Any, server: ServerProcess, monkeypatch: pytest.MonkeyPatch, *excused: str
) -> None:
    """Runs an example, which picks up the tests' Spark session and must look healthy."""
    monkeypatch.setenv("QUESTDB_ADDR", server.addr)
    with healthy(spark, source(name), *excused):
        ran = runpy.run_path(str(EXAMPLES / name), run_name="__main__")
    assert ran["spark"].sparkContext is spark.sparkContext
    check_todays_run(name, server)


def test_every_example_has_a_test_and_a_row_in_the_index() -> None:
    there = {path.name for path in EXAMPLES.iterdir() if path.is_file()}
    text = Path(__file__).read_text(encoding="utf-8")
    for name in there - NOT_HERE:
        assert f'example("{name}"' in text, name
    assert there >= NOT_HERE
    index = PAGE.read_text(encoding="utf-8")
    for name in there - {"README.md"}:
        assert f"[{name}]({name})" in index, name
    assert len(ANY_BLOCK.findall(index)) == 5, "each block is run below; the first as its example"


@pytest.mark.spark
def test_a_failed_job_in_the_shared_session_fails_the_check(spark: Any) -> None:
    with (
        pytest.raises(AssertionError, match=r"(?s)job \d+ failed.*Lost task"),
        healthy(spark, ""),
        pytest.raises(Exception, match="planted"),
    ):
        spark.range(1).selectExpr("raise_error('planted')").collect()


@pytest.mark.spark
def test_a_csv_file(spark: Any, server: ServerProcess, monkeypatch: pytest.MonkeyPatch) -> None:
    example("load_csv.py", spark, server, monkeypatch)
    server.assert_count("csv_trades", 2)
    at = "2026-01-05T09:30:00.000000Z"
    assert server.sql('SELECT "Time", Pair, Price_USD FROM csv_trades ORDER BY Pair') == [
        [at, "BTC-USD", 39269.98],
        [at, "ETH-USD", 2615.54],
    ]


@pytest.mark.nightly
@pytest.mark.spark
def test_parquet_files(spark: Any, server: ServerProcess, monkeypatch: pytest.MonkeyPatch) -> None:
    example("load_parquet.py", spark, server, monkeypatch)
    server.assert_rows("parquet_sales", "sale, amount", [[n, f"{n / 4:.2f}"] for n in range(1000)])


@pytest.mark.spark
def test_spark_sql(
    spark: Any,
    server: ServerProcess,
    monkeypatch: pytest.MonkeyPatch,
    capsys: pytest.CaptureFixture[str],
) -> None:
    example("sql_catalog.py", spark, server, monkeypatch)
    assert capsys.readouterr().out.splitlines() == ["BTC-USD 39269.98", "ETH-USD 2701.25"]


def test_pandas_without_spark(
    server: ServerProcess, monkeypatch: pytest.MonkeyPatch, capfd: pytest.CaptureFixture[str]
) -> None:
    monkeypatch.setenv("QUESTDB_ADDR", server.addr)
    with python_warnings() as lines:
        runpy.run_path(str(EXAMPLES / "without_spark.py"), run_name="__main__")
    log = "\n".join([capfd.readouterr().err, *lines])
    assert_none(complaints(log, codes(source("without_spark.py"))))
    server.assert_rows("weather", "degrees", [[-3.0], *([n / 2] for n in range(1, 24))])
    check_todays_run("without_spark.py", server)


@pytest.mark.nightly
@pytest.mark.spark
def test_update_mode(
    spark: Any,
    server: ServerProcess,
    monkeypatch: pytest.MonkeyPatch,
    capsys: pytest.CaptureFixture[str],
) -> None:
    example("update_mode.py", spark, server, monkeypatch)
    said = capsys.readouterr().out
    assert said.index("Lyon|  100|") < said.index("Lyon|  200|"), "a later batch replaced it"
    first, second = "2026-01-01T00:00:00.000000Z", "2026-01-01T00:01:00.000000Z"
    cities = ("Lyon", "Nice", "Paris")
    assert server.sql("SELECT ts, city, rides FROM ride_counts ORDER BY ts, city") == [
        *([first, city, 200] for city in cities),
        *([second, city, 100] for city in cities),
    ]


@pytest.mark.spark
def test_a_backfill_goes_on_where_it_was(
    spark: Any,
    server: ServerProcess,
    monkeypatch: pytest.MonkeyPatch,
    capsys: pytest.CaptureFixture[str],
) -> None:
    example("backfill.py", spark, server, monkeypatch)
    said = capsys.readouterr().out.splitlines()
    assert said[0] == "0 of 5 days are done; continuing with 2026-01-01"
    assert said[1].startswith("killed in 2026-01-03")
    assert said[2] == "2 of 5 days are done; continuing with 2026-01-03"
    server.await_applied("backfill")
    days = server.sql("SELECT ts, count(), sum(fare) FROM backfill SAMPLE BY 1d")
    assert days == [
        [f"2026-01-0{day}T00:00:00.000000Z", 1000, 999 * 1000 / 8] for day in range(1, 6)
    ]


@pytest.mark.spark
def test_many_tables(
    spark: Any,
    server: ServerProcess,
    monkeypatch: pytest.MonkeyPatch,
    capsys: pytest.CaptureFixture[str],
) -> None:
    example("many_tables.py", spark, server, monkeypatch)
    assert capsys.readouterr().out.splitlines() == [
        "readings_oven 200 0 597",
        "readings_press 200 1 598",
        "readings_saw 200 2 599",
    ]
    (columns,) = server.sql("SELECT string_agg(\"column\", ',') FROM table_columns('readings_saw')")
    assert "machine" not in columns[0]


@pytest.mark.spark
def test_dead_letters_are_replayed(
    spark: Any,
    server: ServerProcess,
    monkeypatch: pytest.MonkeyPatch,
    capsys: pytest.CaptureFixture[str],
) -> None:
    example("dead_letters.py", spark, server, monkeypatch)
    said = capsys.readouterr().out.splitlines()
    assert said[0] == "10 dead letters, for example: VALUE_INVALID"
    assert "column 'client'" in said[1]
    rows = server.sql("SELECT id, client, ts FROM requests ORDER BY id")
    assert [row[:2] for row in rows] == [[n, f"10.0.0.{n + 1}"] for n in range(100)]
    assert rows[10][2] == "2026-01-01T00:00:10.000000Z", "repaired, with its own time"


@pytest.mark.spark
def test_the_whole_job_repeats_a_batch_and_continues(spark, server, monkeypatch, tmp_path):
    places = {name: tmp_path / name for name in ("rides-in", "from-files")}
    incoming, state = places.values()
    words = [*block(REPO / "docs/views.md", "--files").split()[1:], "partition_by=MONTH"]
    monkeypatch.setattr(sys, "argv", [str(places.get(word, word)) for word in words])
    incoming.mkdir()
    start, future = 1_767_225_600, 9_000_000_000

    def ride(at, fare):
        return json.dumps({"at": at, "city": "Lyon", "fare": fare})

    first = [(start + 5, 3), (start + 5, 3), (start + 9, 8), (start + 60, 2), (future, 1)]
    first += [(start + 61, None)]  # await_visible fails if most messages are bad
    late = [(start + 1, 4), (start + 2, None), (start + 59, 5)]
    bad = [ride(start, "1,5"), ride(None, 99), ride(start, "Infinity"), "{", "{"]
    heartbeat = json.dumps({"type": "heartbeat"})
    bad += [heartbeat + ride(start, 7)]
    (incoming / "1").write_text("\n".join([*(ride(*one) for one in first), heartbeat, *bad]))
    planted = ("DEAD_LETTERS_WRITTEN", f"TIMESTAMP_UNIT_GUESSED.*{future}")
    example("whole_job.py", spark, server, monkeypatch, *planted)
    for table in ("rides", "ride_bars"):
        commits = state / "checkpoints" / table / "commits"
        last = max(file.name for file in commits.glob("[0-9]"))
        for file in commits.glob(f"*{last}*"):
            file.unlink()
    (incoming / "2").write_text("\n".join(ride(*one) for one in late))
    example("whole_job.py", spark, server, monkeypatch, *planted)

    for table in ("rides", "ride_bars"):
        server.await_applied(table)
        unit = server.sql(f"SELECT partitionBy FROM tables() WHERE table_name = '{table}'")
        assert unit == [["MONTH"]]
    rides = server.sql('SELECT "at"::LONG / 1000000, fare FROM rides')
    assert [*map(tuple, rides)] == sorted(first + late)
    bars = "SELECT ts::LONG / 1000000, city, open, high, low, close, rides FROM ride_bars"
    assert server.sql(bars) == [[start, "Lyon", 4, 8, 3, 5, 5], [start + 60, "Lyon", 2, 2, 2, 2, 1]]
    letters = [
        one for file in dead_letters.find(state / "letters") for one in dead_letters.show(file)
    ]
    assert sorted(letter["row"]["value"] for letter in letters) == sorted(bad)


@pytest.mark.spark
def test_foreach_batch_fills_two_tables(spark, server, monkeypatch):
    example("foreach_batch.py", spark, server, monkeypatch)
    server.assert_count("boiler_readings", 600)
    alerts = server.sql("SELECT kind, count() FROM boiler_alerts ORDER BY kind")
    assert alerts == [["cold", 30], ["hot", 60]]


@pytest.fixture
def checkout(tmp_path: Path) -> Path:
    """A directory in which to run the page's commands, with a temporary `build` folder."""
    (tmp_path / "examples").symlink_to(EXAMPLES)
    (tmp_path / "build").mkdir()
    (tmp_path / "build/m2").symlink_to(REPO / "build/m2")
    return tmp_path


@pytest.fixture
def reader(server: ServerProcess, checkout: Path) -> Reader:
    return Reader(server, checkout)


@pytest.fixture
def new_home(checkout: Path) -> str:
    """Java options that change Spark's home directory, to bypass the user's Ivy cache."""
    return f"{os.environ['JDK_JAVA_OPTIONS']} -Duser.home={checkout}"


@pytest.mark.nightly
def test_scala_in_the_shell(
    reader: Reader, checkout: Path, server: ServerProcess, new_home: str
) -> None:
    command = block(PAGE, "stream.scala")
    declared = codes(source("stream.scala"))
    done = reader.run(["bash", "-eu", "-c", command], declared=declared, JDK_JAVA_OPTIONS=new_home)
    assert "1000 rows in scala_readings" in done.stdout, f"{done.stdout}\n{done.stderr}"
    assert server.count("scala_readings") == 1000
    assert any((checkout / "sf").iterdir()), "the slots were in SF_DIR"


@pytest.mark.nightly
def test_java_from_source(reader: Reader, server: ServerProcess) -> None:
    command = block(PAGE, "Batch.java")
    done = reader.run(["bash", "-eu", "-c", command], declared=codes(source("Batch.java")))
    assert "1000 rows in java_rides" in done.stdout
    assert server.count("java_rides") == 1000


@pytest.mark.nightly
@pytest.mark.usefixtures("connect_port")
def test_a_declarative_pipeline(reader: Reader, server: ServerProcess, new_home: str) -> None:
    pytest.importorskip("yaml")
    command = block(PAGE, "examples/pipeline.py")
    declared = codes(source("pipeline.py"))
    reader.run(["bash", "-eu", "-c", command], declared=declared, JDK_JAVA_OPTIONS=new_home)
    server.assert_count("pipeline_machines", 1000)
    assert server.sql("SELECT min(value), max(value) FROM pipeline_machines") == [[0, 999]]


SHAPES = """
from pyspark import pipelines as dp
from pyspark.sql import SparkSession, functions as F

spark = SparkSession.active()
PROPERTIES = {"ttl": "700 WEEKS", "symbols": SYMBOLS, "pipelines.reset.allowed": "true"}

@dp.table(partition_cols=["ts"], table_properties=PROPERTIES, comment="all types")
def shapes():
    source = spark.readStream.format("rate-micro-batch").option("rowsPerBatch", 2).load()
    return source.selectExpr(
        "timestamp_seconds(1767225600 + value) ts", "smallint(value) small", "'a' k",
        "named_struct('x', value) point", *ADDED,
    )

@dp.materialized_view
def totals():
    rows = spark.table("shapes").groupBy(F.window("ts", "1 day"))
    return rows.agg(*map(F.expr, TOTALS))

@dp.materialized_view
def places():
    return spark.table("sites").selectExpr("*", "'a' k")
"""
FIRST_RUN = {"SYMBOLS": "k", "ADDED": [], "TOTALS": ["count(*) n", "sum(small) gone"]}
LATER_RUN = {
    "SYMBOLS": "k,city",
    "ADDED": ["'Oslo' city"],
    "TOTALS": ["count(*) / 4 n", "max(k) k"],
}


def test_the_manual_quotes_the_job_for_delta():
    shown = block(EXAMPLES.parent / "docs/dimensions.md", "keys = ")
    assert shown in (EXAMPLES / "from_delta.py").read_text(encoding="utf-8")


def test_the_manuals_pipeline_is_the_one_that_runs():
    shown = block(EXAMPLES.parent / "docs/catalog.md", "@dp.table")
    assert shown in (EXAMPLES / "pipeline_tables.py").read_text(encoding="utf-8")


@pytest.fixture
def remote(spark: Any) -> Iterator[str]:
    """Serves Spark Connect from the shared session's JVM. Each client gets a session of its own."""
    context, port = spark._jsc.sc(), free_port()
    context.conf().set("spark.connect.grpc.binding.address", "127.0.0.1")
    context.conf().set("spark.connect.grpc.binding.port", str(port))
    service = spark._jvm.org.apache.spark.sql.connect.service.SparkConnectService
    service.start(context)
    yield f"sc://127.0.0.1:{port}"
    no_timeout = spark._jvm.scala.Option.empty()
    service.stop(no_timeout, no_timeout)


@pytest.mark.usefixtures("connect_port")
def test_a_pipelines_tables_survive_a_second_run_a_new_column_and_a_full_refresh(
    reader, server, new_home, remote, spark
):
    """The page's command starts a Spark for the first run. The later runs use the shared one."""
    pytest.importorskip("yaml")
    command = block(PAGE, "pipeline_tables.py").rstrip()
    command = command.replace("UTC\n", "UTC\n  spark.sql.catalog.questdb.unsupported: flatten\n")
    again = "python -m pyspark.pipelines.cli run --spec build/tables/spark-pipeline.yml"

    def run(constants, command, **variables):
        shapes = "".join(f"{name} = {value!r}\n" for name, value in constants.items()) + SHAPES
        script = 'mkdir -p build/tables/steps; echo "$SOURCE" >build/tables/steps/shapes.py\n'
        # The tables of SHAPES lack keys on purpose.
        ours = ["NO_DEDUP_KEYS.*'shapes'"]
        with healthy(spark, source("pipeline_tables.py"), *ours):
            words = ["bash", "-eu", "-c", script + command]
            declared = () if "SPARK_REMOTE" in variables else codes(source("pipeline_tables.py"))
            reader.run(words, declared=declared, excused=ours, SOURCE=shapes, **variables)

    def rows(table, columns):
        server.await_applied(table)
        return sorted(server.sql(f"SELECT {columns} FROM {table}"))

    def check_example(count):
        day = "2026-01-01T00:00:00.000Z"
        assert rows("readings", "value, oven, timestamp::long") == [
            [n, f"oven-{n % 2}", 1_767_225_600_000_000 + n // 100 * 1_000_000] for n in range(count)
        ]
        assert rows("daily_readings", 'oven, day::date, "count"') == [
            [f"oven-{n}", day, count // 2] for n in (0, 1)
        ]

    server.sql("CREATE TABLE sites AS (SELECT x site FROM long_sequence(2))")
    run(FIRST_RUN, command, JDK_JAVA_OPTIONS=new_home)
    check_example(100)
    assert rows("totals", "n, gone") == [[2, 1]]

    run(LATER_RUN, again, SPARK_REMOTE=remote)
    check_example(200)
    shapes = [[n, "a", n, "Oslo" if n > 1 else None] for n in range(4)]
    assert rows("shapes", "small, k, point_x, city") == shapes
    assert rows("totals", "n, k") == [[1.0, "a"]]
    assert rows("places", "site, k") == [[1, "a"], [2, "a"]], "from a table of someone else"
    assert ["SYMBOL"] in server.sql(
        "SELECT type FROM table_columns('shapes') WHERE \"column\" = 'city'"
    )
    assert ["gone"] not in server.sql("SELECT \"column\" FROM table_columns('totals')")

    run(LATER_RUN, f"{again} --full-refresh-all", SPARK_REMOTE=remote)
    check_example(100)
    assert rows("shapes", "small, k, point_x, city") == [[n, "a", n, "Oslo"] for n in range(2)]
    assert rows("totals", "n, k") == [[0.5, "a"]]

"""The docs build without warnings, and the blocks marked ``<!-- run -->`` work."""

from __future__ import annotations

import json
import os
import re
import signal
import subprocess
import sys
from pathlib import Path

import pytest

from integration.suites.compat.test_last_release import check_todays_run, todays
from questdb_sf.spark import jar_path
from tests.compat.programs import SHELL, TRIPS, run_shell
from tests.harness.pages import ANY_BLOCK, BLOCK, PAGES, README, Reader, block
from tests.harness.ports import free_port
from tests.harness.server import ServerProcess
from tests.harness.waiting import PATIENCE_SECONDS

REPO = Path(__file__).resolve().parents[3]
DOCS = REPO / "docs"
INSTALLATION = DOCS / "installation.md"
TABLE_LINE = re.compile(r"^\|.*\|$", re.MULTILINE)


def printed(page: str) -> str:
    """The output that a page shows for an example."""
    return (DOCS / page).read_text(encoding="utf-8").split("```text\n")[1].partition("```")[0]


WITH_SPARK = {
    README: ["|2026-01-0", "|    2|", "1000 rows"],
    DOCS / "quickstart.md": ["|Lyon|     5.0|", "|Oslo|     7.0|"],
    DOCS / "batch-writes.md": [printed("batch-writes.md")],
    DOCS / "streaming-writes.md": ["100\n"],
    DOCS / "reading.md": ["|  2|", ":00| 60|", "|119|     1|", "GROUP BY"],
    DOCS / "catalog.md": ["|2026-01-05 09:30:00|ETH-USD|2615.54|", "\n|ETH-USD|2615.54|"],
    DOCS / "json.md": ["|Lyon|12.50|", "|12.5|"],
    DOCS / "exactly-once.md": [],
    DOCS / "invalid-records.md": ["|10.0.0.1|"],
    DOCS / "types.md": [printed("types.md")],
    DOCS / "deployment.md": [],
    DOCS / "monitoring.md": ["rows written: 10"],
    DOCS / "store-and-forward.md": [],
    INSTALLATION: [],
    DOCS / "overwriting.md": [printed("overwriting.md")],
    DOCS / "merge.md": [],
    DOCS / "dimensions.md": [],
    DOCS / "views.md": ["|36.0|"],
    DOCS / "migration.md": [":30:00| tea|  4.5|"],
}
"""What each page's examples print, in Python and in Scala. Later pages use the session of the quick start."""

APPENDED = {
    README: ("1000 rows", "2000 rows"),  # the stream continues from its checkpoint
    DOCS / "quickstart.md": ("|Oslo|     7.0|", "|Oslo|    11.0|"),  # Scala has a new checkpoint
}
"""The output of the first run, and what the second prints instead, because it adds rows to a table without keys."""


@pytest.fixture
def reader(server: ServerProcess, tmp_path: Path) -> Reader:
    return Reader(server, tmp_path)


@pytest.mark.nightly
def test_the_pages_build_without_a_warning(tmp_path: Path) -> None:
    pytest.importorskip("sphinx")
    done = subprocess.run(
        [
            *(sys.executable, "-m", "sphinx", "-W", "--keep-going", "-q", "-b", "html"),
            *("-d", str(tmp_path / "doctrees"), str(REPO / "docs"), str(tmp_path / "html")),
        ],
        capture_output=True,
        text=True,
        timeout=2 * PATIENCE_SECONDS,
        check=False,
    )
    assert done.returncode == 0, done.stderr


def test_every_block_is_run() -> None:
    """Each block runs either with its page or in a dedicated test."""
    on_its_own = {
        "README.md": 2,
        "docs/installation.md": 3,  # of sbt's block, only the coordinates are checked
        "docs/catalog.md": 1,
        "docs/migration.md": 1,  # the job before the move, which writes to another sink
        "docs/dimensions.md": 3,  # test_delta.py runs the script and the query
        "docs/job.md": 7,  # test_first_job.py, test_testing.py and `make clusters`
        # test_first_job.py, test_examples.py, test_sources.py, test_live_views.py and `make clusters`
        "docs/views.md": 5,
        "docs/sources.md": 6,  # `make clusters` runs the commands of these pages.
        "docs/losses.md": 3,
        "docs/deployment.md": 7,
        "docs/store-and-forward.md": 1,
        "docs/internals/development.md": 1,
    }
    followed = {page.name for page in WITH_SPARK}
    followed |= {"python.md", "commands.md", "troubleshooting.md"}
    for page in PAGES:
        text = page.read_text(encoding="utf-8")
        marked = len(BLOCK.findall(text))
        name = str(page.relative_to(REPO))
        assert len(ANY_BLOCK.findall(text)) - marked == on_its_own.get(name, 0), name
        assert bool(marked) == (page.name in followed), name


def test_the_first_commands_of_the_readme_are_those_that_other_tests_run() -> None:
    """test_installing.py and test_trial.py run the commands for users, and CI runs the last."""
    lines = (block(README, "pip install") + block(README, "make test")).splitlines()
    assert [line.partition("#")[0].strip() for line in lines] == [
        "python3 -m venv env && . env/bin/activate",
        *('pip install ".[spark]"', "questdb-sf server", "questdb-sf demo"),
        "make test",
    ]


@pytest.mark.nightly
def test_a_single_junit_class_runs_as_the_page_says() -> None:
    done = subprocess.run(
        ["bash", "-eu", "-c", block(REPO / "docs/internals/development.md", "gradle")],
        cwd=REPO,
        capture_output=True,
        text=True,
        timeout=2 * PATIENCE_SECONDS,
        check=False,
    )
    assert done.returncode == 0, done.stderr
    reports = REPO / "jvm/engine/build/test-results/test"
    assert "SlotRecoveryTest" in "".join(p.read_text() for p in reports.glob("*.xml"))


def declaration(file: str) -> str:
    """The block that the page on installation gives for a build file, with this clone's path."""
    after = INSTALLATION.read_text(encoding="utf-8").partition(f"`{file}`")[2]
    return after.split("```")[1].partition("\n")[2].replace("file:///CLONE", REPO.as_uri())


def test_maven_resolves_the_declaration_of_the_page(tmp_path: Path) -> None:
    """The local repository is empty, because a cached jar would hide a wrong URL."""
    (tmp_path / "pom.xml").write_text(
        "<project><modelVersion>4.0.0</modelVersion><groupId>a</groupId><artifactId>job</artifactId>"
        f"<version>1</version>{declaration('pom.xml')}</project>"
    )
    goal = "org.apache.maven.plugins:maven-compiler-plugin:3.13.0:compile"
    done = subprocess.run(
        ["mvn", "-B", "-q", f"-Dmaven.repo.local={tmp_path / 'm2'}", goal],
        cwd=tmp_path,
        capture_output=True,
        text=True,
        timeout=2 * PATIENCE_SECONDS,
        check=False,
    )
    assert done.returncode == 0, done.stdout
    assert [jar.name for jar in tmp_path.glob("m2/org/questdbsf/**/*.jar")] == [jar_path().name]


@pytest.mark.parametrize("file", ["build.gradle", "build.sbt"])
def test_the_other_declarations_name_the_built_jar(file: str) -> None:
    *_, url, coordinates = re.findall(r'"(.+?)"', declaration(file).replace('" % "', ":"))
    group, artifact, version = coordinates.split(":")
    (built,) = (REPO / "build/m2").rglob(jar_path().name)
    assert built.parent.as_uri() == "/".join([url, *group.split("."), artifact, version])


def assert_shown(reader: Reader, server: ServerProcess, shown: dict[Path, list[str]]) -> None:
    """Each page's examples print these texts, and the same tables when they are repeated, in Scala if possible."""
    for page, outputs in reader.examples(*shown).items():
        in_python = [output for language, output in outputs if language == "python"]
        in_scala = [output for language, output in outputs if language == "scala"]
        runs = (in_python, in_scala) if in_scala else (in_python[:1], in_python[1:])
        first, second = map("".join, runs)
        if page in APPENDED:
            before, after = APPENDED[page]
            assert after in second, f"{page.name}: {second}"
            second = second.replace(after, before)
        for text in shown[page]:
            assert text in first, f"{page.name}: {first}"
            assert text in second, f"{page.name}: {second}"
        rows = TABLE_LINE.findall(first)
        assert TABLE_LINE.findall(second)[: len(rows)] == rows, page.name
        check_todays_run(page.name, server, outputs=outputs)


@pytest.mark.nightly
def test_make_server_starts_the_local_server(tmp_path: Path) -> None:
    with subprocess.Popen(
        ["make", "-s", "server", f"ARGS=--root {tmp_path / 'root'}"],
        cwd=REPO,
        env={**os.environ, "QUESTDB_ADDR": f"localhost:{free_port()}"},
        stdout=subprocess.PIPE,
        text=True,
        start_new_session=True,
    ) as process:
        try:
            assert any('"ready"' in line for line in process.stdout)
        finally:
            os.killpg(process.pid, signal.SIGTERM)


@pytest.mark.nightly
@pytest.mark.spark
def test_packages_and_scala_work_as_the_page_says(
    reader: Reader, server: ServerProcess, tmp_path: Path
) -> None:
    """`spark-shell` loads the jar from build/m2, past the user's Ivy cache, and runs the Scala block."""
    (tmp_path / "build").symlink_to(REPO / "build")
    reader.run(
        ["bash", "-eu", "-c", block(INSTALLATION, "spark-shell")],
        typed=block(INSTALLATION, "from_scala"),
        JDK_JAVA_OPTIONS=f"{os.environ['JDK_JAVA_OPTIONS']} -Duser.home={tmp_path}",
    )
    server.assert_rows("from_scala", "id", [[n] for n in range(5)])


def test_the_pages_with_spark(reader: Reader, server: ServerProcess, tmp_path: Path) -> None:
    assert_shown(reader, server, WITH_SPARK)
    in_shell = reader.run(["bash", "-eu", "-c", block(DOCS / "catalog.md", "questdb-sf sql")])
    assert "SYMBOL" in in_shell.stdout
    counts = {"events": 2000, "loads": 3, "readings": 100, "watched": 20, "stored": 10}
    for table, count in {**counts, "log": 20, "prices": 3, "orders": 1}.items():
        server.assert_count(table, count)
    for table, rest in (("even", 0), ("odd", 1)):
        server.assert_count(table, 50)
        assert server.sql(f"SELECT DISTINCT value % 2 FROM {table}") == [[rest]]
    assert server.sql("SELECT price FROM prices WHERE item = 'tea'") == [[4.75]]
    server.settle("stock")
    assert server.sql("SELECT item, stock FROM stock") == [["tea", 30]]
    server.settle("meters")
    meters = server.sql("SELECT meter, kwh FROM meters ORDER BY meter")
    assert meters == [["attic", 0.0], ["cellar", 1.5], ["shed 1", 1.0]]
    server.settle("means")
    means = server.sql("SELECT sensor, mean, high FROM means ORDER BY sensor")
    assert means == [[0, 49.5, True], [1, 49.0, False], [2, 50.0, True]]
    records = [file.read_text() for file in tmp_path.glob("dlq/hosts/**/rows-*.jsonl")]
    assert [json.loads(record)["row"]["ip"] for record in records] == ["unknown"] * 2


def test_python_without_spark(reader: Reader, server: ServerProcess) -> None:
    assert_shown(reader, server, {DOCS / "python.md": ["ETH-USD", "39269.98"]})
    server.assert_rows("py_trades", "Price_USD", [[2615.54], [39269.98]])
    server.assert_rows("py_readings", "degrees", [[212], [48]])
    server.assert_count("py_orders", 1)
    server.assert_count("py_meters", 1)


def test_troubleshooting(server: ServerProcess, tmp_path: Path) -> None:
    server.sql(TRIPS)
    # The doctor tries Spark's internals in an application of its own, and stops its stream there.
    failed = Reader(server, tmp_path).follow(DOCS / "troubleshooting.md", r"^job .* cancelled")
    # The doctor also finds the outages of tests that run beside this one.
    assert failed in ([], [(1, "questdb-sf doctor")])


def test_commands(reader: Reader, server: ServerProcess, tmp_path: Path) -> None:
    failed = run_shell(reader, todays, server, tmp_path)
    # The slot has pending frames and no sender, and one dead letter has no timestamp.
    assert [(status, command.split(' "')[0]) for status, command in failed] == [
        (1, "questdb-sf doctor"),
        (1, "questdb-sf dlq replay"),
    ]
    assert not list((tmp_path / "sf/spark-trips-0").glob("*.sfa")), "drained"
    server.assert_rows("t", "n", [[n] for n in range(1, 5)])
    server.assert_rows("trips", "fare", [[1.5]])
    check_todays_run(SHELL, server, failed=failed)

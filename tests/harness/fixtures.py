"""A pytest plugin with the fixtures that all test directories share."""

from __future__ import annotations

import gc
import itertools
import resource
from collections.abc import Callable, Iterator, Mapping
from contextlib import ExitStack
from functools import partial
from pathlib import Path
from typing import TYPE_CHECKING, Any

import pytest

from tests.harness import class_archives, servers
from tests.harness.database import QuestDb
from tests.harness.ports import connect_port_held
from tests.harness.server import ServerProcess
from tests.harness.testserver import HostedServer

APPLICABLE = {
    "scripted": {"testserver"},
    "full_disk": {"testserver"},
    "real": {"real", "image"},
}
"""The servers on which tests with each marker can run."""
NEEDS_SERVER = {"shared_server", "new_server"}
"""Fixtures that start a server."""
NOT_QUICK = {*NEEDS_SERVER, "shared_spark"}
"""Fixtures that keep a test out of the fast tier."""
MIN_OPEN_FILES = 1024
"""The default of Linux. That of macOS is 256."""

if TYPE_CHECKING:
    from tests.harness.driver import Driver
    from tests.harness.spark import Feed

NewServer = Callable[..., ServerProcess]
_TABLES = itertools.count()
_SPARK = pytest.StashKey[Any]()


def pytest_configure() -> None:
    """Java programs that tests start take their options from the environment, and inherit the limits."""
    class_archives.use_in_children()
    soft, hard = resource.getrlimit(resource.RLIMIT_NOFILE)
    if 0 <= soft < MIN_OPEN_FILES <= hard:
        resource.setrlimit(resource.RLIMIT_NOFILE, (MIN_OPEN_FILES, hard))


@pytest.hookimpl(tryfirst=True)
def pytest_collection_modifyitems(items: list[pytest.Item]) -> None:
    """Marks each test by what it needs, and skips those that the selected server cannot run."""
    for item in items:
        fixtures = getattr(item, "fixturenames", ())
        if NOT_QUICK.isdisjoint(fixtures):
            item.add_marker(pytest.mark.quick)
        if NEEDS_SERVER.intersection(fixtures):
            item.add_marker(pytest.mark.on_server)
        if "shared_spark" in fixtures:
            item.add_marker(pytest.mark.on_spark)
        for name, kinds in APPLICABLE.items():
            if item.get_closest_marker(name) and servers.kind() not in kinds:
                reason = f"not applicable: {name}, and the server is {servers.kind()}"
                item.add_marker(pytest.mark.skip(reason=reason))


def pytest_collection_finish() -> None:
    """JPype runs Python's garbage collector after each run of Java's. This keeps it from scanning all modules."""
    gc.freeze()


@pytest.fixture(scope="session")
def shared_server(tmp_path_factory: pytest.TempPathFactory) -> Iterator[ServerProcess]:
    """The process's server. Tests use ``server``."""
    with servers.new_server(tmp_path_factory.mktemp("server") / "root") as running:
        yield running


@pytest.fixture
def server(shared_server: ServerProcess, request: pytest.FixtureRequest) -> Iterator[ServerProcess]:
    """The shared server. After the test it loses all tables and its script, so no test sees another's rows."""
    yield shared_server
    _end_writes(request)
    _reset(shared_server)


@pytest.fixture(scope="module")
def module_server(shared_server: ServerProcess) -> Iterator[ServerProcess]:
    """Like ``server``, for fixtures whose tables serve a whole module."""
    yield shared_server
    _reset(shared_server)


def _reset(server: ServerProcess) -> None:
    if servers.scriptable():
        server.script(reset=True)
    server.sql("DROP ALL")


@pytest.fixture
def table() -> str:
    """A table name that no other test of this process has."""
    return f"table_{next(_TABLES)}"


@pytest.fixture
def new_server(tmp_path: Path, request: pytest.FixtureRequest) -> Iterator[NewServer]:
    """Creates private servers without starting them."""
    with ExitStack() as stack:

        def make(
            *arguments: str,
            root: Path | None = None,
            port: int | None = None,
            environment: Mapping[str, str] | None = None,
        ) -> ServerProcess:
            # QuestDB reads its settings from the environment, which a running JVM cannot change.
            create = (
                HostedServer if servers.scriptable() and not environment else servers.new_server
            )
            server = create(
                root or tmp_path / "root", *arguments, port=port, environment=environment
            )
            stack.callback(server.stop)
            return server

        yield make
        _end_writes(request)


@pytest.fixture
def start_server(new_server: NewServer) -> NewServer:
    """Starts private servers, which a test may script, kill and restart: ``start_server("--token", "t")``."""

    def start(*arguments: str, **where: Any) -> ServerProcess:
        return new_server(*arguments, **where).start()

    return start


@pytest.fixture(scope="session")
def shared_spark(
    tmp_path_factory: pytest.TempPathFactory, request: pytest.FixtureRequest
) -> Iterator[Any]:
    """The process's Spark session, with the jars that the selected tests need. Tests use ``spark``."""
    pytest.importorskip("pyspark")
    from tests.harness.spark import session, shared_settings

    work = tmp_path_factory.mktemp("spark")
    marks = (mark for item in request.session.items for mark in item.iter_markers("spark_jars"))
    jars = [str(jar) for find in {mark.kwargs["jars"] for mark in marks} for jar in find()]
    more = {"spark.jars": ",".join(jars)} if jars else {}
    running = session("tests", work, settings=shared_settings() | more)
    running.work = work
    yield running
    running.stop()


@pytest.fixture
def spark(
    shared_spark: Any, request: pytest.FixtureRequest, monkeypatch: pytest.MonkeyPatch
) -> Iterator[Any]:
    """The shared session. Assertions on tables wait for its queries, and its queries and lanes end with the test."""
    from tests.harness.spark import await_acknowledged

    waiting = staticmethod(partial(await_acknowledged, shared_spark))
    monkeypatch.setattr(QuestDb, "await_acknowledged", waiting)
    request.node.stash[_SPARK] = shared_spark
    # Py4J may replace this thread's Java thread, and Spark then reads settings without the session.
    shared_spark._jvm.SparkSession.setActiveSession(shared_spark._jsparkSession)
    yield shared_spark
    _end_writes(request)


def _end_writes(request: pytest.FixtureRequest) -> None:
    """Whichever fixture ends first calls this, so that no lane finds its server or table gone."""
    if (running := request.node.stash.get(_SPARK, None)) is not None:
        from tests.harness.spark import end_writes

        del request.node.stash[_SPARK]
        end_writes(running)


@pytest.fixture
def connect_port() -> Iterator[None]:
    """Lets a test start a local Spark Connect server."""
    pytest.importorskip("grpc")
    with connect_port_held():
        yield


@pytest.fixture
def spark_log(spark: Any) -> Callable[[], str]:
    """What the sink and Spark logged since the test began."""
    path: Path = spark.work / "spark.log"
    begin = path.stat().st_size

    def since() -> str:
        with path.open(encoding="utf-8", errors="replace") as log:
            log.seek(begin)
            return log.read()

    return since


@pytest.fixture
def start_driver(tmp_path: Path) -> Iterator[Callable[[Feed], Driver]]:
    """Creates Spark drivers that a test may kill. Each reads a feed."""
    from tests.harness.driver import Driver

    with ExitStack() as stack:

        def make(feed: Feed) -> Driver:
            return stack.enter_context(Driver(tmp_path / "driver", feed))

        yield make

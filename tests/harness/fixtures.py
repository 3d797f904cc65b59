"""A pytest plugin with the fixtures that all test directories share."""

from __future__ import annotations

import fcntl
import gc
from collections.abc import Callable, Iterator, Mapping
from contextlib import ExitStack
from pathlib import Path
from typing import TYPE_CHECKING, Any

import pytest

from tests.harness import class_archives, servers
from tests.harness.server import ServerProcess
from tests.harness.testserver import HostedServer

APPLICABLE = {
    "scripted": {"testserver"},
    "full_disk": {"testserver"},
    "real": {"real", "image"},
}
"""The servers on which tests with each marker can run."""
NEEDS_SERVER = {"server", "new_server", "applications"}
"""Fixtures that start a server."""
LONGEST_FILES = {"test_docs", "test_examples", "test_interpreters"} | {
    f"test_spark_{name}" for name in ("cluster", "handlers", "restart", "speculation")
}
"""These run first, so that parallel workers finish together."""

if TYPE_CHECKING:
    from tests.harness.driver import Driver
    from tests.harness.spark import Feed

NewServer = Callable[..., ServerProcess]


def pytest_configure() -> None:
    """Java programs that tests start take their options from the environment."""
    class_archives.use_in_children()


@pytest.hookimpl(tryfirst=True)
def pytest_collection_modifyitems(items: list[pytest.Item]) -> None:
    """Orders the tests, marks those that need a server, and skips those that the selected server cannot run."""
    items.sort(key=lambda item: item.path.stem not in LONGEST_FILES)
    for item in items:
        if NEEDS_SERVER.intersection(getattr(item, "fixturenames", ())):
            item.add_marker(pytest.mark.on_server)
        for name, kinds in APPLICABLE.items():
            if item.get_closest_marker(name) and servers.kind() not in kinds:
                reason = f"not applicable: {name}, and the server is {servers.kind()}"
                item.add_marker(pytest.mark.skip(reason=reason))


def pytest_collection_finish() -> None:
    """JPype runs Python's garbage collector after each run of Java's. This keeps it from scanning all modules."""
    gc.freeze()


@pytest.fixture(scope="session")
def server(tmp_path_factory: pytest.TempPathFactory) -> Iterator[ServerProcess]:
    """The shared, healthy server. Use unique table names, and do not script it."""
    with servers.new_server(tmp_path_factory.mktemp("server") / "root") as running:
        yield running


@pytest.fixture
def new_server(tmp_path: Path) -> Iterator[NewServer]:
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


@pytest.fixture
def start_server(new_server: NewServer) -> NewServer:
    """Starts private servers, which a test may script, kill and restart: ``start_server("--token", "t")``."""

    def start(*arguments: str, **where: Any) -> ServerProcess:
        return new_server(*arguments, **where).start()

    return start


@pytest.fixture(scope="session")
def spark(tmp_path_factory: pytest.TempPathFactory) -> Iterator[Any]:
    """The shared Spark session. ``spark_log`` reads its log."""
    pytest.importorskip("pyspark")
    from tests.harness.spark import fast_settings, session

    work = tmp_path_factory.mktemp("spark")
    running = session("tests", work, settings=fast_settings())
    running.work = work
    yield running
    running.stop()


@pytest.fixture
def connect_port() -> Iterator[None]:
    """Makes tests of all processes take turns: a local Spark Connect server always listens on port 15002."""
    pytest.importorskip("grpc")
    with Path(__file__).open("rb") as lock:
        fcntl.flock(lock, fcntl.LOCK_EX)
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


@pytest.fixture(autouse=True)
def no_query_left(request: pytest.FixtureRequest) -> Iterator[None]:
    """Stops what a failed test left running, so that it cannot disturb the next."""
    yield
    if "spark" in request.fixturenames:
        running = request.getfixturevalue("spark")
        for query in running.streams.active:
            query.stop()


@pytest.fixture
def start_driver(tmp_path: Path) -> Iterator[Callable[[Feed], Driver]]:
    """Creates Spark drivers that a test may kill. Each reads a feed."""
    from tests.harness.driver import Driver

    with ExitStack() as stack:

        def make(feed: Feed) -> Driver:
            return stack.enter_context(Driver(tmp_path / "driver", feed))

        yield make

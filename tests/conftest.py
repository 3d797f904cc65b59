"""Keeps the tests of this folder on one Spark."""

from pathlib import Path

import pytest

from tests.harness import class_archives


@pytest.fixture(scope="session")
def refusing_conf(tmp_path_factory: pytest.TempPathFactory) -> Path:
    """A configuration folder with which Spark's launcher exits at once."""
    folder = tmp_path_factory.mktemp("conf")
    (folder / "spark-env.sh").write_text(
        "echo 'a test that starts its own Spark belongs in integration/suites' >&2\nexit 1\n"
    )
    return folder


@pytest.fixture(autouse=True)
def no_second_spark(refusing_conf: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    """The shared session has a wider scope, so it starts before this. Later JVMs need the engine's classes."""
    monkeypatch.setenv("SPARK_CONF_DIR", str(refusing_conf))
    for name, options in class_archives.engine_environment().items():
        monkeypatch.setenv(name, options)

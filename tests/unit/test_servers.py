"""How the environment selects the server for tests."""

from __future__ import annotations

from pathlib import Path

import pytest
import requests

from tests.harness.fixtures import NewServer
from tests.harness.real import JarServer
from tests.harness.server import CAN_FILL_DISK, NotApplicable
from tests.harness.servers import new_server


def test_a_server_that_nobody_knows(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setenv("SERVER", "postgres")
    with pytest.raises(ValueError, match="SERVER=postgres: must be one of testserver, real"):
        new_server(tmp_path / "root")


def test_a_server_that_cannot_be_scripted_says_so(tmp_path: Path) -> None:
    server = JarServer(tmp_path / "root")
    with pytest.raises(NotApplicable, match=r"script\(hold_acks\) needs a scriptable server"):
        server.script(hold_acks=True)
    with pytest.raises(NotApplicable, match=r"counters\(\) needs a scriptable server"):
        server.counters()


def test_options_that_only_the_test_server_has(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    """The error comes before any process starts."""
    monkeypatch.setenv("QUESTDB_JAR", __file__)
    with pytest.raises(NotApplicable, match="--token needs a scriptable server"):
        JarServer(tmp_path / "root", "--token", "secret").start()
    assert not (tmp_path / "root").exists()


@pytest.mark.parametrize(
    ("environment", "named"),
    [
        ({}, "needs QUESTDB_JAR"),
        ({"QUESTDB_JAR": "none.jar"}, "QUESTDB_JAR=none.jar"),
        ({"QUESTDB_JAR": __file__, "QUESTDB_JAVA": "no-jdk"}, "QUESTDB_JAVA=no-jdk"),
    ],
)
def test_a_real_server_that_is_not_there(tmp_path, monkeypatch, environment, named):
    for name in ("QUESTDB_JAR", "QUESTDB_JAVA", "QUESTDB_IMAGE"):
        monkeypatch.delenv(name, raising=False)
    for name, value in {"SERVER": "real", **environment}.items():
        monkeypatch.setenv(name, value)
    with pytest.raises((LookupError, FileNotFoundError), match=named):
        new_server(tmp_path / "root").start()


@pytest.mark.scripted
def test_a_reused_jvm_has_a_new_root_and_port(start_server: NewServer, tmp_path: Path) -> None:
    first = start_server("--token", "secret")
    first.sql("CREATE TABLE t (x INT)")
    jvm = first._running()
    if CAN_FILL_DISK:
        first.fill_disk()
    first.stop()
    second = start_server(root=tmp_path / "second")
    assert second._running() is jvm
    assert second.sql("SELECT count() FROM tables()") == [[0]]
    with pytest.raises(requests.ConnectionError):
        first.sql("SELECT 1")
    second.kill()
    assert jvm.poll() is not None
    assert first.start().sql("SELECT table_name FROM tables()") == [["t"]]

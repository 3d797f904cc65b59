"""The cached archive of Java's classes changes nothing but the time of a program's start."""

from __future__ import annotations

import os
import shutil
import sys
from collections.abc import Callable, Iterator
from concurrent.futures import ThreadPoolExecutor
from contextlib import ExitStack
from pathlib import Path

import jpype
import pytest

from questdb_sf import _platform
from questdb_sf._engine.jar import jar_path
from questdb_sf.sender import _jvm_options
from questdb_sf.sender._class_archive import MAX_ARCHIVES, MAX_MARKS, ClassArchive
from tests.harness.sending import script
from tests.harness.server import ServerProcess

pytestmark = pytest.mark.skipif(sys.platform != "linux", reason="only Linux has the cache")

PROGRAM = """
import os, sys
from questdb_sf import SERVER_TIMESTAMP, Sender
with Sender(addr=sys.argv[1]) as sender:
    exec(sys.argv[3])
    sender.row(sys.argv[2], columns={"x": 1}, at=SERVER_TIMESTAMP)
from jpype import JClass
java = JClass("java.lang.management.ManagementFactory").getRuntimeMXBean()
# Java shares nothing if it rejects the archive that it is given.
is_given = "SharedArchiveFile=/proc/self/fd/" in str(java.getInputArguments())
print(is_given and "sharing" in str(java.getSystemProperties()["java.vm.info"]))
"""
OPTIONS = ("QUESTDB_SF_JVM_OPTIONS", "JAVA_TOOL_OPTIONS", "_JAVA_OPTIONS")
HEAP = 1 << 30


def uses_archive(
    server: ServerProcess, table: str, folder: Path, code: str = "", **variables: str
) -> bool:
    """Runs the program, which must succeed in silence."""
    environment = {name: text for name, text in os.environ.items() if name not in OPTIONS}
    environment |= {"XDG_CACHE_HOME": str(folder.parent), **variables}
    process = script(PROGRAM, server.addr, table, code, env=environment)
    out, err = process.communicate(timeout=120)
    assert (process.returncode, err) == (0, "")
    assert out in ("True\n", "False\n")
    return out == "True\n"


def next_start(jar: Path | None = None) -> str:
    """Goes through a start and an exit without a JVM. Returns the name of the option that a JVM would get."""
    archive = ClassArchive.of(jpype, jar or jar_path(), _jvm_options.required())
    with archive.options() as options:
        archive.update(HEAP)
    return options[0].removeprefix("-XX:").partition("=")[0] if options else ""


@pytest.fixture(scope="module")
def filled(shared_server: ServerProcess, tmp_path_factory: pytest.TempPathFactory) -> Path:
    """A cache that was full of older files, after two programs have raced to add their archive."""
    server, folder = shared_server, tmp_path_factory.mktemp("a cäche: 100%p") / "questdb-sf"
    assert not uses_archive(server, "class_archive", folder)
    assert [file.stat().st_size for file in folder.iterdir()] == [0]
    for number in range(2 * MAX_MARKS):
        for name in (f"old{number}.jsa", f"old{number}.mark", "archive.part"):
            (folder / name).touch()
            os.utime(folder / name, (number, number))
    with ExitStack() as undo, ThreadPoolExecutor() as pool:
        undo.callback(os.umask, os.umask(0))  # by which Java 25 would let anyone write the archive
        list(pool.map(lambda _: uses_archive(server, "class_archive", folder), range(2)))
    server.assert_count("class_archive", 3)
    return folder


@pytest.fixture
def archive(filled: Path, tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Iterator[Path]:
    """The archive in a copy of that cache."""
    monkeypatch.setenv("XDG_CACHE_HOME", str(tmp_path))
    (found,) = shutil.copytree(filled, tmp_path / "questdb-sf").glob("*-*.jsa")
    found.chmod(0o600)
    yield found
    shutil.rmtree(found.parent)


def test_the_cache_is_bounded(filled: Path) -> None:
    assert len(list(filled.glob("*.jsa"))) == MAX_ARCHIVES
    assert len(list(filled.glob("*.mark"))) <= MAX_MARKS + 1
    assert not list(filled.glob("*.part"))


def test_a_program_outlives_its_archive(server: ServerProcess, table: str, archive: Path) -> None:
    cut, harmless = f"os.truncate({str(archive)!r}, 0)", "-Xmx1g -Dname=value"
    assert uses_archive(server, table, archive.parent, cut, QUESTDB_SF_JVM_OPTIONS=harmless)
    assert not uses_archive(server, table, archive.parent)
    server.assert_count(table, 2)


def flip_a_bit(archive: Path) -> None:
    content = bytearray(archive.read_bytes())
    content[len(content) // 2] ^= 1
    archive.write_bytes(content)


@pytest.mark.parametrize("damage", [flip_a_bit, lambda archive: os.truncate(archive, 1 << 20)])
def test_a_damaged_archive_is_replaced(archive: Path, damage: Callable[[Path], None]) -> None:
    assert next_start() == "SharedArchiveFile"
    damage(archive)
    # These starts deliver no rows, so their classes are not worth an archive.
    assert [next_start() for _ in range(3)] == ["", "DumpLoadedClassList", "DumpLoadedClassList"]


def test_a_jar_of_the_same_size_and_time_is_told_apart(archive: Path, tmp_path: Path) -> None:
    jar = Path(shutil.copy2(jar_path(), tmp_path))
    assert [next_start(jar), next_start(jar)] == ["", "DumpLoadedClassList"]
    flip_a_bit(jar)
    shutil.copystat(jar_path(), jar)
    assert next_start(jar) == ""


def test_what_others_can_write_is_ignored(archive: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    for path in (archive, archive.parent):
        path.chmod(0o770)
        assert next_start() == ""
        path.chmod(0o500)
        assert next_start() == "SharedArchiveFile"
        path.chmod(0o700)
    monkeypatch.setattr(_platform, "user", lambda: os.geteuid() + 1)
    assert next_start() == ""
    monkeypatch.setenv("XDG_CACHE_HOME", str(archive.parent / "home"))
    assert next_start() == ""
    assert not (archive.parent / "home").exists()


def test_a_cache_that_cannot_be_made(archive: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setenv("XDG_CACHE_HOME", str(archive))
    assert [next_start(), next_start()] == ["", ""]


def test_a_failed_build_leaves_nothing_and_is_not_repeated(
    server: ServerProcess, table: str, archive: Path
) -> None:
    (tried,) = archive.parent.glob("*.tried.mark")
    os.utime(tried, (0, 0))
    archive.unlink()
    before = set(archive.parent.iterdir())
    no_room = "import resource; resource.setrlimit(resource.RLIMIT_FSIZE, (1 << 20, 1 << 20))"
    assert not uses_archive(server, table, archive.parent, no_room)
    assert set(archive.parent.iterdir()) <= before
    assert next_start() == ""


def test_the_users_own_archive_wins(server: ServerProcess, table: str, archive: Path) -> None:
    mapped = f"assert {str(archive)!r} in open('/proc/self/maps').read()"
    own = f"-XX:SharedArchiveFile={archive}"
    assert not uses_archive(server, table, archive.parent, mapped, QUESTDB_SF_JVM_OPTIONS=own)


@pytest.mark.parametrize("variable", OPTIONS)
def test_options_that_may_conflict_end_the_tuning(
    variable: str, monkeypatch: pytest.MonkeyPatch
) -> None:
    for name in OPTIONS:
        monkeypatch.setenv(name, "-Dname=value -Xmx8g")
    assert _jvm_options.may_tune()
    for option in ("-XX:ArchiveClassesAtExit=a.jsa", "-Xmx32g", "-Djava.system.class.loader=A"):
        monkeypatch.setenv(variable, f"-Dname=value {option}")
        assert not _jvm_options.may_tune()

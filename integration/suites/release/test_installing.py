"""The package installs from git and from its archives, and then runs the demo by itself."""

from __future__ import annotations

import importlib.metadata
import json
import os
import shutil
import signal
import subprocess
import sys
import zipfile
from pathlib import Path

import pytest

from integration.suites.release.test_packaging import (
    BUNDLE,
    REPO,
    STANDALONE,
    TESTSERVER,
    VERSION,
    WHEEL,
)
from tests.harness.healthy import codes
from tests.harness.sources import JARS, copy_sources

OLD_PYSPARK = "3.5.9"
"""That of tools/setup.sh, which is in the cache."""
SDIST = WHEEL.with_name(f"questdb_sf-{VERSION}.tar.gz")
KEYS = {
    *("rows_read", "rows_in_questdb", "rows_received", "duplicates", "differing", "rows_at_kill"),
    *("unacked_at_kill", "reconnects", "frames_replayed", "without_keys", "seconds"),
}


def run(*command, **how) -> str:
    done = subprocess.run(command, capture_output=True, text=True, check=False, **how)
    assert done.returncode == 0, done.stdout + done.stderr
    return done.stdout


def without(tmp_path: Path, *hidden: str) -> dict[str, str]:
    """The environment of a machine that lacks some programs."""
    folder = tmp_path / "bin"
    folder.mkdir()
    for directory in filter(Path.is_dir, map(Path, os.get_exec_path())):
        for program in directory.iterdir():
            if program.name not in hidden and not (folder / program.name).is_symlink():
                (folder / program.name).symlink_to(program.absolute())
    dropped = {"QUESTDB_SF_PREBUILT", "PYTHONPATH", "JDK_JAVA_OPTIONS"}
    dropped |= {"JAVA_HOME"} if "java" in hidden else set()
    return {k: v for k, v in os.environ.items() if k not in dropped} | {"PATH": str(folder)}


def new_environment(tmp_path: Path, pyspark: str) -> Path:
    """A virtual environment that has only PySpark, linked from the cache."""
    venv = tmp_path / "venv"
    run(sys.executable, "-m", "venv", "--without-pip", venv)
    run(REPO / "tools/install.sh", venv / "bin/python", f"pyspark=={pyspark}")
    return venv


def pip_install(venv: Path, requirement: str, env: dict[str, str]) -> None:
    pip = (sys.executable, "-m", "pip", "--python", venv / "bin/python")
    run(*pip, "install", requirement, env=env, cwd=venv)


def build_wheel(source: Path, env: dict[str, str]) -> subprocess.CompletedProcess[str]:
    command = [sys.executable, "-m", "hatchling", "build", "-t", "wheel"]
    return subprocess.run(command, cwd=source, env=env, capture_output=True, text=True, check=False)


def assert_jars_are_gradles(folder: Path) -> None:
    expected = {jar.name: jar for jar in (BUNDLE, STANDALONE, TESTSERVER)}
    assert {jar.name for jar in folder.iterdir()} == set(expected)

    def entries(file) -> dict[str, int]:
        with zipfile.ZipFile(file) as jar:
            return {entry.filename: entry.CRC for entry in jar.infolist()}

    for name, jar in expected.items():
        assert entries(folder / name) == entries(jar), name


def demo(venv: Path, env: dict[str, str], interrupt_at: str | None = None) -> tuple[int, str, str]:
    """Runs the demo, and checks that it leaves neither a file nor a process."""
    empty = venv.parent / "an empty folder"
    empty.mkdir(exist_ok=True)
    log = venv.parent / "demo.log"
    with subprocess.Popen(
        [venv / "bin/questdb-sf", "demo"],
        cwd=empty,
        env={**env, "TMPDIR": str(empty)},
        stdout=subprocess.PIPE,
        stderr=subprocess.PIPE,
        text=True,
        start_new_session=True,
    ) as process:
        said = ""
        for line in process.stderr:
            said += line
            if line.startswith("streaming to"):
                os.link(next(empty.glob("*/spark.log")), log)  # the demo removes its own name
            if interrupt_at and line.startswith(interrupt_at):
                os.killpg(process.pid, signal.SIGINT)
        output = process.stdout.read()
    # Spark's start script leaves a zombie, which init reaps when it likes.
    processes = [line.split() for line in run("ps", "-Ao", "pgid=,stat=,comm=").splitlines()]
    assert [p for p in processes if p[0] == str(process.pid) and p[1][0] != "Z"] == []
    assert list(empty.iterdir()) == []
    assert not any(noise in said for noise in ("Traceback", "WARN", "ERROR")), said
    assert log.exists(), said
    # The demo works in a temporary folder, fills a table without keys, and kills its server.
    intended = {"TEMPORARY_DISK", "NO_DEDUP_KEYS", "POSSIBLE_DUPLICATES", "SERVER_UNAVAILABLE"}
    intended |= {"ROWS_UNDELIVERED", "TABLE_NOT_CHECKED", "LOSS_DETECTION_OFF"}
    assert codes(log.read_text(encoding="utf-8")) <= intended
    return process.returncode, output, said


def assert_the_demo_passes(venv: Path, env: dict[str, str]) -> None:
    status, output, said = demo(venv, env)
    assert status == 0, said + output
    result = json.loads(output)
    assert set(result) == KEYS
    assert (result["duplicates"], result["differing"]) == (0, 0)
    assert result["rows_received"] > result["rows_in_questdb"] == result["rows_read"] > 0
    assert result["without_keys"]["missing"] == result["without_keys"]["duplicates"] == 0


@pytest.mark.nightly
def test_from_the_git_url_with_maven_alone(tmp_path: Path) -> None:
    assert shutil.which("mvn"), "this test needs Maven: run `tools/setup.sh maven`"
    source = copy_sources(tmp_path / "repository")
    git = ("git", "-C", source, "-c", "user.name=test", "-c", "user.email=test@example.invalid")
    for words in (["init", "-q"], ["add", "."], ["commit", "-q", "--no-gpg-sign", "-m", "Test"]):
        run(*git, *words)
    venv, env = new_environment(tmp_path, OLD_PYSPARK), without(tmp_path, "gradle")
    # Old versions of pip refuse a URL without a host.
    pip_install(venv, f"questdb-sf[spark] @ git+file://localhost{source}", env)
    (packages,) = venv.glob("lib/*/site-packages")
    assert (packages / f"pyspark-{OLD_PYSPARK}.dist-info").is_dir()
    assert_jars_are_gradles(packages / "questdb_sf/jars")
    assert_the_demo_passes(venv, env)


@pytest.fixture
def installed_wheel(tmp_path: Path) -> tuple[Path, dict[str, str]]:
    """A virtual environment with the wheel, and the variables of a machine without build tools."""
    venv = new_environment(tmp_path, importlib.metadata.version("pyspark"))
    env = without(tmp_path, "gradle", "mvn", "javac")
    pip_install(venv, f"{WHEEL}[spark]", env)
    return venv, env


@pytest.mark.nightly
def test_from_the_wheel_without_any_build_tool(installed_wheel) -> None:
    venv, env = installed_wheel
    page = run(venv / "bin/questdb-sf", "manual", "options", env=env, cwd=venv)
    assert page == (REPO / "docs/options.md").read_text(encoding="utf-8")
    assert run(venv / "bin/questdb-sf", "manual", env=env, cwd=venv).startswith("Getting started:")
    assert_the_demo_passes(venv, env)


@pytest.mark.nightly
def test_ctrl_c_ends_the_demo(installed_wheel) -> None:
    assert demo(*installed_wheel, interrupt_at="streaming")[:2] == (130, "")


def test_the_sdist_needs_no_build_tool(tmp_path: Path) -> None:
    run("tar", "xzf", SDIST, "-C", tmp_path)
    source = tmp_path / f"questdb_sf-{VERSION}"
    env = without(tmp_path, "gradle", "mvn", "javac", "java")
    assert build_wheel(source, env).returncode == 0
    assert (source / "dist" / WHEEL.name).read_bytes() == WHEEL.read_bytes()
    (source / JARS / BUNDLE.name).unlink()
    done = build_wheel(source, env)
    assert (done.returncode, BUNDLE.name in done.stderr) == (1, True)


def with_stale_jars(tmp_path: Path) -> Path:
    source = copy_sources(tmp_path / "clone")
    (source / ".gitignore").unlink()
    (source / JARS).mkdir()
    for name in (BUNDLE.name, STANDALONE.name, TESTSERVER.name, "questdb-sf-bundle-0.0.1.jar"):
        (source / JARS / name).write_text("stale")
    return source


@pytest.mark.nightly
@pytest.mark.parametrize("tool", ["maven", "system-gradle", "wrapper-gradle"])
def test_a_clone_with_stale_jars_and_one_build_tool(tmp_path: Path, tool: str) -> None:
    source = with_stale_jars(tmp_path)
    hidden = {"maven": ["gradle"], "system-gradle": ["mvn"], "wrapper-gradle": ["gradle", "mvn"]}
    env = without(tmp_path, *hidden[tool])
    if tool == "wrapper-gradle":
        (tmp_path / "bin/gradle").symlink_to(REPO / "gradlew")
    done = build_wheel(source, env)
    assert done.returncode == 0, done.stderr
    with zipfile.ZipFile(source / "dist" / WHEEL.name) as wheel:
        wheel.extractall(tmp_path / "wheel")
    assert_jars_are_gradles(tmp_path / "wheel/questdb_sf/jars")


@pytest.mark.nightly
def test_make_runs_junit_where_no_gradle_9_can_be_had(tmp_path: Path) -> None:
    source = copy_sources(tmp_path / "clone")
    shutil.copytree(REPO / "tests", source / "tests")
    shutil.copytree(REPO / "integration", source / "integration")
    (source / ".venv").symlink_to(REPO / ".venv")
    wrapper = source / "gradle/wrapper/gradle-wrapper.properties"
    wrapper.write_text("distributionUrl=file:/nowhere/gradle-9.0.0-absent-bin.zip\n")
    env = without(tmp_path, "gradle", "micromamba") | {"GRADLE_USER_HOME": str(tmp_path / "home")}
    said = run("make", "test", "ARGS=junit java-lint", cwd=source, env=env)
    assert "Java is not linted" in said
    assert int(said.splitlines()[-1].split()[0]) > 2000


@pytest.mark.parametrize(
    ("hidden", "java", "named"),
    [
        (("mvn", "gradle"), None, "Maven or Gradle"),
        (("java", "javac"), None, "no java"),
        (("java", "javac"), "1.8", "Java 8"),
        (("java", "javac"), "17", "JRE"),
    ],
)
def test_a_missing_tool_is_one_sentence(tmp_path: Path, hidden, java, named) -> None:
    source, env = with_stale_jars(tmp_path), without(tmp_path, *hidden)
    if java:
        script = tmp_path / "bin/java"
        script.write_text(
            f"#!/bin/sh\nprintf '  java.home = {tmp_path}\\n  java.specification.version = {java}\\n' >&2\n"
        )
        script.chmod(0o755)
    done = build_wheel(source, env)
    (sentence,) = done.stderr.strip().splitlines()
    assert (done.returncode, named in sentence) == (1, True), sentence
    assert list(source.glob("dist/*")) == []

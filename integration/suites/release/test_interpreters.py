"""Tests the package without Spark, in a fresh environment for each installed Python from 3.10 to 3.15."""

from __future__ import annotations

import os
import shutil
import subprocess
import sys
from collections.abc import Iterator
from pathlib import Path

import pytest

from tests.harness.waiting import PATIENCE_SECONDS

pytestmark = pytest.mark.nightly

REPO = Path(__file__).resolve().parents[3]
PINS = REPO / "tools/requirements-spark.txt"
TEST_TOOLS = ("pytest", "pytest-timeout", "requests")
MINORS = range(10, 16)
TESTS = ("test_slots.py", "test_slot_commands.py", "test_frames.py", "test_spark_api.py")


def candidates(minor: int) -> Iterator[Path]:
    """Yields the candidates for Python 3.minor from PATH and pyenv."""
    if found := shutil.which(f"python3.{minor}"):
        yield Path(found)
    root = Path(os.environ.get("PYENV_ROOT", Path.home() / ".pyenv"))
    yield from sorted(root.glob(f"versions/3.{minor}.*/bin/python3.{minor}"))


def usable(python: Path, minor: int) -> bool:
    """Whether the interpreter really is that version (it may be a shim) and can create virtual environments."""
    code = f"import sys, venv, ensurepip; sys.exit(sys.version_info[:2] != (3, {minor}))"
    return subprocess.run([python, "-c", code], capture_output=True, check=False).returncode == 0


def others() -> dict[str, Path]:
    """Returns one interpreter per version, except the version that runs the tests."""
    found = {}
    for minor in MINORS:
        if minor != sys.version_info.minor:
            for python in candidates(minor):
                if usable(python, minor):
                    found[f"3.{minor}"] = python
                    break
    return found


@pytest.mark.parametrize("python", others().values(), ids=others().keys())
def test_the_wheel_on_another_python(python: Path, tmp_path: Path) -> None:
    wheel = next((REPO / "build/dist").glob("*.whl"))
    fresh = tmp_path / "venv"
    inside = fresh / "bin/python"
    package = fresh / f"lib/python{python.name.removeprefix('python')}/site-packages/questdb_sf"
    tests: list[str | Path] = [REPO / "tests/unit" / name for name in TESTS]
    commands: tuple[list[str | Path], ...] = (
        [python, "-m", "venv", "--without-pip", fresh],
        [REPO / "tools/install.sh", inside, "-c", PINS, wheel, *TEST_TOOLS],
        [inside, "-W", "error", "-m", "compileall", "-q", package],
        [inside, "-m", "pytest", "-q", "-p", "no:cacheprovider", "--timeout=60", *tests],
        [fresh / "bin/questdb-sf", "--version"],
    )
    ours = {
        k: v for k, v in os.environ.items() if not k.startswith(("PYTHON", "PYTEST", "VIRTUAL"))
    }
    for command in commands:
        done = subprocess.run(
            command,
            cwd=REPO,
            env=ours,
            capture_output=True,
            text=True,
            timeout=2 * PATIENCE_SECONDS,
            check=False,
        )
        assert done.returncode == 0, f"{command}\n{done.stdout}\n{done.stderr}"

"""Runs ruff (format and lint) on all Python, and mypy on the source. `--fix` applies ruff's fixes."""

from __future__ import annotations

import os
import subprocess
import sys
from pathlib import Path

REPO = Path(__file__).resolve().parent.parent
CONFIG = "pyproject.toml"
FOLDERS = ("python", "tools", "examples", "tests", "integration")
TYPED = ("python/src", "tools", "examples")
"""Tests are linted, but need no types."""


def commands(fix: bool) -> dict[str, list[str]]:
    """Returns each check's command by name. Run the commands from the repository root."""
    ruff = [sys.executable, "-m", "ruff"]
    if fix:
        return {
            "ruff check": [*ruff, "check", "-q", "--config", CONFIG, "--fix", *FOLDERS],
            "ruff format": [*ruff, "format", "-q", "--config", CONFIG, *FOLDERS],
        }
    return {
        "ruff check": [
            *ruff,
            "check",
            "-q",
            "--output-format=concise",
            "--config",
            CONFIG,
            *FOLDERS,
        ],
        "ruff format": [
            *ruff,
            "format",
            "-q",
            "--check",
            "--output-format=concise",
            "--config",
            CONFIG,
            *FOLDERS,
        ],
        "mypy --strict": [
            sys.executable,
            "-m",
            "mypy",
            "--no-error-summary",
            "--config-file",
            CONFIG,
            *TYPED,
        ],
    }


def main(fix: bool) -> dict[str, bool]:
    """Runs every check, even after a failure, and returns whether each passed."""
    environment = {**os.environ, "NO_COLOR": "1"}
    return {
        name: subprocess.run(command, cwd=REPO, env=environment, check=False).returncode == 0
        for name, command in commands(fix).items()
    }


if __name__ == "__main__":
    sys.exit(0 if all(main("--fix" in sys.argv).values()) else 1)

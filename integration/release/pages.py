"""Extracts code blocks from documentation pages and runs them verbatim."""

from __future__ import annotations

import os
import re
import subprocess
import sys
from collections.abc import Iterator
from pathlib import Path

from tests.harness.server import ServerProcess

BLOCK = re.compile(r"^<!-- run -->\n```(\w+)\n(.*?)^```$", re.MULTILINE | re.DOTALL)
ANY_BLOCK = re.compile(r"^```(python|bash|sh|shell|console|sql|scala)\n(.*?)^```$", re.M | re.S)


def blocks(page: Path) -> Iterator[tuple[str, str]]:
    """Yields the language and text of each runnable block, in order."""
    yield from BLOCK.findall(page.read_text(encoding="utf-8"))


def block(page: Path, word: str) -> str:
    """Returns the only block on the page that contains ``word``."""
    (found,) = [text for _, text in ANY_BLOCK.findall(page.read_text()) if word in text]
    return str(found)


class Reader:
    """Runs a page's examples verbatim. Environment variables supply the server address and the slot directory."""

    def __init__(self, server: ServerProcess, work: Path, python: Path | None = None) -> None:
        self._server = server
        self._work = work
        python = python or Path(sys.executable)
        theirs = {k: v for k, v in os.environ.items() if not k.startswith(("PYSPARK_", "PYTHON"))}
        self._environment = {
            **theirs,
            "PATH": f"{python.parent}{os.pathsep}{os.environ['PATH']}",
            "QUESTDB_ADDR": server.addr,
            "SF_DIR": str(work / "sf"),
            "DEAD_LETTERS": str(work / "letters"),
        }

    def follow(self, page: Path) -> None:
        """Runs the blocks with ``<!-- run -->`` above them, in order."""
        for language, text in blocks(page):
            if language == "sql":
                for statement in filter(None, map(str.strip, text.split(";"))):
                    self._server.sql(statement)
            elif language == "bash":
                done = self.run(["bash", "-eu", "-c", text], good=(0, 1))
                assert "usage:" not in done.stderr, done.stderr
            elif language == "python":
                self.run(["python", "-c", text])
            else:
                raise AssertionError(f"{page.name}: nobody can run {language}")

    def run(
        self, command: list[str], *, typed: str = "", good: tuple[int, ...] = (0,), **also: str
    ) -> subprocess.CompletedProcess[str]:
        """Runs a command to completion.

        :param typed: standard input
        :param good: accepted exit statuses; slot commands exit 1 if a slot needs attention
        :param also: extra environment variables
        """
        done = subprocess.run(
            command,
            cwd=self._work,
            env={**self._environment, **also},
            input=typed,
            capture_output=True,
            text=True,
            timeout=280,
            check=False,
        )
        assert done.returncode in good, f"{command[-1]}\n{done.stdout}\n{done.stderr}"
        return done

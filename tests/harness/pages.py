"""Extracts code blocks from documentation pages and runs them verbatim."""

from __future__ import annotations

import json
import os
import re
import subprocess
import sys
from pathlib import Path

from tests.harness.server import REPOSITORY, ServerProcess
from tests.harness.waiting import PATIENCE_SECONDS

BLOCK = re.compile(r"^<!-- (run|continue) -->\n```(\w+)\n(.*?)^```$", re.MULTILINE | re.DOTALL)
ANY_BLOCK = re.compile(r"^```(python|bash|sh|shell|console|sql|scala)\n(.*?)^```$", re.M | re.S)
README = REPOSITORY / "README.md"
PAGES = [README, *sorted((REPOSITORY / "docs").rglob("*.md"))]
_REPORT_FAILURES = """trap 'echo "failed with $?: $BASH_COMMAND" >&2' ERR"""
_FAILURE = re.compile(r"^failed with (\d+): (.*)$", re.MULTILINE)
MISTAKE = re.compile(
    r"same (?:time and )?deduplication keys.*|new keys that no field reads.*|applies to no column.*"
    r"|A clock change (?:repeats|skips).*|of a batch were blank.*|read from this table.*"
)
"""Finds the sink's warnings of mistakes that fail no write. No example may draw one."""
_PROMPT = Path(__file__).with_name("prompt.py")


def blocks(page: Path) -> list[tuple[str, str]]:
    """Returns the language and text of each program on the page: a runnable block, and those that continue it.

    A block continues the last program in its own language.
    """
    programs: list[tuple[str, str]] = []
    for mark, language, text in BLOCK.findall(page.read_text(encoding="utf-8")):
        if mark == "run":
            programs.append((language, text))
        else:
            last = max(n for n, program in enumerate(programs) if program[0] == language)
            programs[last] = (language, f"{programs[last][1]}\n{text}")
    return programs


def block(page: Path, word: str) -> str:
    """Returns the only block on the page that contains ``word``."""
    (found,) = [text for _, text in ANY_BLOCK.findall(page.read_text()) if word in text]
    return str(found)


class Reader:
    """Runs a page's examples, with the test's server in place of ``localhost:9000``."""

    def __init__(self, server: ServerProcess, work: Path, python: Path | None = None) -> None:
        self._server = server
        self._work = work
        python = python or Path(sys.executable)
        ours = ("PYSPARK_", "PYTHON", "QDB_CLIENT_CONF")
        theirs = {k: v for k, v in os.environ.items() if not k.startswith(ours)}
        self._environment = {
            **theirs,
            "PATH": f"{python.parent}{os.pathsep}{os.environ['PATH']}",
            "QUESTDB_ADDR": server.addr,
            "SF_DIR": str(work / "sf"),
            "DEAD_LETTERS": str(work / "letters"),
        }

    def examples(self, *pages: Path) -> dict[Path, list[tuple[str, str]]]:
        """Runs the pages' Python, Scala and Spark SQL programs, and returns the language and output of each.

        All programs share one process, and so one JVM. A page's Scala programs repeat the work of its Python programs.
        If it has none, its first program runs twice instead.
        """
        programs = {}
        for page in pages:
            found = [program for program in blocks(page) if program[0] != "bash"]
            alone = all(language != "scala" for language, _ in found)
            programs[page] = found[:1] * alone + found
        typed = json.dumps([program for found in programs.values() for program in found])
        done = self.run(["python", "-c", _PROMPT.read_text(encoding="utf-8")], typed=typed)
        printed = iter(done.stdout.split("\f"))
        return {
            page: [(language, next(printed)) for language, _ in found]
            for page, found in programs.items()
        }

    def follow(self, page: Path) -> list[tuple[int, str]]:
        """Runs the shell and QuestDB SQL blocks marked ``<!-- run -->``. Returns each failed command with its status.

        A command exits with 1 if a slot needs attention, so the caller says which ones may.
        """
        failed = []
        for language, text in blocks(page):
            if language == "sql":
                for statement in filter(None, map(str.strip, text.split(";"))):
                    self._server.sql(statement)
            elif language == "bash":
                done = self.run(
                    ["bash", "-uo", "pipefail", "-c", f"{_REPORT_FAILURES}\n{text}\ntrue"]
                )
                assert "Traceback" not in done.stderr, done.stderr
                failed += [
                    (int(status), command) for status, command in _FAILURE.findall(done.stderr)
                ]
        return failed

    def run(
        self, command: list[str], *, typed: str = "", **also: str
    ) -> subprocess.CompletedProcess[str]:
        """Runs a command that must succeed.

        :param typed: standard input
        :param also: extra environment variables
        """
        done = subprocess.run(
            [word.replace("localhost:9000", self._server.addr) for word in command],
            cwd=self._work,
            env={**self._environment, **also},
            input=typed.replace("localhost:9000", self._server.addr),
            capture_output=True,
            text=True,
            timeout=2 * PATIENCE_SECONDS,
            check=False,
        )
        assert done.returncode == 0, f"{command[-1]}\n{done.stdout}\n{done.stderr}"
        assert MISTAKE.findall(done.stderr) == [], command[-1]
        return done

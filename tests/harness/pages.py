"""Extracts code blocks from documentation pages and runs them verbatim. Each must pass ``healthy.py``."""

from __future__ import annotations

import json
import os
import re
import subprocess
import sys
import tempfile
from collections.abc import Collection
from pathlib import Path
from typing import NamedTuple

from tests.harness import healthy
from tests.harness.server import REPOSITORY, ServerProcess
from tests.harness.waiting import PATIENCE_SECONDS

BLOCK = re.compile(
    r"^<!-- (run|continue)(?:: ([\w, ]+))? -->\n```(\w+)\n(.*?)^```$", re.MULTILINE | re.DOTALL
)
ANY_BLOCK = re.compile(r"^```(python|bash|sh|shell|console|sql|scala)\n(.*?)^```$", re.M | re.S)
README = REPOSITORY / "README.md"
PAGES = [README, *sorted((REPOSITORY / "docs").rglob("*.md"))]
_REPORT_FAILURES = """trap 'echo "failed with $?: $BASH_COMMAND" >&2' ERR"""
_FAILURE = re.compile(r"^failed with (\d+): (.*)$", re.MULTILINE)
_PROMPT = Path(__file__).with_name("prompt.py")
_END_OF_SNIPPET = re.compile(r"\f(\d+)\n")


class Snippet(NamedTuple):
    """A marked block, with the warning codes that its marker declares."""

    page: Path
    line: int
    text: str
    declared: frozenset[str] = frozenset()


_CANARY = Snippet(
    Path(__file__),
    0,
    """
import contextlib
spark._jvm.org.slf4j.LoggerFactory.getLogger("org.questdbsf.Canary").warn("no code")
with contextlib.suppress(Exception):
    spark.range(1).selectExpr("raise_error('canary')").collect()
""",
)
"""Runs after the pages and must fail the check, which could otherwise go blind with a new Spark."""


def blocks(page: Path) -> list[tuple[str, list[Snippet]]]:
    """Returns the language and snippets of each program on the page: a runnable block, and those that continue it.

    A block continues the last program in its own language.
    """
    programs: list[tuple[str, list[Snippet]]] = []
    whole = page.read_text(encoding="utf-8")
    for found in BLOCK.finditer(whole):
        mark, declared, language, text = found.groups("")
        line = whole.count("\n", 0, found.start()) + 1
        if mark == "run":
            programs.append((language, []))
        last = next(snippets for its, snippets in reversed(programs) if its == language)
        last.append(Snippet(page, line, text, frozenset(re.findall(r"\w+", declared))))
    return programs


def block(page: Path, word: str) -> str:
    """Returns the only block on the page that contains ``word``."""
    (found,) = [text for _, text in ANY_BLOCK.findall(page.read_text()) if word in text]
    return str(found)


class Reader:
    """Runs a page's examples, with the test's server in place of ``localhost:9000``."""

    def __init__(
        self,
        server: ServerProcess,
        work: Path,
        python: Path | None = None,
        *,
        checks_health: bool = True,
    ) -> None:
        self._server = server
        self._checks_health = checks_health
        self._work = work
        self._excused = [rf"TEMPORARY_DISK.*{re.escape(str(work))}"]  # pytest's folder is temporary
        python = python or Path(sys.executable)
        ours = ("PYSPARK_", "PYTHON", "QDB_CLIENT_CONF")
        theirs = {k: v for k, v in os.environ.items() if not k.startswith(ours)}
        self._environment = {
            **theirs,
            "PATH": f"{python.parent}{os.pathsep}{os.environ['PATH']}",
            "QUESTDB_ADDR": server.addr,
            "SF_DIR": str(work / "sf"),
            "DEAD_LETTERS": str(work / "letters"),
            "TZ": "UTC",  # The pages' timestamps have no zone, and the stored rows are compared.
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
        to_run = [program for found in programs.values() for program in found]
        has_spark = any("SparkSession" in one.text for _, its in to_run for one in its)
        if has_spark and self._checks_health:
            to_run.append(("python", [_CANARY]))
        typed = json.dumps([(language, [one.text for one in its]) for language, its in to_run])
        done, application = self._run(["python", "-c", _PROMPT.read_text(encoding="utf-8")], typed)
        if self._checks_health:
            self._check([one for _, its in to_run for one in its], done.stderr, application)
        printed = iter(done.stdout.split("\f"))
        return {
            page: [(language, next(printed)) for language, _ in found]
            for page, found in programs.items()
        }

    def _check(self, snippets: list[Snippet], log: str, application: healthy.Application) -> None:
        """Gives each snippet the lines and the jobs between its predecessor's end and its own."""
        *parts, at_exit = _END_OF_SNIPPET.split(log)
        logs, ends = parts[::2], [int(millis) for millis in parts[1::2]]
        jobs = application.failed_jobs()
        wrong = [f"at exit: {one}" for one in healthy.complaints(at_exit, (), self._excused)]
        for snippet, said, begin, end in zip(snippets, logs, [0, *ends[:-1]], ends, strict=True):
            found = [complaint for started, complaint in jobs if begin < started <= end]
            found += healthy.complaints(said, snippet.declared, self._excused)
            if snippet is _CANARY:
                for sign in (r"^job \d+ failed", "Lost task", "Canary: no code"):
                    assert any(re.search(sign, one) for one in found), f"{sign} went unnoticed"
                continue
            # Many warnings come once in a process, so a repetition, also in Scala, may lack them.
            alike = (
                its
                for other, its in zip(snippets, logs, strict=True)
                if (other.page, other.declared) == (snippet.page, snippet.declared)
            )
            found += healthy.missing("\n".join(alike), snippet.declared)
            wrong += [f"{snippet.page.name}:{snippet.line}: {one}" for one in found]
        healthy.assert_none(wrong)

    def follow(self, page: Path, *excused: str) -> list[tuple[int, str]]:
        """Runs the shell and QuestDB SQL blocks marked ``<!-- run -->``. Returns each failed command with its status.

        A command exits with 1 if a slot needs attention, so the caller says which ones may.
        """
        failed = []
        for language, snippets in blocks(page):
            text = "\n".join(one.text for one in snippets)
            if language == "sql":
                for statement in filter(None, map(str.strip, text.split(";"))):
                    self._server.sql(statement)
            elif language == "bash":
                done = self.run(
                    ["bash", "-uo", "pipefail", "-c", f"{_REPORT_FAILURES}\n{text}\ntrue"],
                    declared={code for one in snippets for code in one.declared},
                    excused=excused,
                )
                assert "Traceback" not in done.stderr, done.stderr
                failed += [
                    (int(status), command) for status, command in _FAILURE.findall(done.stderr)
                ]
        return failed

    def run(
        self,
        command: list[str],
        *,
        typed: str = "",
        declared: Collection[str] = (),
        excused: Collection[str] = (),
        **also: str,
    ) -> subprocess.CompletedProcess[str]:
        """Runs a command that must succeed, and look healthy.

        :param typed: standard input
        :param declared: the codes of the warnings that the command must log
        :param excused: patterns for the lines that the test itself causes
        :param also: extra environment variables
        """
        done, application = self._run(command, typed, **also)
        if self._checks_health:
            # spark-submit copies the standard error of a Python program to standard output.
            log = f"{done.stdout}\n{done.stderr}"
            application.check(log, declared, [*self._excused, *excused])
        return done

    def _run(
        self, command: list[str], typed: str, **also: str
    ) -> tuple[subprocess.CompletedProcess[str], healthy.Application]:
        application = healthy.Application(Path(tempfile.mkdtemp(prefix="watch-", dir=self._work)))
        is_pipeline = "spark-pipelines " in command[-1]
        done = subprocess.run(
            [word.replace("localhost:9000", self._server.addr) for word in command],
            cwd=self._work,
            env=application.environment(self._environment | also, is_pipeline=is_pipeline),
            input=typed.replace("localhost:9000", self._server.addr),
            capture_output=True,
            text=True,
            timeout=2 * PATIENCE_SECONDS,
            check=False,
        )
        assert done.returncode == 0, f"{command[-1]}\n{done.stdout}\n{done.stderr}"
        return done, application

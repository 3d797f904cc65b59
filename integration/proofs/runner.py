"""Runs a proof: its options, its folder, its processes, its JSON line and its exit status.

A proof is the module ``NAME.proof`` of this package. Its ``prove(run)`` fills ``run.verdict``, and it may also have:

- ``arguments(parser)``, which declares its options. With ``PASSES_ON = True``, all others are in ``options.others``.
- ``obstacle(options)``, which says why it cannot run, or returns None.
- ``prove_part(run)``, which is the other side of :meth:`Run.apart`.

Progress goes to stderr, and one JSON line to stdout. The exit status is 0 if the proof holds, 1 if it does not, and 2
if it cannot run. A run that does not hold leaves its files in ``build/proofs/NAME``.
"""

from __future__ import annotations

import argparse
import fcntl
import json
import os
import random
import shutil
import signal
import subprocess
import sys
import time
from collections.abc import Iterator, Mapping, Sequence
from contextlib import ExitStack, contextmanager, redirect_stdout
from importlib import import_module
from pathlib import Path
from types import ModuleType
from typing import Any

from integration.proofs.verdict import Verdict
from tests.harness import class_archives, servers
from tests.harness.processes import END_SECONDS, STDERR
from tests.harness.reports import REPOSITORY, say
from tests.harness.server import ServerProcess
from tests.harness.spark import session

WORK = REPOSITORY / "build/proofs"
NEW_YORK = "America/New_York"
_MODULES = {"integration": "container.proof", "test-versions": "versions.proof", "proofs": "proof"}
_OF_PART = "verdict.json"


class Run(ExitStack):
    """One run of a proof. What it starts ends with it."""

    def __init__(self, words: Sequence[str], options: argparse.Namespace, work: Path) -> None:
        super().__init__()
        self._words = words
        self.options, self.work = options, work
        self.verdict = Verdict()

    def server(
        self, *arguments: str, environment: Mapping[str, str] | None = None, name: str = "server"
    ) -> ServerProcess:
        """Starts the server that ``SERVER`` selects, in the folder ``name``."""
        server = servers.new_server(self.work / name / "root", *arguments, environment=environment)
        self.callback(server.kill)
        server.start()
        self.verdict.figures["version"] = server.version()
        say(f"{servers.kind()} {server.version()}")
        return server

    def spark(self, settings: Mapping[str, str], cores: int = 2) -> Any:
        """Starts Spark without its UI. A Python process can do that with one master only."""
        class_archives.use_in_children()
        spark = session(self._words[0], self.work, cores, {"spark.ui.enabled": "false", **settings})
        self.callback(spark.stop)
        return spark

    def apart(
        self,
        part: str,
        python: str | Path = sys.executable,
        launcher: Sequence[str] = (),
        environment: Mapping[str, str] | None = None,
    ) -> dict[str, Any]:
        """Runs the proof's ``prove_part`` in a process of its own, in the folder ``part``. Returns its figures.

        :param launcher: a command that makes namespaces, whose processes all end with it
        """
        work = self.work / part
        work.mkdir()
        seed = [f"--seed={self.options.seed}"] if "seed" in self.options else []
        with subprocess.Popen(
            [
                *launcher,
                python,
                "-m",
                "integration.proofs",
                *self._words,
                *seed,
                f"--inside={work}",
            ],
            cwd=REPOSITORY,
            env=environment,
            stdin=subprocess.DEVNULL,
            stdout=STDERR,
            start_new_session=True,
        ) as process:
            try:
                process.wait()
            finally:
                process.send_signal(signal.SIGKILL if launcher else signal.SIGTERM)
                process.wait(END_SECONDS)
        if not (work / _OF_PART).exists():
            raise RuntimeError(f"{part} ended with status {process.returncode}")
        figures, problems = json.loads((work / _OF_PART).read_bytes())
        for problem in problems:
            self.verdict.fail(f"{part}: {problem}")
        return dict(figures)


def seeded(parser: argparse.ArgumentParser) -> None:
    """Declares the seed, which the runner prints."""
    parser.add_argument(
        "--seed", type=int, default=random.SystemRandom().randrange(10**6), help="repeats a run"
    )


def in_new_york() -> None:
    """Puts this process and those that it starts into a zone that is not UTC."""
    os.environ["TZ"] = NEW_YORK
    time.tzset()


def parse(words: Sequence[str]) -> tuple[ModuleType, argparse.Namespace]:
    """Returns the proof that the first word names, and the options that the others give."""
    name, *rest = words
    proof = import_module("integration.proofs." + _MODULES.get(name, f"{name}.proof"))
    parser = argparse.ArgumentParser(
        prog=f"make {name}",
        description=proof.__doc__,
        formatter_class=argparse.RawDescriptionHelpFormatter,
        allow_abbrev=False,
    )
    parser.add_argument("--inside", type=Path, help=argparse.SUPPRESS)
    getattr(proof, "arguments", lambda _: None)(parser)
    if getattr(proof, "PASSES_ON", False):
        options, options.others = parser.parse_known_args(rest)
    else:
        options = parser.parse_args(rest)
    if not options.inside and (why := getattr(proof, "obstacle", lambda _: None)(options)):
        parser.error(why)
    return proof, options


def main(words: Sequence[str]) -> int:
    """Returns the exit status."""
    proof, options = parse(words)
    signal.signal(signal.SIGTERM, lambda *_: sys.exit(143))
    if options.inside:
        verdict = _verdict(proof.prove_part, Run(words, options, options.inside))
        (options.inside / _OF_PART).write_text(json.dumps([verdict.figures, verdict.problems()]))
        return 0
    began, work = time.monotonic(), WORK / words[0]
    about = {"server": servers.kind()} | ({"seed": options.seed} if "seed" in options else {})
    say(", ".join(f"{key} {value}" for key, value in about.items()), sys.stderr)
    with _alone(work):
        verdict = _verdict(proof.prove, Run(words, options, work))
        if problems := verdict.problems():
            say("\n  ".join([f"FAILED; the files are in {work}", *problems]), sys.stderr)
        else:
            shutil.rmtree(work, ignore_errors=True)
    about |= {"seconds": round(time.monotonic() - began, 1), "problems": problems}
    print(json.dumps(verdict.figures | about), flush=True)
    return 1 if problems else 0


def _verdict(prove: Any, run: Run) -> Verdict:
    def whole() -> None:
        with run:
            prove(run)

    with redirect_stdout(sys.stderr):
        run.verdict.attempt(run.work.name, whole)
    return run.verdict


@contextmanager
def _alone(work: Path) -> Iterator[None]:
    """Empties a proof's folder, and keeps a second run of that proof out of it."""
    work.parent.mkdir(parents=True, exist_ok=True)
    with work.with_suffix(".lock").open("w") as lock:
        try:
            fcntl.flock(lock, fcntl.LOCK_EX | fcntl.LOCK_NB)
        except BlockingIOError:
            say(f"error: another run uses {work}: wait for it to finish", sys.stderr)
            raise SystemExit(2) from None
        shutil.rmtree(work, ignore_errors=True)
        work.mkdir(exist_ok=True)
        yield

"""A Spark application that plays the situations one at a time, and its remote control.

It has a session of its own, because the gauge and the tab's summary cover all writes of an application.
"""

from __future__ import annotations

import json
import os
import subprocess
import sys
from collections.abc import Callable
from contextlib import suppress
from dataclasses import asdict, dataclass
from functools import partial
from pathlib import Path
from typing import Any, TextIO

from tests.harness import class_archives, surfaces, tab
from tests.harness.database import QuestDb
from tests.harness.processes import END_SECONDS
from tests.harness.reports import REPOSITORY
from tests.harness.scene import Scene
from tests.harness.situations import SITUATIONS, Situation
from tests.harness.spark import fast_settings, session
from tests.harness.surfaces import Expected, Findings
from tests.harness.waiting import PATIENCE_SECONDS, eventually

WITHIN_SECONDS = min(PATIENCE_SECONDS, 60)
"""How long a situation may take to show on a busy machine."""


@dataclass
class Showing:
    """A situation that lasts while somebody looks at it."""

    address: str
    write_id: str
    expected: Expected


class Stage:
    """Starts the application when it is needed. After a situation that went wrong, the next gets a new one."""

    def __init__(self, server: QuestDb, work: Path, python: str | Path = sys.executable) -> None:
        self._command = [
            str(python),
            "-m",
            "integration.proofs.ui.stage",
            str(work),
            str(server.port),
        ]
        self._log = work / "stage.log"
        self._application: subprocess.Popen[str] | None = None
        work.mkdir(parents=True, exist_ok=True)

    def play(
        self, name: str, linger: bool = False, look: Callable[[Showing], object] = lambda _: None
    ) -> Findings:
        """Causes a situation, lets ``look`` see it, and cures it.

        :param linger: whether to keep reading the surfaces for as long as the situation says
        """
        try:
            during = self._ask({"name": name, "linger": linger})
            look(Showing(during["address"], during["id"], Expected(**during["expected"])))
            after = self._ask({})
        except BaseException:
            self.close()
            raise
        found = Findings(**during["findings"])
        found.problems += [f"after the cure, {one}" for one in after["problems"]]
        if found.problems:
            self.close()
        return found

    def _ask(self, question: dict[str, Any]) -> dict[str, Any]:
        if self._application is None:
            with self._log.open("a") as log:
                self._application = subprocess.Popen(
                    self._command,
                    cwd=REPOSITORY,
                    stdin=subprocess.PIPE,
                    stdout=subprocess.PIPE,
                    stderr=log,
                    text=True,
                )
        assert self._application.stdout is not None
        print(json.dumps(question), file=self._application.stdin, flush=True)
        line = self._application.stdout.readline()
        assert line, f"Spark has ended; {self._log} says: {self._log.read_text()[-1500:]}"
        return dict(json.loads(line))

    def close(self) -> None:
        """The end of its input ends the application."""
        application, self._application = self._application, None
        if application is not None:
            with suppress(subprocess.TimeoutExpired):
                application.communicate(timeout=END_SECONDS)
            application.kill()
            application.wait()


def _arrange(scene: Scene, situation: Situation, linger: bool) -> dict[str, Any]:
    situation.arrange(scene)
    expected = Expected.of(situation, scene)
    lasts = situation.lasts if linger else 0
    found = surfaces.compare(lambda: surfaces.read(scene), expected, WITHIN_SECONDS, lasts)
    if (scene.server.count(scene.table) < scene.fed) != situation.stuck:
        found.problems.append(
            f"the table has {scene.server.count(scene.table)} of {scene.fed} rows"
        )
    return {
        "address": tab.address(scene.spark),
        "id": (surfaces.write_in_json(scene) or {}).get("id"),
        "expected": asdict(expected),
        "findings": asdict(found),
    }


def _cure(scene: Scene, situation: Situation) -> dict[str, Any]:
    situation.cure(scene)
    with suppress(AssertionError):
        eventually("rows", lambda: scene.server.count(scene.table) >= scene.fed, WITHIN_SECONDS)
    expected = Expected("ok", ended=scene.query is None)
    found = surfaces.compare(lambda: surfaces.read(scene), expected, WITHIN_SECONDS)
    if (count := scene.server.count(scene.table)) != scene.fed:
        found.problems.append(f"the table has {count} of {scene.fed} rows")
    found.problems += _backlog(scene)
    return asdict(found)


def _backlog(scene: Scene) -> list[str]:
    """Rows that are still counted as waiting would keep a scheduled job from ending."""

    def rows() -> int:
        return int(surfaces.write_in_json(scene)["counters"]["total"]["undelivered_rows"])

    with suppress(AssertionError):
        eventually("no backlog", lambda: not rows(), WITHIN_SECONDS)
    return [f"undelivered_rows is {left}"] if (left := rows()) else []


def main(work: Path, port: int, answers: TextIO) -> None:
    import pyspark

    os.environ["SPARK_HOME"] = str(Path(pyspark.__file__).parent)
    os.environ["SPARK_LOCAL_IP"] = "127.0.0.1"
    class_archives.use_in_children()
    server = QuestDb()
    server.port = port
    spark = partial(session, "market data", work, settings=fast_settings())
    while line := sys.stdin.readline():
        question = json.loads(line)
        situation = SITUATIONS[question["name"]]
        table = situation.name.replace("-", "_")
        with Scene(spark, server, work / situation.name, table) as scene:
            print(json.dumps(_arrange(scene, situation, question["linger"])), file=answers)
            if sys.stdin.readline():
                print(json.dumps(_cure(scene, situation)), file=answers)
    spark().stop()


if __name__ == "__main__":
    # The JVM inherits the standard output, so the answers get a copy of their own.
    with os.fdopen(os.dup(1), "w", buffering=1) as own:
        os.dup2(2, 1)
        main(Path(sys.argv[1]), int(sys.argv[2]), own)

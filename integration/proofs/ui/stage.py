"""An application in a remote driver, which plays the situations one at a time.

It has a session of its own, because the gauge and the tab's summary cover all writes of an application.
"""

from __future__ import annotations

import sys
from collections.abc import Callable
from contextlib import suppress
from dataclasses import dataclass
from functools import partial
from pathlib import Path

from tests.harness import class_archives, surfaces, tab
from tests.harness.database import QuestDb
from tests.harness.remote import DriverEnded, RemoteDriver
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
        self._server, self._work, self._python = server, work, python
        self._driver: RemoteDriver | None = None

    def play(
        self, name: str, linger: bool = False, look: Callable[[Showing], object] = lambda _: None
    ) -> Findings:
        """Causes a situation, lets ``look`` see it, and cures it.

        :param linger: whether to keep reading the surfaces for as long as the situation says
        """
        if self._driver is None:
            player = partial(_Player, self._work, self._server.port)
            self._driver = RemoteDriver(self._work, player, python=self._python)
        try:
            showing, found = self._driver.call(_Player.arrange, name, linger)
            look(showing)
            after = self._driver.call(_Player.cure, name)
        except BaseException:
            self.close()
            raise
        found.problems += [f"after the cure, {one}" for one in after.problems]
        if found.problems:
            self.close()
        return found

    def close(self) -> None:
        """Ends the application, by force if a situation has left it stuck."""
        driver, self._driver = self._driver, None
        if driver is not None:
            with driver, suppress(DriverEnded, TimeoutError):
                driver.submit(_Player.stop)
                driver.exit()
                driver.await_end()


class _Player:
    """Runs in the driver. A scene lasts from :meth:`arrange` to :meth:`cure`."""

    def __init__(self, work: Path, port: int) -> None:
        class_archives.use_in_children()
        self._work = work
        self._server = QuestDb()
        self._server.port = port
        self._session = partial(session, "market data", work, settings=fast_settings())
        self._scene: Scene | None = None

    def arrange(self, name: str, linger: bool) -> tuple[Showing, Findings]:
        table = name.replace("-", "_")
        self._scene = Scene(self._session, self._server, self._work / name, table)
        return _arrange(self._scene, SITUATIONS[name], linger)

    def cure(self, name: str) -> Findings:
        assert self._scene is not None
        with self._scene:
            return _cure(self._scene, SITUATIONS[name])

    def stop(self) -> None:
        if self._scene is not None:
            self._scene.close()
            self._scene.spark.stop()


def _arrange(scene: Scene, situation: Situation, linger: bool) -> tuple[Showing, Findings]:
    situation.arrange(scene)
    expected = Expected.of(situation, scene)
    lasts = situation.lasts if linger else 0
    found = surfaces.compare(lambda: surfaces.read(scene), expected, WITHIN_SECONDS, lasts)
    if (scene.server.count(scene.table) < scene.fed) != situation.stuck:
        found.problems.append(
            f"the table has {scene.server.count(scene.table)} of {scene.fed} rows"
        )
    write_id = (surfaces.write_in_json(scene) or {}).get("id")
    return Showing(tab.address(scene.spark), write_id, expected), found


def _cure(scene: Scene, situation: Situation) -> Findings:
    situation.cure(scene)
    with suppress(AssertionError):
        eventually("rows", lambda: scene.server.count(scene.table) >= scene.fed, WITHIN_SECONDS)
    expected = Expected("ok", ended=scene.query is None)
    found = surfaces.compare(lambda: surfaces.read(scene), expected, WITHIN_SECONDS)
    if (count := scene.server.count(scene.table)) != scene.fed:
        found.problems.append(f"the table has {count} of {scene.fed} rows")
    found.problems += _backlog(scene)
    return found


def _backlog(scene: Scene) -> list[str]:
    """Rows that are still counted as waiting would keep a scheduled job from ending."""

    def rows() -> int:
        return int(surfaces.write_in_json(scene)["counters"]["total"]["undelivered_rows"])

    with suppress(AssertionError):
        eventually("no backlog", lambda: not rows(), WITHIN_SECONDS)
    return [f"undelivered_rows is {left}"] if (left := rows()) else []

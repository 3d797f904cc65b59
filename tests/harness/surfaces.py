"""Reads all places that show a write's verdict, and compares them with a situation."""

from __future__ import annotations

import time
from collections.abc import Callable, Iterable, Mapping
from contextlib import suppress
from dataclasses import dataclass, field
from typing import Any

import requests

from tests.harness import tab
from tests.harness.scene import Scene
from tests.harness.situations import Situation
from tests.harness.spark import live_metrics, sink_metrics
from tests.harness.waiting import eventually

CODES = {
    **{"ok": 0, "unknown": 1, "stranded": 2, "dropping": 3, "suspended": 4, "orphaned": 5},
    **{"backpressure": 6, "unanswered": 7, "rejecting": 8, "reconnecting": 9},
    **{"lost": 10, "failed": 11},
}
"""Users' alerts compare these numbers, so they are not taken from the product."""
SUMMARIES = {
    "ok": "All running writes are healthy.",
    "unknown": "No fault is known, but not all writes have been checked yet.",
    "ended": "No write is running.",
}


@dataclass
class Reading:
    """What one surface says. A part is None if the surface does not have it."""

    word: str | None = None
    code: int | None = None
    cause: str | None = None
    advice: str | None = None
    summary: str | None = None
    looks_well: bool = False
    """Whether anything but the word and the code says that all is well, such as a colour."""

    @property
    def green(self) -> bool:
        return self.looks_well or self.word == "ok" or self.code == 0


@dataclass
class Expected:
    """What the surfaces must say of a write. The tab calls one that has ended well ``ended``."""

    word: str
    cause: list[str] = field(default_factory=list)
    latest: list[str] = field(default_factory=list)
    advice: list[str] = field(default_factory=list)
    stuck: bool = False
    ended: bool = False

    @classmethod
    def of(cls, situation: Situation, scene: Scene) -> Expected:
        def filled(words: Iterable[str]) -> list[str]:
            places = {"addr": scene.gateway.addr, "table": scene.table, "work": scene.work}
            return [one.format(**places) for one in words]

        cause, latest, advice = map(filled, (situation.cause, situation.latest, situation.advice))
        return cls(situation.word, cause, latest, advice, situation.stuck)

    def differences(self, surface: str, said: Reading) -> list[str]:
        word = "ended" if self.ended and surface in ("tab", "json", "browser") else self.word
        summary = SUMMARIES.get(word, "1 write needs attention.")
        wrong = [
            f"{part} is {found!r}, not {wanted!r}"
            for part, found, wanted in (
                ("the word", said.word, word),
                ("the code", said.code, CODES[self.word]),
                ("the summary", said.summary, summary),
            )
            if found not in (None, wanted)
        ]
        for part, text, words in (
            ("cause", said.cause, self.cause + ([] if surface == "events" else self.latest)),
            ("advice", said.advice, self.advice),
        ):
            if text is not None and (lacks := [one for one in words if one not in text]):
                wrong.append(f"the {part} lacks {lacks}: {text!r}")
        if said.advice and not self.stuck:
            wrong.append(f"it gives advice: {said.advice!r}")
        if said.green and self.stuck:
            wrong.append("it is green")
        return [f"{surface}: {one}" for one in wrong]


@dataclass
class Findings:
    """What the surfaces have got wrong, and which of them were green while rows did not arrive."""

    problems: list[str] = field(default_factory=list)
    green: list[str] = field(default_factory=list)

    def add(self, expected: Expected, readings: Mapping[str, Reading]) -> Findings:
        for surface, said in readings.items():
            if not any(one.startswith(f"{surface}: ") for one in self.problems):
                self.problems += expected.differences(surface, said)
            if expected.stuck and said.green and surface not in self.green:
                self.green.append(surface)
        return self


def compare(
    look: Callable[[], Mapping[str, Reading]], expected: Expected, within: float, lasts: float = 0
) -> Findings:
    """Gives the surfaces ``within`` seconds to say what is expected. From then on they must, for ``lasts`` seconds."""
    with suppress(AssertionError):
        eventually("all agree", lambda: not Findings().add(expected, look()).problems, within, 0.05)
    end, found = time.monotonic() + lasts, Findings().add(expected, look())
    while time.monotonic() < end:
        time.sleep(0.5)
        found.add(expected, look())
    return found


def read(scene: Scene) -> dict[str, Reading]:
    """Reads each surface that the scene's kind of write has.

    Reading the counters, the tab or the gauge makes the driver judge anew. So the events and the progress come first.
    """
    readings = {"events": _of_events(scene)}
    if scene.has_progress:
        metrics = sink_metrics(scene.query)
        readings["progress"] = _of_health(
            metrics.get("health", "missing"),
            int(metrics.get("health_code", -1)),
            metrics.get("advice", ""),
        )
    readings["gauge"] = Reading(code=live_metrics(scene.spark, "health_code")[0])
    write = write_in_json(scene)
    if write is None:
        return readings | {"json": Reading("missing")}
    code = write["counters"]["total"]["health_code"]
    readings["json"] = Reading(write["state"], code, write["cause"] or "", write["advice"] or "")
    readings["tab"] = of_page(tab.fetch(scene.spark), write["id"])
    if scene.query is not None:
        now = scene.counters()
        readings["counters"] = _of_health(now.health, now.health_code, now.advice or "")
    return readings


def _of_health(health: str, code: int | None = None, advice: str | None = None) -> Reading:
    word, _, cause = health.partition(" ")
    return Reading(word, code, cause, advice)


def _of_events(scene: Scene) -> Reading:
    """A handler that has heard of no fault takes the write to be well, and is not told of ``unknown``."""
    told = [event for event in scene.events if event.kind in ("health", "failed")]
    if not told:
        return Reading(cause="", looks_well=True)
    last = told[-1]
    return (
        Reading("failed", cause=last.message) if last.kind == "failed" else _of_health(last.message)
    )


def write_in_json(scene: Scene) -> dict[str, Any] | None:
    """The scene's newest write. The tab is not there before the application's first one."""
    answer = requests.get(f"{tab.address(scene.spark)}json/", timeout=60)
    is_there = "json" in answer.headers.get("Content-Type", "")
    for write in answer.json()["writes"] if is_there else []:
        if scene.query is None and write["target"] == f"table '{scene.table}'":
            return dict(write)
        if scene.query is not None and write["id"] == str(scene.query.id):
            return dict(write)
    return None


def of_page(page: tab.Page, write_id: str) -> Reading:
    shown = page.writes.get(write_id, tab.Write())
    return Reading(
        shown.texts.get("state", "missing"),
        cause=shown.texts.get("cause", ""),
        advice=shown.texts.get("advice", ""),
        summary=page.summary,
        looks_well="sf-good" in page.classes or "healthy" in page.summary,
    )

"""Chromium watches the tab "QuestDB" through an outage, and through each situation of tests/harness/situations.py.

The outage has ``ack`` and ``store`` on two executors. The page is loaded once, and must follow by itself. Its figures
are compared with ``counters`` during and after the outage.

The situations run in local mode. In each, the counters, the tab, its JSON, the progress, the events, the gauge and the
browser must give the same verdict. ``green_while_stuck`` counts those that say ok, healthy or are green while rows do
not arrive. ``situations`` counts those that were played on every Spark. Screenshots go to ``build/ui``.
"""

from __future__ import annotations

import argparse
import re
import shutil
import sys
import time
from collections.abc import Callable, Sequence
from contextlib import ExitStack, closing
from functools import partial
from pathlib import Path
from typing import Any

from playwright.sync_api import sync_playwright

from integration.proofs.runner import Run, in_new_york
from integration.proofs.ui.application import TwoStreams
from integration.proofs.ui.stage import Showing, Stage
from tests.harness import surfaces, tab
from tests.harness.gateway import Gateway
from tests.harness.remote import RemoteDriver
from tests.harness.reports import REPOSITORY, say
from tests.harness.situations import SITUATIONS
from tests.harness.spark import ROW, Feed, rows
from tests.harness.waiting import eventually

PYTHONS = {"3.5": REPOSITORY / "build/venvs/3.5/bin/python", "4.3": Path(sys.executable)}
PICTURES = REPOSITORY / "build/ui"
MODES = ("ack", "store")
MOST_SECONDS = 10
LEAST_SITUATIONS = 10
PARTS = ("outage", *SITUATIONS)
BATCH_ROWS = 2000
QUIET = ("--disable-background-networking", "--disable-component-update", "--disable-sync")
VIEWPORT = {"width": 1280, "height": 1000}
CARD_COLOUR = (
    'id => getComputedStyle(document.querySelector(`[data-write="${id}"]`)).borderLeftColor'
)


def note_errors(page: Any, address: str, errors: list[str]) -> None:
    """Notes the page's errors, and its requests to anything but Spark's UI."""
    page.on("console", lambda said: said.type == "error" and errors.append(said.text))
    page.on("pageerror", lambda error: errors.append(str(error)))
    origin = address.removesuffix("questdb/")
    page.on("request", lambda one: one.url.startswith((origin, "data:")) or errors.append(one.url))


def await_new_content(page: Any) -> None:
    page.evaluate("document.getElementById('questdb-sf').dataset.old = 'yes'")
    page.locator("#questdb-sf:not([data-old])").wait_for()


class Watch:
    """One Spark application, and the browser's page on it."""

    def __init__(self, stack: ExitStack, spark: str, server: Any, work: Path, plain: bool) -> None:
        self._spark, self._markup = spark, "" if plain else tab.MARKUP
        self._gateway = stack.enter_context(Gateway(server))
        self._feeds = {mode: Feed(work / mode, ROW) for mode in MODES}
        self._names = {"ack": f"orders{self._markup}", "store": f"trades{self._markup}"}
        self._fed = dict.fromkeys(MODES, 0)
        self.mismatches: list[str] = []
        self.console_errors: list[str] = []
        streams = partial(TwoStreams, work, self._gateway.addr, self._names)
        self._driver = stack.enter_context(RemoteDriver(work, streams, python=PYTHONS[spark]))
        stack.callback(self._stop)

    def run(self, page: Any) -> float:
        """Returns after how many seconds the page showed the outage of both streams."""
        self._write(MODES)
        self._open(page)
        for _ in range(6):
            self._write(MODES)
            page.wait_for_timeout(1000)
        self._compare(page, "before")

        self._gateway.sql_error = self._markup or None
        self._gateway.status = lambda request: 503
        self._gateway.cut()
        began = time.monotonic()
        self._feed("store")
        page.locator(".sf-card.sf-bad").nth(1).wait_for(timeout=120_000)
        seconds = time.monotonic() - began
        self._feed("ack")
        charts = set()
        for _ in range(8):
            self._write(["store"], delivered=False)
            charts.add(self._chart(page))
            page.wait_for_timeout(1500)
        if len(charts) < 3:
            self.mismatches.append("the chart stands still while a micro-batch waits")
        self._compare(page, "during")

        self._gateway.status = lambda request: None
        for _ in range(4):
            self._write(MODES)
        self._await("health", lambda now: all(now[mode]["health"] == "ok" for mode in MODES))
        self._compare(page, "after")
        return seconds

    def _stop(self) -> None:
        self._driver.call(TwoStreams.stop)
        self._driver.exit()
        self._driver.await_end()

    def _open(self, page: Any) -> None:
        address = self._driver.call(TwoStreams.address)
        page.goto(address.replace("/questdb/", "/jobs/"))
        note_errors(page, address, self.console_errors)
        page.get_by_role("link", name="QuestDB", exact=True).click()

    def _chart(self, page: Any) -> str:
        card = page.locator(f'[data-write="{self._counters()["ack"]["id"]}"]')
        return card.locator("polyline").first.get_attribute("points")

    def _counters(self) -> dict[str, Any]:
        return self._driver.call(TwoStreams.counters)

    def _await(self, what: str, condition: Callable[[dict[str, Any]], bool]) -> None:
        eventually(what, lambda: condition(self._counters()), 180, pause=0.2)

    def _feed(self, mode: str) -> None:
        self._feeds[mode].add(rows(self._fed[mode], self._fed[mode] + BATCH_ROWS))
        self._fed[mode] += BATCH_ROWS

    def _write(self, modes: Sequence[str], delivered: bool = True) -> None:
        for mode in modes:
            self._feed(mode)
        self._await(
            "the rows are written",
            lambda now: all(
                now[mode]["rows_written"] == self._fed[mode]
                and not (
                    delivered and (now[mode]["undelivered_rows"] or now[mode]["unacked_frames"])
                )
                for mode in modes
            ),
        )

    def _compare(self, page: Any, when: str) -> None:
        before = self._counters()
        for _ in range(2):  # The first new content may have been drawn earlier.
            await_new_content(page)
        shown, after = tab.Page(page.content()), self._counters()
        page.screenshot(path=PICTURES / f"{self._spark}-{when}.png", full_page=True)
        wrong = ["markup has become an element"] if "img" in shown.tags else []
        if len(set(shown.executors)) != 2:
            wrong.append(f"the executors are {shown.executors}")
        for mode in MODES:
            write = shown.writes[before[mode]["id"]]
            found = tab.mismatches(write, before[mode], after[mode])
            if write.texts["name"] != self._names[mode]:
                found.append(f"the name is {write.texts['name']}")
            if when == "after" and not write.values["reconnects_succeeded"]:
                found.append("no reconnect is shown")
            wrong += [f"{mode}: {one}" for one in found]
        if when == "during":
            wrong += self._cause_once(*shown.writes.values())
        self.mismatches += [f"{when} the outage, {one}" for one in wrong]

    def _cause_once(self, first: tab.Write, second: tab.Write) -> list[str]:
        """The first card has the cause, and the second names the first. Each has its own advice."""
        wrong = []
        cause = first.texts.get("cause", "")
        if "503" not in cause or self._markup[:20] not in cause or "same-outage" in first.texts:
            wrong.append(f"the first card says {first.texts}")
        if "cause" in second.texts or second.texts.get("same-outage") != first.texts["name"]:
            wrong.append(f"the second card says {second.texts}")
        if len({first.texts.get("advice"), second.texts.get("advice"), None}) < 3:
            wrong.append("ack and store do not each have their advice")
        return wrong


class Tour:
    """The situations on one Spark, each also in the browser."""

    def __init__(self, stage: Stage, browser: Any, spark: str) -> None:
        self._stage, self._browser, self._spark = stage, browser, spark
        self.played: set[str] = set()
        self.mismatches: list[str] = []
        self.green: list[str] = []
        self.console_errors: list[str] = []

    def play(self, name: str) -> None:
        seen: list[surfaces.Findings] = []
        seen.append(self._stage.play(name, True, lambda now: seen.append(self._look(name, now))))
        self.mismatches += [f"{name}, {one}" for found in seen for one in found.problems]
        self.green += [f"{name}, {one}" for found in seen for one in found.green]
        self.played.add(name)

    def _look(self, name: str, now: Showing) -> surfaces.Findings:
        with closing(self._browser.new_page(viewport=VIEWPORT)) as page:
            note_errors(page, now.address, self.console_errors)
            page.goto(now.address)
            await_new_content(page)
            page.screenshot(path=PICTURES / f"{self._spark}-{name}.png")
            said = surfaces.of_page(tab.Page(page.content()), now.write_id)
            colour = page.evaluate(CARD_COLOUR, now.write_id)
        red, green, blue = map(int, re.findall(r"\d+", colour)[:3])
        is_green = green > max(red, blue)
        said.looks_well |= is_green
        found = surfaces.Findings().add(now.expected, {"browser": said})
        if is_green != (now.expected.word == "ok"):
            found.problems.append(f"browser: the card's colour is {colour}")
        return found


def arguments(parser: argparse.ArgumentParser) -> None:
    parser.add_argument("--spark", nargs="+", choices=PYTHONS, default=list(PYTHONS))
    parser.add_argument("--plain", action="store_true", help="no markup, for the README's picture")
    parser.add_argument(
        "--only", nargs="+", choices=PARTS, default=PARTS, help="the outage, or single situations"
    )


def prove(run: Run) -> None:
    in_new_york()
    PICTURES.mkdir(parents=True, exist_ok=True)
    run.verdict.none_of("mismatches", "console_errors", "green_while_stuck")
    run.verdict.at_most({"seconds_to_show_outage": MOST_SECONDS})
    names = [name for name in SITUATIONS if name in run.options.only]
    if run.options.only is PARTS:
        run.verdict.at_least({"situations": LEAST_SITUATIONS})
    server, played = run.server(), set(names)
    chromium = run.enter_context(sync_playwright()).chromium
    browser = chromium.launch(executable_path=shutil.which("chromium"), args=QUIET)
    for spark in run.options.spark:
        work = run.work / spark.replace(".", "")
        if "outage" in run.options.only:
            _watch(run, spark, server, work, browser)
        with closing(Stage(server, work / "stage", PYTHONS[spark])) as stage:
            tour = Tour(stage, browser, spark)
            for name in names:
                run.verdict.attempt(f"Spark {spark}, {name}", partial(tour.play, name))
        server.sql("DROP ALL")
        _count(run, spark, tour)
        run.verdict.add({"sparks": 1, "green_while_stuck": len(tour.green)})
        played &= tour.played
    run.verdict.figures["situations"] = len(played)


def _watch(run: Run, spark: str, server: Any, work: Path, browser: Any) -> None:
    with ExitStack() as own:
        watch = Watch(own, spark, server, work, run.options.plain)
        page = browser.new_page(viewport=VIEWPORT)
        own.callback(page.close)  # before Spark ends, or its next request would fail
        seconds = round(watch.run(page), 1)
    _count(run, spark, watch)
    figures = run.verdict.figures
    figures["seconds_to_show_outage"] = max(seconds, figures["seconds_to_show_outage"] or 0)


def _count(run: Run, spark: str, part: Watch | Tour) -> None:
    for problem in part.mismatches + part.console_errors:
        say(f"Spark {spark}: {problem}")
    run.verdict.add(
        {"mismatches": len(part.mismatches), "console_errors": len(part.console_errors)}
    )

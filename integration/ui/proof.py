"""Chromium watches the tab "QuestDB" through an outage, with ``ack`` and ``store`` on two executors.

The page is loaded once, and must follow by itself. Its figures are compared with ``counters`` during and after the
outage. Screenshots go to ``build/ui``.
"""

from __future__ import annotations

import argparse
import json
import shutil
import subprocess
import sys
import time
from collections.abc import Callable, Sequence
from contextlib import ExitStack
from pathlib import Path
from typing import Any

from playwright.sync_api import sync_playwright

from integration.proofs.runner import Run, in_new_york
from tests.harness import tab
from tests.harness.gateway import Gateway
from tests.harness.reports import REPOSITORY, say
from tests.harness.spark import ROW, Feed, rows
from tests.harness.waiting import eventually

PYTHONS = {"3.5": REPOSITORY / "build/venvs/3.5/bin/python", "4.3": Path(sys.executable)}
PICTURES = REPOSITORY / "build/ui"
MODES = ("ack", "store")
MOST_SECONDS = 10
BATCH_ROWS = 2000
QUIET = ("--disable-background-networking", "--disable-component-update", "--disable-sync")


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
        arguments = [str(work), self._gateway.addr, json.dumps(self._names)]
        self._application = stack.enter_context(
            subprocess.Popen(
                [PYTHONS[spark], "-m", "integration.ui.application", *arguments],
                stdin=subprocess.PIPE,
                stdout=subprocess.PIPE,
                stderr=stack.enter_context((PICTURES / f"{spark}.log").open("w")),
                text=True,
            )
        )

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

    def _open(self, page: Any) -> None:
        address = self._counters()["address"]
        page.goto(address.replace("/questdb/", "/jobs/"))
        errors = self.console_errors
        page.on("console", lambda said: said.type == "error" and errors.append(said.text))
        page.on("pageerror", lambda error: errors.append(str(error)))
        origin = address.removesuffix("questdb/")
        page.on(
            "request", lambda one: one.url.startswith((origin, "data:")) or errors.append(one.url)
        )
        page.get_by_role("link", name="QuestDB", exact=True).click()

    def _chart(self, page: Any) -> str:
        card = page.locator(f'[data-write="{self._counters()["ack"]["id"]}"]')
        return card.locator("polyline").first.get_attribute("points")

    def _counters(self) -> dict[str, Any]:
        print(file=self._application.stdin, flush=True)
        line = self._application.stdout.readline()
        assert line, f"Spark has ended; see {PICTURES}/{self._spark}.log"
        return json.loads(line)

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
            page.evaluate("document.getElementById('questdb-sf').dataset.old = 'yes'")
            page.locator("#questdb-sf:not([data-old])").wait_for()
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
            if when == "during" and self._markup[:20] not in write.texts.get("cause", ""):
                found.append(f"the cause is {write.texts.get('cause')}")
            if when == "after" and not write.values["reconnects_succeeded"]:
                found.append("no reconnect is shown")
            wrong += [f"{mode}: {one}" for one in found]
        self.mismatches += [f"{when} the outage, {one}" for one in wrong]


def arguments(parser: argparse.ArgumentParser) -> None:
    parser.add_argument("--spark", nargs="+", choices=PYTHONS, default=list(PYTHONS))
    parser.add_argument("--plain", action="store_true", help="no markup, for the README's picture")


def prove(run: Run) -> None:
    in_new_york()
    PICTURES.mkdir(parents=True, exist_ok=True)
    run.verdict.none_of("mismatches", "console_errors")
    run.verdict.at_most({"seconds_to_show_outage": MOST_SECONDS})
    server, seconds = run.server(), 0.0
    chromium = run.enter_context(sync_playwright()).chromium
    browser = chromium.launch(executable_path=shutil.which("chromium"), args=QUIET)
    for spark in run.options.spark:
        with ExitStack() as own:
            watch = Watch(own, spark, server, run.work / spark.replace(".", ""), run.options.plain)
            page = browser.new_page(viewport={"width": 1280, "height": 800})
            own.callback(page.close)  # before Spark ends, or its next request would fail
            seconds = max(seconds, watch.run(page))
        for problem in watch.mismatches + watch.console_errors:
            say(f"Spark {spark}: {problem}")
        run.verdict.add(
            {
                "sparks": 1,
                "mismatches": len(watch.mismatches),
                "console_errors": len(watch.console_errors),
            }
        )
    run.verdict.figures["seconds_to_show_outage"] = round(seconds, 1)

"""Reads the tab "QuestDB" of Spark's UI, from HTTP or from a browser, and compares it with ``counters``."""

from __future__ import annotations

from collections.abc import Mapping
from dataclasses import dataclass, field
from html.parser import HTMLParser
from typing import Any

import requests

MARKUP = "<img src=x onerror=alert(1)>&\"'"
"""Would become an element if the page did not escape it."""
TEXTS = ("state", "name", "cause", "same-outage", "advice")


@dataclass
class Write:
    """What the page shows of one write."""

    texts: dict[str, str] = field(default_factory=dict)
    """Those of :data:`TEXTS`, and each figure by the name of its metric."""
    values: dict[str, int] = field(default_factory=dict)


class Page(HTMLParser):
    """The tab's own part: its summary, writes by their ids, ids of executors, tags, classes and links."""

    def __init__(self, html: str) -> None:
        super().__init__()
        self.summary = ""
        self.writes: dict[str, Write] = {}
        self.executors: list[str] = []
        self.tags: set[str] = set()
        self.classes: set[str] = set()
        self.links: list[str] = []
        self._write, self._key = Write(), ""
        self.html = html[html.index('<div id="questdb-sf">') : html.index('src="script/">') + 14]
        self.feed(self.html)

    def handle_starttag(self, tag: str, attrs: list[tuple[str, str | None]]) -> None:
        given = {name: value or "" for name, value in attrs}
        self.tags.add(tag)
        self.classes.update(given.get("class", "").split())
        if tag == "code":  # part of a text
            return
        self.links += [given[name] for name in ("href", "src") if name in given]
        if "data-write" in given:
            self._write = self.writes[given["data-write"]] = Write()
        if "data-executor" in given:
            self.executors.append(given["data-executor"])
        named = [key for key in (*TEXTS, "summary") if f"data-{key}" in given]
        self._key = given.get("data-metric") or "".join(named)
        if "data-value" in given:
            self._write.values[self._key] = int(given["data-value"])

    def handle_endtag(self, tag: str) -> None:
        self._key = self._key if tag == "code" else ""

    def handle_data(self, data: str) -> None:
        if self._key == "summary":
            self.summary = data
        elif self._key:
            self._write.texts[self._key] = self._write.texts.get(self._key, "") + data


def address(spark: Any) -> str:
    """The UI's own URL may have a host name that does not resolve here."""
    return f"http://127.0.0.1:{spark.sparkContext.uiWebUrl.rsplit(':', 1)[1]}/questdb/"


def fetch(spark: Any) -> Page:
    answer = requests.get(address(spark), timeout=60)
    answer.raise_for_status()
    return Page(answer.text)


def mismatches(shown: Write, before: Mapping[str, Any], after: Mapping[str, Any]) -> list[str]:
    """Compares a write's figures and state with its counters from before and after the page was drawn."""
    wrong = []
    for metric, value in shown.values.items():
        least, most = sorted((before[metric], after[metric]))
        is_count = not metric.endswith("_millis")
        if not least <= value <= most or (is_count and shown.texts[metric] != f"{value:,}"):
            wrong.append(f"{metric} is {shown.texts[metric]} ({value}), not {least} to {most}")
    states = {one["health"].split()[0] for one in (before, after)}
    if shown.texts["state"] not in states:
        wrong.append(f"the state is {shown.texts['state']}, not {states}")
    return wrong if len(shown.values) >= 6 else [*wrong, f"only {shown.values} are shown"]

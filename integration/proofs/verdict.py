"""The figures of a proof, held against its bars."""

from __future__ import annotations

import time
import traceback
from collections.abc import Callable, Mapping
from typing import Any

from tests.harness.reports import say, short


class Verdict:
    """A proof holds if no part has failed and each figure is within its bar."""

    def __init__(self) -> None:
        self.figures: dict[str, Any] = {}
        self._problems: list[str] = []
        self._most: dict[str, float] = {}
        self._least: dict[str, float] = {}

    def none_of(self, *keys: str) -> None:
        """Declares counts that must stay 0."""
        self.add(dict.fromkeys(keys, 0))
        self.at_most(dict.fromkeys(keys, 0))

    def at_most(self, bars: Mapping[str, float]) -> None:
        """A figure that the run does not measure is null, and within its bar."""
        self._most |= bars
        self.figures |= {key: self.figures.get(key) for key in bars}

    def at_least(self, bars: Mapping[str, float]) -> None:
        """These figures show that the run has tried something, so they must be measured."""
        self._least |= bars

    def add(self, counts: Mapping[str, float]) -> None:
        for key, count in counts.items():
            self.figures[key] = (self.figures.get(key) or 0) + count

    def fail(self, why: str) -> None:
        self._problems.append(why)

    def attempt(self, name: str, part: Callable[[], object]) -> None:
        """Runs a part. If it raises, the proof fails but goes on, so that its rows are still compared."""
        began = time.monotonic()
        try:
            part()
        except Exception as error:
            say(f"{traceback.format_exc():.4000}")
            self.fail(f"{name}: {type(error).__name__}: {short(str(error))}")
        say(f"{name} took {time.monotonic() - began:.0f} s")

    def problems(self) -> list[str]:
        """Why the proof does not hold. It is empty if it does."""
        over = [
            f"{key} is {self.figures[key]}, and may be at most {bar}"
            for key, bar in self._most.items()
            if (self.figures[key] or 0) > bar
        ]
        under = [
            f"{key} is {self.figures.get(key)}, and must be at least {bar}"
            for key, bar in self._least.items()
            if (self.figures.get(key) or 0) < bar
        ]
        return self._problems + over + under

"""Runs the parts of a proof, and holds their figures against bars."""

from __future__ import annotations

import time
from collections.abc import Callable

from tests.harness.reports import say, short


class Judge:
    def __init__(self) -> None:
        self.figures: dict[str, float] = {}
        self.failed: list[str] = []
        """The parts that raised, and the figures that are above their bars."""

    def attempt(self, name: str, part: Callable[[], object]) -> None:
        """Runs a part. If it raises, the proof fails but goes on."""
        began = time.monotonic()
        try:
            part()
        except Exception as error:
            say(f"{name}: {type(error).__name__}: {short(str(error))}")
            self.failed.append(name)
        say(f"{name} took {time.monotonic() - began:.0f} s")

    def at_most(self, key: str, value: float, most: float) -> None:
        self.figures[key] = value
        if value > most:
            say(f"{key} is {value}, and may be at most {most}")
            self.failed.append(key)

"""How tests wait for what they cannot be notified of."""

from __future__ import annotations

import os
import time
from collections.abc import Callable
from typing import Any

PATIENCE_SECONDS = int(os.environ.get("QUESTDB_SF_PATIENCE", "300"))
"""A timeout that only a hang should reach. ``make`` sets 120 s for ``tests``; ``integration`` runs many JVMs."""


def eventually(
    what: str, look: Callable[[], Any], seconds: float = PATIENCE_SECONDS, pause: float = 0.02
) -> Any:
    """Polls until ``look`` returns a truthy value and returns it. Fails with the last value after ``seconds``.

    The pause grows during a long wait, so that polling takes little CPU from what it waits for.
    """
    began = time.monotonic()
    while not (answer := look()):
        waited = time.monotonic() - began
        if waited > seconds:
            raise AssertionError(f"not within {seconds:.0f} s: {what}; last seen {answer!r}")
        time.sleep(max(pause, min(waited / 5, 0.5)))
    return answer

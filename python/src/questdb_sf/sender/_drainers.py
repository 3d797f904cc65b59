"""The events of the slots that a sender adopts, converted from the engine's objects."""

from __future__ import annotations

from collections.abc import Callable
from dataclasses import dataclass
from typing import Any, Literal, cast

from questdb_sf.errors import QuestDBSfError, error_of


@dataclass(frozen=True)
class DrainerEvent:
    """A step in sending a slot that a sender has adopted through ``drain_orphans``.

    :param kind: what has happened. After RETRYING the slot is tried again later, and after FAILED it needs an operator.
    :param slot: the name of the slot's folder in ``sf_dir``
    :param acked_fsn: number of its highest acknowledged frame; −1 if there is none, or the slot did not open
    :param published_fsn: number of its last frame; −1 if there is none, or the slot did not open
    :param error: the cause of RETRYING or FAILED
    """

    kind: Literal["STARTED", "PROGRESS", "DRAINED", "RETRYING", "FAILED"]
    slot: str
    acked_fsn: int
    published_fsn: int
    error: QuestDBSfError | None


DrainerListener = Callable[[DrainerEvent], None]


def drainer_event_of(event: Any) -> DrainerEvent:
    """Converts a Java drainer event."""
    cause = event.error()
    return DrainerEvent(
        kind=cast(Any, str(event.kind().name())),
        slot=str(event.slot()),
        acked_fsn=int(event.ackedFsn()),
        published_fsn=int(event.publishedFsn()),
        error=None
        if cause is None
        else error_of(str(cause.code().name()), str(cause.getMessage())),
    )

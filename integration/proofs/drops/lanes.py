"""The senders of ``make drops``."""

from __future__ import annotations

import contextlib
from collections import Counter
from pathlib import Path

from questdb_sf.errors import QuestDBSfError
from questdb_sf.sender import Sender

FRAME_ROWS = 10


class Lane:
    """A sender that is reused across rounds, just as the sink reuses a lane across tasks.

    :param sf_dir: the slot directory for ``store`` mode, or None for ``ack`` mode
    """

    def __init__(self, number: int, addr: str, sf_dir: Path | None) -> None:
        self.counts: Counter[str] = Counter()
        """Counter totals of this lane's closed senders."""
        self._keys = f"ws::addr={addr};frame_rows={FRAME_ROWS};"
        if sf_dir is not None:
            self._keys += f"sf_dir={sf_dir};sender_id=lane-{number};sf_durability=flush;sf_min_free_bytes=64m;"
        self.sender = Sender(self._keys)

    def renew(self) -> None:
        """Replaces a failed sender. In store mode, the new one sends the frames left in the slot."""
        self.close()
        self.sender = Sender(self._keys)

    def close(self) -> None:
        """Closes the sender and keeps its counters."""
        counters = self.sender.counters()
        self.counts["acks_rejected"] += counters.acks_rejected
        self.counts["frames_dropped"] += counters.frames_dropped
        with contextlib.suppress(QuestDBSfError):  # already recorded in Writer.problem
            self.sender.close()

"""The matrix: which ways to append meet which faults."""

from __future__ import annotations

from itertools import product
from typing import NamedTuple

BATCH_WAYS = ("save", "insert", "saveAsTable", "writeTo")
STREAM_WAYS = ("stream", "toTable", "foreachBatch")
SENDER = "Sender"

HELD, GROUPED, STAGED, DIRECT = PATHS = ("held", "grouped", "staged", "direct")
"""The rows' size decides between the first two. The third may use no groups. The last has ``atomic=off``, or keys."""

NONE, EARLY_RETRY, RETRY = "none", "early_retry", "retry"
LOST_CONNECTION = "lost_connection"
CANCEL_IN_OUTAGE, CANCEL_MIDWAY = "cancel_in_outage", "cancel_midway"
LOST_EXECUTOR, SPECULATION, LOST_SHUFFLE = "lost_executor", "speculation", "lost_shuffle"
LOST_ANSWER, LOST_COMMIT, DELAYED_COMMIT = "lost_answer", "lost_commit", "delayed_commit"
# The cells are judged at the end, so those that must stay free of late rows and warnings come first.
LOCAL_FAULTS = (NONE, CANCEL_IN_OUTAGE, EARLY_RETRY, RETRY, LOST_CONNECTION, CANCEL_MIDWAY)
COMMIT_FAULTS = (LOST_ANSWER, LOST_COMMIT, DELAYED_COMMIT)
FAULTS = (LOST_EXECUTOR, *LOCAL_FAULTS, *COMMIT_FAULTS, SPECULATION, LOST_SHUFFLE)
"""In the order in which they run. The first needs a cluster that has only one executor yet."""

OLDEST = "3.5"
PARTS = tuple(f"{spark}-{master}" for spark in ("4.3", OLDEST) for master in ("local", "cluster"))


class Cell(NamedTuple):
    """One append to a table of its own. ``keys`` says whether that table has deduplication keys."""

    fault: str
    way: str
    path: str = DIRECT
    keys: bool = False

    @property
    def name(self) -> str:
        """Also the name of its table."""
        return f"{self.fault}_{self.way.lower()}_{'keys' if self.keys else self.path}"

    @property
    def options(self) -> dict[str, str]:
        return {"atomic": "off"} if self.path == DIRECT and not self.keys else {}

    @property
    def may_repeat(self) -> bool:
        """Whether the table may get duplicates. Otherwise no warning may report any."""
        return self.path == DIRECT and not self.keys and self.fault not in (NONE, EARLY_RETRY)

    @property
    def restarts(self) -> bool:
        return self.way in STREAM_WAYS and self.fault in (CANCEL_IN_OUTAGE, CANCEL_MIDWAY)


_SPARK_WAYS = (*BATCH_WAYS, *STREAM_WAYS)


def _exact(*faults: str) -> tuple[Cell, ...]:
    return tuple(Cell(*one) for one in product(faults, _SPARK_WAYS, (HELD, GROUPED, STAGED)))


_LOCAL = (
    *_exact(NONE, LOST_CONNECTION, CANCEL_MIDWAY),
    *(Cell(CANCEL_IN_OUTAGE, way, STAGED) for way in _SPARK_WAYS),
    *(Cell(*pair) for pair in product(LOCAL_FAULTS, _SPARK_WAYS)),
    Cell(RETRY, "save", keys=True),
    Cell(RETRY, "foreachBatch", keys=True),
    Cell(LOST_CONNECTION, "toTable", keys=True),
    Cell(CANCEL_MIDWAY, "insert", keys=True),
)
_OF_SENDER = (
    Cell(NONE, SENDER),
    Cell(LOST_CONNECTION, SENDER),
    Cell(LOST_CONNECTION, SENDER, keys=True),
)
_CLUSTER = (
    *_exact(LOST_EXECUTOR, RETRY, *COMMIT_FAULTS, SPECULATION),
    *(Cell(*pair) for pair in product((LOST_EXECUTOR, SPECULATION), _SPARK_WAYS)),
    Cell(LOST_EXECUTOR, "stream", keys=True),
    Cell(SPECULATION, "writeTo", keys=True),
    Cell(LOST_SHUFFLE, "stream"),
)


def cells_of(part: str) -> tuple[Cell, ...]:
    """``Sender`` does not depend on Spark, and so is in one part only."""
    if part.endswith("cluster"):
        return _CLUSTER
    return _LOCAL if part.startswith(OLDEST) else _OF_SENDER + _LOCAL

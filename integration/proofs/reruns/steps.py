"""The steps of a write as a relay sees them, and a relay that stops a job at one."""

from __future__ import annotations

import re
import threading
from collections.abc import Callable
from typing import NamedTuple
from urllib.parse import parse_qs, urlsplit

from tests.harness.database import QuestDb
from tests.harness.relay import Relay

ACK = "an acknowledgement"
PATTERNS = {
    "create": r"CREATE TABLE .*_staging_[0-9a-f]+\W",
    "number": r"ALTER TABLE .*_staging_.* ADD COLUMN",
    "tasks": ACK,
    "read": r"GET /read",
    "count new": r"SELECT _staged_row",
    "count old": r'SELECT (/\*.*\*/ )?count\(\) FROM "[a-z0-9]+" WHERE',
    "find days": r"SELECT .*timestamp_floor",
    "compare keys": r"SELECT .* INTERSECT",
    "take over": r"RENAME TABLE .*_taken",
    "claim": r"CREATE TABLE .*_ready",
    "back up": r"CREATE TABLE .*_backup",
    "announce": r"INSERT INTO .*_ready",
    "remove": r"ALTER TABLE .* DROP PARTITION|TRUNCATE",
    "insert": r"INSERT ATOMIC",
    "drop claim": r"DROP TABLE .*_ready",
    "drop staging": r"DROP TABLE .*_staging_[0-9a-f]+\W",
    "drop column": r"ALTER TABLE .* DROP COLUMN",
    "first rename": r"RENAME TABLE .*_old",
    "second rename": r"RENAME TABLE \S*_staging_",
    "drop old": r"DROP TABLE .*_old",
}
_OF_KIND = {
    "range": ("create", "tasks", "claim", "remove", "insert", "drop claim", "drop staging"),
    "append": ("create", "tasks", "claim", "insert", "drop claim", "drop staging"),
    "full": (
        "create",
        "tasks",
        "claim",
        "drop column",
        "insert",
        "first rename",
        "second rename",
        "drop old",
    ),
    "delete": ("claim", "remove"),
    "truncate": ("remove",),
}
_ONLY_FROZEN = {
    "range": (*_OF_KIND["range"], "announce"),
    "upsert": ("claim", "insert"),
    "in place": ("back up", "remove", "insert"),
}
_ONLY_PUT_BACK = {
    "upsert": ("tasks", "claim", "insert", "drop staging"),
    "new table": ("drop column", "second rename"),
}
_UNNOTICED = {
    "range": ("count new", "count old", "remove", "insert"),
    "upsert": ("count new", "compare keys", "insert"),
    "dynamic": ("find days", "insert"),
    "append": ("count new", "insert"),
    "full": ("create", "count new", "first rename"),
    "in place": ("back up", "insert"),
    "new table": ("count new",),
    "delete": ("count old", "remove"),
    "own rows": ("read",),
    "aggregate": ("read",),
    "view": ("read",),
    "recovery": ("take over", "insert"),
}


class Step(NamedTuple):
    kind: str
    when: str
    name: str

    def __str__(self) -> str:
        return " ".join(self)

    @property
    def is_past_claim(self) -> bool:
        """Whether the write is complete, so that nothing tells its rerun from a new job."""
        return self.name == "drop staging" or (self.when, self.name) == ("after", "drop claim")


def _steps(of_kind: dict[str, tuple[str, ...]]) -> list[Step]:
    return [
        Step(kind, when, name)
        for kind, names in of_kind.items()
        for name in names
        for when in (("among",) if name == "tasks" else ("before", "after"))
    ]


STEPS = _steps(_OF_KIND)
"""Where a job is killed."""
STALLS = [
    # Until it knows of its staging table, a job has read nothing, and is like one that begins after its retry.
    step._replace(name="number") if step.name == "create" else step
    for step in _steps(_OF_KIND | _ONLY_FROZEN)
    if (step.kind, step.name) != ("full", "insert")
]
"""Where a job is frozen."""
REPLAYS = [
    *(
        step
        for step in _steps(_OF_KIND | _ONLY_FROZEN | _ONLY_PUT_BACK)
        if (step.kind, step.name) != ("full", "insert")
    ),
    *(Step(kind, "unnoticed", name) for kind, names in _UNNOTICED.items() for name in names),
    *_steps({"recovery": ("insert",)}),
]
"""Where a crash puts the server's tables back."""


def said_in(data: bytes) -> str:
    """Returns the statement, the start of another request, :data:`ACK`, or nothing."""
    if data.startswith(b"GET /exec"):
        return parse_qs(urlsplit(data.split()[1].decode()).query)["query"][0]
    if data.startswith(b"GET /"):
        return f"GET {data.split()[1].decode()}"
    is_unmasked_binary_frame = data[0] == 0x82 and data[1:2] < b"\x80"
    return ACK if is_unmasked_binary_frame else ""


class Gate(Relay):
    """Shows ``watch`` what :func:`said_in` finds. From ``step`` on, nothing passes until :meth:`release`."""

    def __init__(
        self, server: QuestDb, watch: Callable[[str], None], freezes: bool = False
    ) -> None:
        super().__init__(server)
        self._freezes = freezes
        self.step: Step | None = None
        self.reached = threading.Event()
        self._released = threading.Event()
        self._watch = watch
        self.before = self._pass
        self.open()

    def release(self) -> None:
        """Loses what was held, as the kill would have. After a freeze, it arrives late."""
        self.step = None
        if not self._freezes:
            self.cut()
        self._released.set()

    def _pass(self, data: bytes) -> bytes:
        step, said = self.step, said_in(data)
        if said and not (step and self.reached.is_set()):
            self._watch(said)
            if step and re.match(PATTERNS[step.name], said):
                if step.when == "after" and self._freezes:
                    self.reached.set()
                    return data
                if step.when == "after":
                    self._server.sql(said)
                self.reached.set()
        if step and self.reached.is_set():
            self._released.wait()
            if not self._freezes:
                raise ConnectionResetError
        return data

"""Provokes a message, does what it says, repeats the batch and compares every row, also those of others."""

from __future__ import annotations

import re
import uuid
from collections.abc import Callable, Mapping, Sequence
from dataclasses import dataclass, field
from pathlib import Path
from typing import Any

from integration.proofs.mistakes.job import ROWS, Job
from integration.proofs.mistakes.neighbours import OTHERS
from integration.proofs.mistakes.steps import Step
from questdb_sf.spark import failure
from tests.harness.database import QuestDb
from tests.harness.server import REPOSITORY

MICROS = "(1704067200000000 + id div 2 * 1000001)"
TIMES = 2 * ["2024-01-01T00:00:00.000000Z"] + 2 * ["2024-01-01T00:00:01.000001Z"]
"""Rows share their times, so that a wrong key loses some."""

STORE = {"commit_on": "store", "sf_dir": "{work}/sf", "sender_id": "job", "sf_min_free_bytes": "0"}
_UNSAFE = re.compile(
    r"DROP TABLE|TRUNCATE TABLE|SET TTL \d|ts >= '|unsafe_off|run: .*server_timestamp|remove the (call|partitioning)"
)
"""What no message may offer for pasting, whichever of its fixes a cure follows."""


@dataclass(frozen=True)
class Cure:
    """A mistake, and one way out of it. In the mappings, None takes a default away.

    :param contexts: the contexts of :class:`Job` in which the message can appear
    :param provokes: the error's code, or else words of the warning
    :param table: the columns beside ``ts`` and ``id`` of a table that has other rows; None if it is missing
    :param keyed: whether the table, or else ``dedup_keys``, has the key ``id``
    :param prepare: a statement to run first, with ``{}`` for the table
    :param stored: the values of each column in the end; ``...`` if they are not known in advance
    :param repeats: false if the advice forbids repeating the write
    :param calls: further fields of :class:`Job`
    :param replaces: the time range whose rows the user means to replace
    """

    name: str
    contexts: str
    provokes: str
    steps: Sequence[Step]
    options: Mapping[str, str | None] = field(default_factory=dict)
    columns: Mapping[str, str | None] = field(default_factory=dict)
    stored: Mapping[str, Any] = field(default_factory=dict)
    table: Sequence[str] | None = None
    keyed: bool = True
    prepare: str = ""
    mode: str = "append"
    shape: Callable[[Any], Any] = lambda rows: rows
    repeats: bool = True
    calls: Mapping[str, Any] = field(default_factory=dict)
    replaces: tuple[str, str] | None = None


def follow(
    cure: Cure, context: str, spark: Any, server: QuestDb, work: Path, log: Callable[[], str]
) -> str:
    """Raises unless the cure works in this context, and returns its message. ``log`` reads the driver's log."""
    job = prepared(cure, context, spark, server, work)
    message = _provoke(cure, job, log)
    job.neighbours.add()
    try:
        assert not (unsafe := _UNSAFE.search(message)), f"the message offers {unsafe[0]}"
        for step in cure.steps:
            step(job, message)
        verify(cure, job)
    except Exception as error:
        raise AssertionError(f"{failure(error) or error}\n  after: {message}") from error
    return message


def prepared(cure: Cure, context: str, spark: Any, server: QuestDb, work: Path) -> Job:
    """Returns the job that makes the mistake, and creates its table if it is to exist."""
    table = f"cure_{uuid.uuid4().hex[:8]}"
    work /= table
    defaults = {"timestamp": "ts"} | (STORE if context == "store" else {})
    if cure.table is None:
        defaults |= {"create_table": "on"} | ({"dedup_keys": "id"} if cure.keyed else {})
    options = {key: text.format(work=work) for key, text in _over(defaults, cure.options).items()}
    columns = _over({"ts": f"timestamp_micros({MICROS})", "id": "id"}, cure.columns)
    job = Job(
        spark, server, work, table, context, cure.mode, columns, options, cure.shape, **cure.calls
    )
    if cure.table is not None:
        listed = ", ".join(("ts TIMESTAMP", "id LONG", *cure.table))
        keys = "DEDUP UPSERT KEYS(ts, id)" if cure.keyed else ""
        job.sql(f"CREATE TABLE {table} ({listed}) TIMESTAMP(ts) PARTITION BY DAY WAL {keys}")
        job.neighbours.add(cure.prepare)
    return job


def verify(cure: Cure, job: Job) -> None:
    """Runs the job and repeats its batch. Compares the table after each."""
    job.run()
    job.neighbours.add()
    job.neighbours.check(cure.replaces)
    first = _stored(job)
    expected = _over({"ts": TIMES, "id": list(range(ROWS))}, cure.stored)
    expected |= {name: first[name] for name, values in expected.items() if values is ...}
    assert first == expected, f"the table has {first}, not {expected}"
    if cure.repeats:
        job.repeat()
        assert (second := _stored(job)) == first, f"the repeated batch has left {second}"
        job.neighbours.check(cure.replaces)


def _provoke(cure: Cure, job: Job, log: Callable[[], str]) -> str:
    """Returns the warning, or the error and the general advice for its code."""
    try:
        job.run()
    except Exception as error:
        found = failure(error)
        if found is None or found.code != cure.provokes:
            raise
        codes = (REPOSITORY / "docs/errors.md").read_text(encoding="utf-8").splitlines()
        return found.message + "".join(
            row for row in codes if row.startswith(f"| `{cure.provokes}`")
        )
    lines = [line for line in log().splitlines() if job.table in line and cure.provokes in line]
    assert lines, f"nothing says {cure.provokes}"
    return lines[0]


def _stored(job: Job) -> dict[str, list[Any]]:
    names = [column[0] for column in job.server.sql(f"SHOW COLUMNS FROM {job.table}")]
    rows = job.server.sql(f"SELECT * FROM {job.table} WHERE NOT {OTHERS} ORDER BY id")
    return {name: [row[at] for row in rows] for at, name in enumerate(names)}


def _over(defaults: Mapping[str, Any], changes: Mapping[str, Any]) -> dict[str, Any]:
    return {key: value for key, value in {**defaults, **changes}.items() if value is not None}

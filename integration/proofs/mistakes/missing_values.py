"""The advice for a write that would erase or invent values: omitted columns, flags, and the server's time."""

from __future__ import annotations

from integration.proofs.mistakes.cures import ALL, FORMAT, IDS, MISMATCH, MISSING, VERSION
from integration.proofs.mistakes.follow import MICROS, TIMES, Cure
from integration.proofs.mistakes.job import Job
from integration.proofs.mistakes.steps import Step, converts, reading, sets

OMITTED = "COLUMNS_OMITTED"
_NOTED = "INSERT INTO {} (ts, id, note) VALUES ('" + TIMES[0] + "', 0, 'checked')"
"""The job replaces this row."""

_ZERO = sets(r"set (nulls_\w+)=(zero)")
_SEEN = {"ts": None, "seen": f"timestamp_micros({MICROS})"}
_UNNAMED = {"timestamp": None, **VERSION}
"""For a table without keys, in which only the version makes the repeated append idempotent."""


def _omits_note(name: str, step: Step, note: str | None) -> Cure:
    stored = {"note": 4 * [note]}
    return Cure(name, ALL, OMITTED, [step], stored=stored, table=["note VARCHAR"], prepare=_NOTED)


def _renames(job: Job, name: str) -> None:
    job.columns[name] = job.columns.pop("seen")


def _own_timestamp(name: str, step: Step) -> Cure:
    return Cure(name, "batch", MISSING, [step], _UNNAMED, _SEEN, table=[], keyed=False)


CURES = (
    _omits_note(
        "an upsert that lacks a column", converts("write all columns", "note", "'kept'"), "kept"
    ),
    _omits_note(
        "an upsert with explicit nulls", converts("explicit nulls", "note", "string(NULL)"), None
    ),
    _omits_note("an upsert that may erase", sets(r"set (allow)=(\w+)"), None),
    Cure("a missing flag", ALL, MISMATCH, [_ZERO], stored={"v": 4 * [False]}, table=["v BOOLEAN"]),
    Cure(
        "a missing SHORT",
        ALL,
        MISMATCH,
        [converts("write these columns too", "v", "id")],
        stored={"v": IDS},
        table=["v SHORT"],
    ),
    Cure("a new flag", FORMAT, MISMATCH, [_ZERO], {}, {"v": "true"}, {"v": 4 * [True]}, table=[]),
    Cure(
        "a new flag as text",
        FORMAT,
        MISMATCH,
        [converts(r"cast it to (\w+)", "v", "CAST(v AS {})")],
        columns={"v": "true"},
        stored={"v": 4 * ["true"]},
        table=[],
    ),
    _own_timestamp("a timestamp under another name", sets(r"[Ss]et (timestamp)=(\w+)")),
    _own_timestamp("a timestamp that is renamed", reading(r"column to '(\w+)'", _renames)),
    Cure(
        "a timestamp that the table has too",
        "batch",
        MISSING,
        [converts("Add a column 'ts'", "ts", "seen")],
        _UNNAMED,
        _SEEN,
        {"seen": TIMES},
        table=["seen TIMESTAMP"],
        keyed=False,
    ),
)

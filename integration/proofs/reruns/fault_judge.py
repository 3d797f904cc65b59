"""Judges a staged write that has met a fault, by the rows. It does no input or output."""

from __future__ import annotations

import re
from collections import Counter
from dataclasses import dataclass, field

from integration.proofs.reruns.fault_scenarios import Row, Scenario

CLAIMS = {
    "UNCHANGED": r"was not changed|is unchanged|was not created|keeps its old rows|nothing was written",
    "REPLACED": r"has the new rows",
    "INCOMPLETE": r"may lack rows|may still have|may have only a part|is incomplete|No row is lost",
    "UNKNOWN": r"is unknown|is not confirmed",
}
"""What an error's words say of the table, by the names of ``StagedWrite.targetState()``."""
KEEPS_NEW_ROWS = r"new rows are (kept )?in table|keeps (the new ones|the rows|them)"
ADMITS_LOSS = r"may have been removed"
WARNS_OF_LOSS = r"Others wrote to table"


@dataclass(frozen=True)
class Fault:
    """What has happened to the first write."""

    foreign: list[Row] = field(default_factory=list)
    after_last_change: bool = False
    """Whether the write had already changed the table for the last time."""
    destroyed: list[Row] = field(default_factory=list)
    """The staged rows that the server lost after the write had last counted them."""
    interrupt: bool = False


@dataclass(frozen=True)
class Ending:
    """What a write has reported, and the rows afterwards."""

    rows: list[Row]
    error: str = ""
    warnings: str = ""
    state: str | None = None
    """``StagedWrite.targetState()``, if a staged write has ended."""
    kept: dict[str, list[Row]] = field(default_factory=dict)
    """The temporary tables that are left."""

    @property
    def claims(self) -> set[str]:
        said = {claim for claim, words in CLAIMS.items() if re.search(words, self.error)}
        return (said | {self.state} if self.state else said) if self.error else {"REPLACED"}

    @property
    def kept_rows(self) -> list[Row]:
        return [row for rows in self.kept.values() for row in rows]


def is_named(table: str, messages: str) -> bool:
    """A claim has no rows, so the name of its staging table stands for it."""
    names = (table, re.sub(r"_(ready|kept|taken\w*)$", "", table))
    return any(re.search(rf"\b{name}\b", messages) for name in names)


def judge(scenario: Scenario, fault: Fault, first: Ending) -> list[str]:
    """Returns what is wrong after the write that met the fault."""
    old, new = _tables(scenario, fault, first)
    claims, wrong = first.claims, []
    if "UNCHANGED" in claims and first.rows not in old:
        wrong.append("it calls the table unchanged, but the rows differ")
    if "REPLACED" in claims and first.rows not in new:
        wrong.append("it reports the new rows as stored, but the rows differ")
    promises_rows = re.search(KEEPS_NEW_ROWS, first.error) and "lost rows" not in first.error
    if promises_rows and set(fault.destroyed) - set(first.rows + first.kept_rows):
        wrong.append("it says that a table keeps the new rows, but the server has lost some")
    if wrong or first.rows in old + new:
        return wrong
    if not claims & {"INCOMPLETE", "UNKNOWN"}:
        wrong.append("the table is incomplete, and no error says so")
    if first.state == "UNKNOWN" and first.rows and not fault.destroyed:
        wrong.append("it reports either the old rows or the new ones, but the table has neither")
    if fault.interrupt and not _has_all(first.rows, old + new):
        wrong.append("an interrupt has left the table without rows")
    return wrong + _lost_or_surplus(fault, first, old + new)


def judge_recovery(scenario: Scenario, fault: Fault, first: Ending, other: Ending) -> list[str]:
    """Returns what is wrong after an unrelated write, which must restore each surviving row once."""
    if fault.destroyed:
        return []
    old, new = _tables(scenario, fault, first)
    if other.error:
        return ["an unrelated write fails"]
    if _survivors(scenario, other.rows) not in [_survivors(scenario, rows) for rows in old + new]:
        return ["an unrelated write has not restored each surviving row once"]
    return _lost_or_surplus(fault, other, old + new)


def judge_rerun(scenario: Scenario, fault: Fault, first: Ending, again: Ending) -> list[str]:
    """Returns what is wrong after the failed job has run again."""
    old, new = _tables(scenario, fault, first)
    is_whole = first.rows in old + new
    needs_lost_rows = scenario.reads or scenario.rewrites or scenario.kind == "append"
    if fault.destroyed and needs_lost_rows and not is_whole:
        return _lost_or_surplus(fault, again, old + new)
    if scenario.kind == "append" and first.rows in new:
        return [] if again.rows == first.rows else ["the rerun has repeated the append"]
    if again.error:
        return ["the rerun fails"]
    exact = [scenario.applied(rows) for rows in ([first.rows] if is_whole else old + new)]
    return [] if again.rows in exact else ["the rerun is not exact"]


def _tables(
    scenario: Scenario, fault: Fault, first: Ending
) -> tuple[list[list[Row]], list[list[Row]]]:
    """Returns the rows that the table may have without the write, and with it, in either order of the two writers."""
    old = [scenario.added(scenario.old, fault.foreign)]
    new = [scenario.added(scenario.applied(scenario.old), fault.foreign)]
    if not fault.after_last_change:
        new.append(scenario.applied(old[0]))
    said = f"{first.error} {first.warnings}"
    # A WAL with timestamps gives certainty, so a warning is not enough there.
    warned = re.search(WARNS_OF_LOSS, first.warnings) and not scenario.logs_times
    if warned or re.search(ADMITS_LOSS, first.error):
        new.append(scenario.applied(scenario.old))
    set_aside = [row for name, rows in first.kept.items() if is_named(name, said) for row in rows]
    if set(fault.foreign) <= set(set_aside) and scenario.kind == "swap":
        return [*old, scenario.old], [*new, scenario.applied(scenario.old)]
    return old, new


def _survivors(scenario: Scenario, rows: list[Row]) -> list[Row]:
    return [row for row in rows if not scenario.replaces(row)]


def _has_all(rows: list[Row], tables: list[list[Row]]) -> bool:
    return any(set(table) <= set(rows) for table in tables)


def _lost_or_surplus(fault: Fault, ending: Ending, tables: list[list[Row]]) -> list[str]:
    wrong = []
    if not _has_all(ending.rows + ending.kept_rows + fault.destroyed, tables):
        wrong.append("rows are lost")
    if Counter(ending.rows) - Counter({row for table in tables for row in table}):
        wrong.append("the table has duplicated or altered rows")
    return wrong

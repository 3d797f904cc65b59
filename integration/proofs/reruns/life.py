"""Runs one life, and compares its table, its views and its messages with the model.

After each step, the connector reads the table or a view at once. Plain SQL then reads them all, when the server has
caught up. Every second append has neither read, so that the next step meets a server that is still behind.

A statement that a view cannot follow must be rejected without a change. It then runs again with ``allow``.
"""

from __future__ import annotations

import copy
import re
from collections import Counter
from collections.abc import Callable
from contextlib import AbstractContextManager, nullcontext, suppress
from dataclasses import dataclass, field
from typing import NamedTuple

from integration.proofs.reruns import life_sql as sql
from integration.proofs.reruns.life_plan import Design, Move
from integration.proofs.reruns.life_reader import Read, Reader, wrong_reads
from integration.proofs.reruns.life_scope import Scope
from integration.proofs.reruns.life_steps import Act, Script
from integration.proofs.reruns.life_warnings import Inbox, name_of
from integration.proofs.reruns.model import Row
from tests.harness.database import QuestDb
from tests.harness.waiting import eventually

PATIENCE_SECONDS = 15
"""For a refresh or an event, which only a wrong life waits out."""


class Fault(NamedTuple):
    kind: str
    detail: str
    steps: int
    """How many steps had begun."""


@dataclass
class Story:
    """What has happened in one life."""

    design: Design
    moves: list[Move]
    program: list[str] = field(default_factory=list)
    kinds: list[str] = field(default_factory=list)
    """Those of the steps that have run."""
    error: str = ""
    """That of the last step."""
    faults: list[Fault] = field(default_factory=list)
    warnings: Counter[str] = field(default_factory=Counter)
    counts: Counter[str] = field(default_factory=Counter)
    """The rejections, and the reads beside steps."""


class Diverged(Exception):
    """Ends a life whose table no longer equals the model."""


class Life:
    def __init__(
        self,
        server: QuestDb,
        scope: Scope,
        inbox: Inbox,
        table: str,
        story: Story,
        reader: Reader | None,
    ) -> None:
        self._server, self._scope, self._inbox = server, scope, inbox
        self._table, self._story, self._reader = table, story, reader
        self._script = Script(story.design, table)
        self._heard: list[str] = []
        """The warnings of this step."""
        self._allowed: set[str] = set()
        self._named: set[str] = set()
        """The views that a message has named since they last followed the table."""
        self._has_given_up_history = False
        self._before: tuple[list[Row], set[str]] | None = None
        """The rows in their order and the Parquet partitions, if they were read after the last step."""

    def live(self, is_stopped: Callable[[], bool]) -> None:
        story = self._story
        story.program += [
            "from integration.proofs.reruns.life_scope import standalone",
            f"globals().update(standalone({self._table!r}))",
        ]
        try:
            self._run(sql.preamble(story.design, self._table).splitlines())
            self._step(Move("set up", 0, 0), lambda _: self._script.set_up())
            for move in story.moves:
                if is_stopped():
                    return
                story.kinds.append(move.kind)
                self._step(move, self._script.step)
            self._compare(story.moves[-1] if story.moves else Move("set up", 0, 0), Act())
            self._judge_warnings(Act())
        except Diverged:
            pass
        except (AssertionError, RuntimeError) as error:
            self._fault("the table cannot be read", str(error))

    def _step(self, move: Move, plan: Callable[[Move], Act]) -> None:
        model = self._script.model
        model.states = []
        model.note_state()
        old, had_gap = copy.deepcopy(model), model.gap is not None
        act = plan(move)
        self._story.program += ["", f"# {move.kind}"]
        self._heard, self._story.error = [], ""
        if act.rewrites:
            self._named.clear()
        with self._reading(move, act) as reads:
            error = self._run(act.lines)
        self._judge_rejections(move, act, had_history=old.has_expired or bool(old.stopped))
        if error:
            self._story.error = error
            self._judge_error(move, act, error)
            if act.interrupted and model.gap is not None:  # Its error stands for the views too.
                self._named |= set(model.design.views)
            elif not act.interrupted:
                self._script.model, act.must = old, set()
        elif act.must_fail:
            self._diverge(f"{move.kind} succeeds, and must not", act.error)
        if had_gap:
            self._before = None
        is_hurried = act.only_appends and move.seed % 2 == 0
        if is_hurried:
            self._before = None
        else:
            self._compare(move, act)
        self._judge_reads(move, act, reads)
        self._judge_warnings(act)

    def _reading(self, move: Move, act: Act) -> AbstractContextManager[list[Read]]:
        if self._reader is None or move.kind == "set up" or not act.has_known_states:
            return nullcontext([])
        sources = ("", *self._story.design.views)
        return self._reader.beside({source: self._spark_query(source) for source in sources})

    def _judge_reads(self, move: Move, act: Act, reads: list[Read]) -> None:
        model = self._script.model
        model.note_state()
        self._story.counts.update("failed reads" if one.rows is None else "reads" for one in reads)
        in_parts = act.only_appends or move.kind == "repair"
        for read in wrong_reads(reads, model.states, in_parts)[:1]:
            what = "a view" if read.source else "the table"
            states = [state[read.source] for state in model.states]
            detail = f"{read.source}: read {read.rows}, and the states are {states}"
            self._fault(f"a read of {what} beside {move.kind} is wrong", detail)

    def _judge_rejections(self, move: Move, act: Act, had_history: bool) -> None:
        """Each needs a cause. Only the choice to leave a view lets it stop."""
        model, design = self._script.model, self._story.design
        rejections, self._scope.rejections = self._scope.rejections, []
        for error, allowed in rejections:
            self._story.counts[allowed] += 1
            is_of_design = re.search(r"_(frozen|priced)'|is too short|oldest rows", error)
            if not (had_history or model.has_expired or is_of_design):
                self._fault(f"{move.kind} is rejected without a cause", error)
            if allowed == "VIEW_LEFT_STALE":
                act.may.add("stopped view")
            elif "is too short" not in error:
                self._has_given_up_history = True
                if "full refresh" in error and design.views:
                    model.refresh_in_full()

    def _run(self, lines: list[str]) -> str:
        """Returns the error on one line, which is empty after a success."""
        self._story.program += lines
        try:
            exec("\n".join(lines), self._scope.names)
        except Exception as error:
            said = " ".join(line for line in str(error).splitlines() if not line.startswith("\t"))
            indented = [f"    {line}" for line in lines]
            self._story.program[-len(lines) :] = ["try:", *indented, "except Exception as error:"]
            self._story.program.append("    print(error)")
            return f"{type(error).__name__}: {said}"
        return ""

    def _judge_error(self, move: Move, act: Act, error: str) -> None:
        if not (act.error and re.search(act.error, error)):
            self._diverge(f"{move.kind} fails without a cause", error)
        resume = re.search(r"ALTER TABLE \S+ RESUME WAL FROM TXN \d+", error)
        if resume and (again := self._run([sql.execute(resume[0])])):
            self._diverge("an error's advice fails", again)

    # Rows

    def _compare(self, move: Move, act: Act) -> None:
        model = self._script.model
        views = model.design.views
        source = ("", "", *views)[move.seed // 2 % (2 + len(views))]
        at_once = self._read_at_once(source, by_execute=move.seed // 64 % 2 == 0)
        self._server.await_applied(self._table)
        rows = self._rows("")
        if Counter(rows) != model.table():
            self._diverge(
                f"wrong rows after {move.kind}", _difference(model.table(), Counter(rows))
            )
        for view in views:
            self._compare_view(view)
        if (day := model.priced_day()) is not None and not self._has_given_up_history:
            self._compare_rate(day)
        settled = Counter(self._rows(source))
        if isinstance(at_once, str):
            is_due = source in model.stopped or model.gap is not None
            if not (is_due and "TABLE_SUSPENDED" in at_once):
                self._diverge("a read fails", at_once)
        elif at_once != settled and source not in model.stopped:
            self._fault("a read misses the last step", _difference(settled, at_once))
        if model.gap is None and (left := self._scope.staging_tables()):
            self._fault("staging tables are left", ", ".join(left))
        self._compare_form(move, act, rows)

    def _read_at_once(self, source: str, by_execute: bool) -> Counter[Row] | str:
        """Returns the rows, or the error."""
        if by_execute:
            line = f"found = {sql.execute(self._query(source))}.collect()"
        else:
            line = f"found = spark.sql({self._spark_query(source)!r}).collect()"
        return self._run([line]) or Counter(map(tuple, self._scope.names["found"]))

    def _spark_query(self, view: str) -> str:
        query = self._query(view).replace("ts::long", "unix_micros(ts)")
        return query.replace("FROM ", "FROM questdb.")

    def _query(self, view: str) -> str:
        if view:
            return f"SELECT ts::long micros, k, n, c FROM {self._table}_{view}"
        return f"SELECT ts::long micros, k, n, x FROM {self._table}"

    def _rows(self, view: str) -> list[Row]:
        return list(map(tuple, self._server.sql(self._query(view))))

    def _compare_view(self, view: str) -> None:
        """A view equals the model, or a message has named it. Even then it keeps its history."""
        model, name = self._script.model, f"{self._table}_{view}"
        status = f"SELECT view_status FROM materialized_views() WHERE view_name = '{name}'"
        is_invalid = False

        def follows() -> bool:
            nonlocal is_invalid
            [[state]] = self._server.sql(status)
            is_invalid = state == "invalid"
            if is_invalid or (view == "days" and "hours" in model.stopped):
                return False
            self._server.await_applied(name)
            found = Counter(self._rows(view))
            if view == "hours":
                model.see_hours(found)
            return model.view(view) in (None, found)

        def is_named() -> bool:
            self._listen()
            return view in self._named

        _within_patience(lambda: follows() or is_named())
        if follows():
            model.stopped.discard(view)
            self._named.discard(view)
        else:
            if not is_named():
                found = _difference(model.view(view) or Counter(), Counter(self._rows(view)))
                self._fault(
                    f"a view {'stops' if is_invalid else 'differs'} without a warning",
                    f"{name}: {found}",
                )
                self._named.add(view)
            model.stopped.add(view)
        self._script.invalid_views -= {view}
        self._script.invalid_views |= {view} if is_invalid else set()
        if view == "hours" and (
            lost := model.aggregates(view, model.history) - Counter(self._rows(view))
        ):
            self._diverge("a view loses its history", f"{name} lacks {sorted(lost)}")

    def _compare_rate(self, day: int) -> None:
        """A value of an expired joined row stays in the view, until the user gives it up."""
        view, where = f"{self._table}_priced", f"ts = '{sql.iso(day)}' AND rate = 1"
        if not _within_patience(lambda: bool(self._server.sql(f"{view} WHERE {where}"))):
            self._diverge("a joined view loses its history", f"{view} has no row with {where}")

    def _compare_form(self, move: Move, act: Act, rows: list[Row]) -> None:
        """An overwrite or a DELETE keeps the format of the partitions, and a DELETE the order of the survivors."""
        query = f"SELECT name, isParquet FROM table_partitions('{self._table}')"
        formats = dict(map(tuple, self._server.sql(query)))
        before, self._before = self._before, (rows, {day for day in formats if formats[day]})
        if not (before and act.rewrites) or act.interrupted:
            return
        old_rows, was_parquet = before
        if move.kind == "delete" and [row for row in old_rows if row in rows] != rows:
            self._expect("order")
        if not act.replaces_table and any(formats.get(day) is False for day in was_parquet):
            self._expect("Parquet")
            act.may.add("Parquet")

    # Warnings

    def _listen(self) -> None:
        for warning in self._inbox.take(self._table):
            self._heard.append(warning)
            if name_of(warning) == "stopped view":
                self._named |= set(re.findall(rf"[Vv]iew '{self._table}_([a-z]+)'", warning))

    def _expect(self, name: str) -> None:
        def is_heard() -> bool:
            self._listen()
            return name in map(name_of, self._heard)

        if not _within_patience(is_heard):
            self._fault(f"no warning: {name}", f"the step gave {self._heard or 'none'}")

    def _judge_warnings(self, act: Act) -> None:
        """Events arrive in the background, so a warning may also have its cause in the step before."""
        for name in sorted(act.must):
            self._expect(name)
        self._listen()
        earlier, self._allowed = self._allowed, act.must | act.may
        for warning in self._heard:
            self._story.warnings[name := name_of(warning)] += 1
            if name not in earlier | self._allowed:
                self._fault(f"a warning without a cause: {name}", warning)
        self._heard = []

    def _fault(self, kind: str, detail: str) -> None:
        detail += f"\n  The step has raised {self._story.error}" * bool(self._story.error)
        self._story.faults.append(Fault(kind, detail, len(self._story.kinds)))

    def _diverge(self, kind: str, detail: str) -> None:
        self._fault(kind, detail)
        raise Diverged


def _within_patience(holds: Callable[[], bool]) -> bool:
    with suppress(AssertionError):
        eventually("the model", holds, PATIENCE_SECONDS)
        return True
    return False


def _difference(wanted: Counter[Row], found: Counter[Row]) -> str:
    return (
        f"missing {list((wanted - found).elements())}, surplus {list((found - wanted).elements())}"
    )

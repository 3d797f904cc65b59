"""Turns each step of a life into lines of a program, applies it to the model, and says which messages it may give."""

from __future__ import annotations

import itertools
import random
import re
from collections.abc import Callable, Iterable
from dataclasses import dataclass, field

from integration.proofs.reruns import life_sql as sql
from integration.proofs.reruns.life_model import Condition, LifeModel, Reading
from integration.proofs.reruns.life_plan import DAY, FIRST_LIVE_DAY, TTL_DAYS, Design, Move, micros


@dataclass
class Act:
    """What one step runs, and what it must and may say. ``life_warnings.py`` has the names of the warnings."""

    lines: list[str] = field(default_factory=list)
    must: set[str] = field(default_factory=set)
    may: set[str] = field(default_factory=set)
    error: str = ""
    """The pattern of an error that has a cause. The table is then unchanged, unless the step is ``interrupted``."""
    must_fail: bool = False
    interrupted: bool = False
    only_appends: bool = False
    """Whether it may return before the server has applied its rows."""
    rewrites: bool = False
    """Whether it must refresh or name each view, as an overwrite or a DELETE that changes rows does."""
    replaces_table: bool = False
    has_known_states: bool = True
    """Whether the model has each state that a reader may see meanwhile."""


class Script:
    """Writes the program of one life."""

    def __init__(self, design: Design, table: str) -> None:
        self.model = LifeModel(design)
        self.invalid_views: set[str] = set()
        """Those that the server listed as invalid after the last step."""
        self._design, self._table = design, table
        self._has_ids = design.identity == "ids"
        self._numbers = itertools.count(1)
        self._added_columns: list[str] = []
        self._has_widened = self._has_altered_in_gap = False
        self._is_last_batch_repaired = self._has_statement_since_batch = False
        self._has_replayed_letters = False
        self._act, self._draw, self._days = Act(), random.Random(0), [FIRST_LIVE_DAY]

    def set_up(self) -> Act:
        """Creates the table with four days of rows, and streams a first micro-batch."""
        design, table = self._design, self._table
        self._act.lines.append(sql.execute(sql.create_table(design, table)))
        for _ in range(
            2
        ):  # A second transaction puts rows with equal times out of the keys' order.
            self._insert(self._new_rows(16, design.times(range(FIRST_LIVE_DAY + 1))))
        if design.has_parquet:
            self._convert()
        for view in design.views:
            self._execute(sql.create_view(design, table, view))
        for view in design.stale_views:
            self._act.lines += map(sql.execute, sql.create_stale_view(table, view))
        if design.new_rate_day is not None:
            statements = sql.create_priced_view(design, table, design.new_rate_day)
            self._act.lines += map(sql.execute, statements)
            self._allow("priced")
            if design.identity == "keys" and not design.has_ttl:
                self._reload_priced_day()
        self._add_batch(has_invalid_row=True)
        self._run_stream()
        self._act.only_appends = False
        self._allow_lasting_warnings()
        return self._act

    def _reload_priced_day(self) -> None:
        """With the same keys, the overwrite is an upsert, after which the view stays valid."""
        day = self.model.priced_day()
        if day is not None and any(row.ts // DAY > day // DAY for row in self.model.rows):
            condition, selects = self._in_partition(day)
            rows = list(filter(selects, self.model.rows))
            self._save_overwrite(sql.select(rows, []), f", replaceWhere={condition!r}")
            self._replace(rows, selects)

    def step(self, move: Move) -> Act:
        self._act, self._draw = Act(), random.Random(move.seed)
        self._days = list(range(FIRST_LIVE_DAY, move.last_day + 1))
        self._allow_lasting_warnings()
        getattr(self, "_" + move.kind.replace(" ", "_") + "_step")()
        self._allow_lasting_warnings()
        return self._act

    def _allow_lasting_warnings(self) -> None:
        self._allow("stopped view", bool(self.model.stopped))
        self._allow("gap", self.model.gap is not None)
        self._allow("late row", self._has_short_ttl())
        self._act.may |= set(self._design.stale_views)
        self._allow("priced", self._design.new_rate_day is not None)

    def _allow(self, warning: str, has_cause: bool = True) -> None:
        self._act.may |= {warning} if has_cause else set()

    def _require(self, warning: str, has_cause: bool = True) -> None:
        self._act.must |= {warning} if has_cause else set()

    def _has_short_ttl(self) -> bool:
        return self._design.has_ttl and "months" in self._design.views

    # Appends

    def _append_step(self) -> None:
        if (times := self.model.times_of_history()) and self._draw.random() < 0.7:
            self._append_to_history(times)
            return
        way = self._draw.choice(["plain", "atomic", "local times"])
        rows, options = self._new_rows(5), ""
        if self.model.gap and not self._has_ids:  # Someone reloads a part of what is missing.
            way, rows = "plain", self._reloaded(self.model.gap) or rows
        more = [*self._null_columns(), *["uuid() sf_row_id"] * self._has_ids]
        query = sql.select(rows, more)
        if way == "local times":
            rows = list(
                {(self._design.local(row.ts).replace(fold=0), row.k): row for row in rows}.values()
            )
            query, options = (
                sql.select(rows, more, self._design),
                f", ntz_zone={self._design.zone!r}, allow='AMBIGUOUS_LOCAL_TIME'",
            )
            rows = [row._replace(ts=self._occurrence(row, 0)) for row in rows]
        self._save_append(query, rows, options, is_atomic=way == "atomic" or self._has_ids)

    def _append_to_history(self, times: list[int]) -> None:
        """Raises the TTL for one late row. QuestDB computes its bucket from that row alone."""
        rows = self._new_rows(1, times)
        query = sql.select(rows, [*self._null_columns(), *["uuid() sf_row_id"] * self._has_ids])
        self._execute(f"ALTER TABLE {self._table} SET TTL {3 * TTL_DAYS} DAYS")
        self.model.forget_hour(rows[0].ts)
        self._save_append(query, rows, "", is_atomic=True)
        self._execute(f"ALTER TABLE {self._table} SET TTL {TTL_DAYS} DAYS")
        self._has_statement_since_batch = True
        self._require("late row")
        self._act.has_known_states = False

    def _reloaded(self, gap: list[Reading]) -> list[Reading]:
        return [row for row in gap[::2] if row.ts >= self._design.midnight(FIRST_LIVE_DAY)]

    def _occurrence(self, row: Reading, fold: int) -> int:
        return micros(self._design.local(row.ts).replace(fold=fold))

    def _save_append(self, query: str, rows: list[Reading], options: str, is_atomic: bool) -> None:
        if is_atomic:
            self._recover()
            options += ", atomic='on'"
        self._act.lines.append(f"save({query!r}, 'append'{options})")
        self._appended(rows, is_atomic)

    def _appended(self, rows: list[Reading], is_atomic: bool = False) -> None:
        self.model.write(rows)
        self._expect_warnings_of_append(is_atomic)

    def _expect_warnings_of_append(self, is_atomic: bool = False) -> None:
        if not is_atomic:  # An atomic append may restart the views itself.
            self._act.only_appends = True
            self._require("stopped view", bool(self.invalid_views))
            self._require("gap", bool(self.model.survivors_missing()))

    # The stream

    def _stream_step(self) -> None:
        self._add_batch(has_invalid_row=self._draw.random() < 0.5)
        self._run_stream()

    def _replay_step(self) -> None:
        """Repeats the last micro-batch. One that a repair has seen as committed cannot come again."""
        if self._is_last_batch_repaired:
            self._stream_step()
        self._require("repeated batch", bool(self.model.lacks(self.model.batches[-1])))
        self._allow("repeated batch", self._has_statement_since_batch)
        self._act.lines.append(f"forget_commit({len(self.model.batches) - 1})")
        if self._design.identity != "nothing":
            self._run_stream()
            return
        # Without keys, it is skipped if all its rows are there, sent if none is, and otherwise left to the user.
        batch = self.model.batches[-1]
        present = self.model.count_equal(batch)
        if 0 < present < len(batch):
            self._act.lines += [
                "with failing('OUTCOME_UNKNOWN'):",
                "    run_stream()",
                "delete_alert()",
            ]
        self._run_stream(is_skipped=present == len(batch))

    def _add_batch(self, has_invalid_row: bool) -> None:
        rows, invalid = self._new_rows(5), self._new_rows(int(has_invalid_row), keys="z")
        self.model.batches.append(rows)
        self.model.letters += invalid
        self._act.lines.append(sql.add_file(rows, invalid))
        self._is_last_batch_repaired = self._has_statement_since_batch = False

    def _run_stream(self, is_skipped: bool = False) -> None:
        self._act.lines.append("run_stream()")
        if is_skipped:
            self._expect_warnings_of_append()
        else:
            self._appended(self.model.batches[-1])

    def _letters_step(self) -> None:
        self._act.lines.append("replay_letters()")
        self._act.only_appends = self._has_replayed_letters = True
        self.model.write(self.model.letters)
        self.model.letters = []

    def _repair_step(self) -> None:
        act, given = self._act, [row for batch in self.model.batches for row in batch]
        act.lines.append("repair()")
        self._is_last_batch_repaired = True
        self._allow("replayed letters", self._has_replayed_letters)
        if self._design.identity == "nothing":
            act.error, act.must_fail = "TABLE_MISMATCH.*keys", True
            return
        if self._has_ids:
            missing = self.model.lacks(given)
            if set(given) - set(missing) - set(self.model.rows):  # Some were corrected since.
                act.error = "TABLE_MISMATCH.*differ from the given rows"
                self._allow("changed survivors")
            gap_days = {row.ts // DAY for row in self.model.gap or []}
            if missing and any(row.ts // DAY in gap_days for row in given):
                act.error, act.must_fail = "TABLE_MISMATCH.*(not finished rewriting|differ)", True
            if self.model.gap is not None:  # It reads the stored rows, to compare them.
                act.error = f"{act.error}|{_IN_GAP}" if act.error else _IN_GAP
            given = missing
        self._require("repair", bool(given))
        self.model.write(given)

    # Overwrites and deletes

    def _overwrite_step(self) -> None:
        way = self._draw.choice(["day", "day", "key", "key", "dynamic", "dynamic", "table"])
        time, key = self._draw.choice(self._times()), self._draw.choice("abc")
        condition, removes = self._on_day(time)
        times = [one for one in self._times() if self._date(one) == self._date(time)]
        rows = self._new_rows(5, times, key if way == "key" else "abcd")
        if way == "key":
            condition, removes = self._with_key(key, condition, removes)
        local_day = ", partitionOverwriteMode='dynamic', allow='DYNAMIC_OVERWRITE_CUTS_DAYS'"
        options = {"dynamic": local_day, "table": ""}
        self._recover()
        query = sql.select(rows, self._null_columns())
        self._save_overwrite(query, options.get(way, f", replaceWhere={condition!r}"))
        self._act.replaces_table = way == "table"
        self._replace(rows, (lambda row: True) if way == "table" else removes)

    def _save_overwrite(self, query: str, options: str) -> None:
        self._guarded(f"save({query!r}, 'overwrite', allow_truncate='on'{options})")

    def _guarded(self, call: str) -> None:
        """Adds the last line of a step, for which the user makes either choice."""
        choice = self._draw.choice(["VIEW_HISTORY_LOST", "VIEW_LEFT_STALE"])
        self._act.lines.append(sql.guarded(call, choice))

    def _delete_step(self) -> None:
        time, key = self._draw.choice(self._design.times(range(6))), self._draw.choice("abcd")
        before = f"ts < TIMESTAMP '{sql.iso(time)}'"
        choices: list[tuple[str, Condition]] = [
            self._on_day(time),
            self._with_key(key, *self._on_day(time)),
            self._with_key(key, "year(ts) = 2025", lambda row: True),
            ("x > 0 AND x < 1", lambda row: 0 < (row.x or 0) < 1),
            (f"k = '{key}'", lambda row: row.k == key),
            (before, lambda row: row.ts < time),
        ]
        condition, removes = self._draw.choice(choices)
        self._recover()
        self._guarded(self._delete("questdb", condition))
        self._replace([], removes)

    def _delete(self, catalog: str, condition: str) -> str:
        statement = f"DELETE FROM {catalog}.{self._table} WHERE {condition}"
        return f"spark.sql({statement!r})"

    def _interrupt_step(self) -> None:
        ways = [*[self._interrupt_delete] * 3, self._interrupt_overwrite, self._interrupt_append]
        self._draw.choice(ways)()

    def _interrupt_overwrite(self) -> None:
        """Cuts an overwrite of a whole partition off after its drop. After a late row, only a rerun may fill it."""
        day = self._draw.choice(self._days)
        first, *times = self._design.times([day])
        self._insert(self._new_rows(3, times, "d"))
        self._recover()
        rows, (condition, removes) = self._new_rows(2, times, "abc"), self._in_partition(first)
        query = sql.select(rows, self._null_columns())
        save = f"save({query!r}, 'overwrite', replaceWhere={condition!r}, allow_truncate='on'"
        self._act.lines += [
            "with failing('may lack rows'), cut_off():",
            "    " + sql.guarded(f"{save}, **impatient)"),
        ]
        self._insert(self._new_rows(1, [first]))
        self._recover_by_delete()
        self._act.lines.append(sql.guarded(f"{save})"))
        self._replace(rows, removes)
        self._require("gap")
        self._allow("stopped view", bool(self._design.views))

    def _interrupt_append(self) -> None:
        """Repeats an atomic append whose outcome is unknown. Only the same keys make that safe."""
        self._recover_by_delete()
        rows = self._new_rows(3)
        query = sql.select(rows, [*self._null_columns(), *["uuid() sf_row_id"] * self._has_ids])
        save = f"save({query!r}, 'append', atomic='on'"
        self._act.lines += [
            "with failing('OUTCOME_UNKNOWN'), answer_lost():",
            f"    {save}, **impatient)",
        ]
        if self._design.identity == "keys":
            self._act.lines.append(f"{save})")
        else:
            self._act.lines += [
                "with failing('OUTCOME_UNKNOWN'):",
                f"    {save})",
                "drop_staging_tables()",
            ]
        self._has_statement_since_batch = True
        self.model.write(rows)

    def _interrupt_delete(self) -> None:
        """Cancels a DELETE or cuts it off, just after it has dropped a partition that has survivors."""
        time, key = self._draw.choice(self._times()), self._draw.choice("abc")
        self._insert(self._new_rows(2, [time], key + "d"))
        self._recover()
        day = time // DAY
        condition, removes = self._with_key(key, *self._in_partition(time))
        act, way = self._act, self._draw.choice(["cut_off", "cut_off", "cancelled"])
        catalog = "relayed" if way == "cancelled" else "impatient"
        act.lines += [f"with {way}():", "    " + sql.guarded(self._delete(catalog, condition))]
        act.interrupted = self._has_statement_since_batch = True
        if way == "cancelled":
            act.error = "(?i)cancel|interrupt"
            self._replace([], removes)
        else:
            act.error, act.must_fail = r"may lack rows.*_staging_", True
            self._allow_warnings_of_rewrite()
            self.model.interrupt(day, removes)
            self._has_altered_in_gap = False

    def _write_back_step(self) -> None:
        """Reads rows, and writes them back as corrections or as new rows."""
        ways = ["overwrite", "derive", *["upsert"] * (self._design.identity != "nothing")]
        way = self._draw.choice(ways + ["derive with the old IDs"] * self._has_ids)
        renews_ids = way == "derive" and self._has_ids
        if way == "overwrite" or renews_ids:
            self._recover()
        first = self._design.midnight(FIRST_LIVE_DAY)
        live = f"ts >= TIMESTAMP '{sql.iso(first)}'"
        key = self._draw.choice("abc")
        condition, selects = self._with_key(key, live, lambda row: row.ts >= first)
        self._read_live_days()
        new_key = "e" if way.startswith("derive") else key
        rows = [row._replace(k=new_key, n=row.n + 1) for row in self.model.rows if selects(row)]
        if way == "derive":
            rows = [row._replace(key=self._key(new_key)) for row in rows]
        ids = ["uuid() sf_row_id" if renews_ids else "sf_row_id"] * self._has_ids
        columns = ", ".join(["ts", f"'{new_key}' k", "n + 1 n", "x", *self._added_columns, *ids])
        query = f"SELECT {columns} FROM questdb.{self._table} WHERE {condition}"
        if way == "overwrite":
            self._save_overwrite(query, f", replaceWhere={condition!r}")
            self._replace(rows, selects)
        else:
            self._save_append(query, rows, "", is_atomic=renews_ids)

    def _read_live_days(self) -> None:
        """A read of a gap fails, so that no rows are derived from a part of the table."""
        if self.model.gap is not None:
            first = self._design.midnight(FIRST_LIVE_DAY)
            self._act.error = _IN_GAP
            self._act.must_fail = any(row.ts >= first for row in self.model.survivors_missing())

    def _merge_step(self) -> None:
        """Adds to the rows that have a time and a key of the source, and inserts the others."""
        source = self._new_rows(6)
        if self._design.identity != "nothing" and self._draw.random() < 0.5:
            self._deleting_merge(source)
            return
        statement = (
            f"MERGE INTO {{}} t USING ({sql.select(source, [])}) s ON t.ts = s.ts AND t.k = s.k"
            " WHEN MATCHED THEN UPDATE SET n = t.n + s.n"
            " WHEN NOT MATCHED THEN INSERT (ts, k, n, x) VALUES (s.ts, s.k, s.n, s.x)"
        )

        def changed() -> list[Reading]:
            rows = []
            for new in source:
                matched = [row for row in self.model.rows if (row.ts, row.k) == (new.ts, new.k)]
                rows += [row._replace(n=row.n + new.n) for row in matched] or [new]
            return rows

        self._upsert(statement, changed)

    def _deleting_merge(self, source: list[Reading]) -> None:
        """Also deletes the matched rows of two keys. It may be cut off after its drop."""
        time = self._draw.choice(self._times())
        self._insert(self._new_rows(2, [time], "ae"))  # A row to delete, and a survivor.
        source = [row for row in source if (row.ts, row.k) != (time, "a")]
        source += self._new_rows(1, [time], "a")
        self._recover_by_delete()
        places = {(row.ts, row.k): row for row in source}
        matched = [row for row in self.model.rows if (row.ts, row.k) in places]
        updated = [r._replace(n=r.n + places[r.ts, r.k].n) for r in matched if r.k not in "ab"]
        stored = {(row.ts, row.k) for row in matched}
        inserted = [row for place, row in places.items() if place not in stored]
        is_cut_off = self._draw.random() < 0.4
        statement = (
            f"MERGE INTO {'impatient' if is_cut_off else 'questdb'}.{self._table} t"
            f" USING ({sql.select(source, [])}) s ON t.ts = s.ts AND t.k = s.k"
            " WHEN MATCHED AND t.k IN ('a', 'b') THEN DELETE"
            " WHEN MATCHED THEN UPDATE SET n = t.n + s.n"
            " WHEN NOT MATCHED THEN INSERT (ts, k, n, x) VALUES (s.ts, s.k, s.n, s.x)"
        )
        call = f"spark.sql({statement!r})"
        if is_cut_off:
            self._act.lines += [
                "with failing('may lack rows'), cut_off():",
                f"    {sql.guarded(call)}",
            ]
            self._recover_by_delete()
            self._require("gap")
            self._allow("stopped view", bool(self._design.views))
        else:
            self._guarded(call)
        self._replace(updated + inserted, lambda row: row in matched)

    def _update_step(self) -> None:
        first, key = self._design.midnight(FIRST_LIVE_DAY), self._draw.choice("abcd")
        live = f"ts >= TIMESTAMP '{sql.iso(first)}'"
        condition, selects = self._with_key(key, live, lambda row: row.ts >= first)
        self._upsert(
            f"UPDATE {{}} SET n = n + 1 WHERE {condition}",
            lambda: [row._replace(n=row.n + 1) for row in self.model.rows if selects(row)],
        )

    def _upsert(self, statement: str, changed: Callable[[], list[Reading]]) -> None:
        """Runs a MERGE or an UPDATE, whose rows are known once the gaps are closed. Some cannot be confirmed."""

        def through(catalog: str) -> str:
            return sql.guarded(f"spark.sql({statement.format(f'{catalog}.{self._table}')!r})")

        if self._design.identity == "nothing":
            self._act.lines.append(through("questdb"))
            self._act.error, self._act.must_fail = "SPARK_UNSUPPORTED.*keys", True
            return
        loses_answer = self._draw.random() < 0.15
        (self._recover_by_delete if loses_answer else self._recover)()
        rows = changed()
        self._has_statement_since_batch = True
        if rows and loses_answer:
            self._act.lines += [
                "with failing('FAILED_AFTER_COMMIT'), answer_lost():",
                f"    {through('impatient')}",
                "drop_staging_tables()",
            ]
            self.model.write(rows)
            return
        self._act.lines.append(through("questdb"))
        if rows:
            self._appended(rows, is_atomic=True)

    def _replace(self, rows: list[Reading], removes: Condition) -> None:
        self._act.rewrites = bool(rows) or any(map(removes, self.model.rows))
        self._has_statement_since_batch |= self._act.rewrites
        self.model.write(rows, removes)
        self._allow_warnings_of_rewrite()

    def _allow_warnings_of_rewrite(self) -> None:
        self._allow("order", self._design.identity != "nothing")

    def _recover(self) -> None:
        """A staged write first restores the survivors. Where the manual says that it cannot, the user does."""
        if self.model.gap is None:
            return
        self._has_statement_since_batch = True
        if self.model.is_gap_in_doubt():
            if missing := self.model.survivors_missing():
                self._execute(sql.insert(self._design, self._table, missing))
            self._act.lines.append("drop_staging_tables()")
        self.model.close_gap()
        self._allow_warnings_of_rewrite()

    def _recover_by_delete(self) -> None:
        self._recover()
        self._act.lines.append(self._delete("questdb", "k = 'nobody'"))

    # Statements

    def _execute_step(self) -> None:
        if self.model.stopped and self.model.gap is None:
            for view in self._design.views:
                self._execute(f"REFRESH MATERIALIZED VIEW {self._table}_{view} FULL")
            self.model.refresh_in_full()
            self._act.rewrites = True
            return
        ways = [self._copy, self._copy, self._update, self._update, self._drop_rows]
        self._draw.choice(ways + [self._convert] * self._design.has_parquet)()

    def _copy(self) -> None:
        first = self._design.midnight(FIRST_LIVE_DAY)
        self._read_live_days()
        name, value = (", sf_row_id", ", rnd_uuid4()") if self._has_ids else ("", "")
        self._execute(
            f"INSERT INTO {self._table} (ts, k, n, x{name}) SELECT ts, 'f', n, x{value}"
            f" FROM {self._table} WHERE k = 'a' AND ts >= '{sql.iso(first)}'"
        )
        copied = [row for row in self.model.rows if row.k == "a" and row.ts >= first]
        self.model.write([row._replace(key=self._key("f"), k="f") for row in copied])

    def _update(self) -> None:
        key = self._draw.choice("abcd")
        self._change(f"UPDATE {self._table} SET n = n + 1 WHERE k = '{key}'")
        self.model.rows = [row._replace(n=row.n + (row.k == key)) for row in self.model.rows]
        if self._design.has_parquet and not self._act.must_fail:
            self._act.error = "(?i)TABLE_SUSPENDED.*parquet"

    def _drop_rows(self) -> None:
        days = sorted({row.ts // DAY for row in self.model.rows})
        if len(days) < 2 or self._draw.random() < 0.2:
            self._change(f"TRUNCATE TABLE {self._table}")
            self.model.write(removes=lambda row: True)
            return
        day = self._draw.choice(days)
        self._change(f"ALTER TABLE {self._table} DROP PARTITION LIST '{sql.iso(day * DAY)[:10]}'")
        self.model.write(removes=lambda row: row.ts // DAY == day)

    def _change(self, statement: str) -> None:
        self._guarded(sql.execute(statement))
        if self.model.gap is not None:
            self._act.error, self._act.must_fail = _IN_GAP, bool(self.model.survivors_missing())
        self._has_statement_since_batch = True

    def _convert(self) -> None:
        newest = max((row.ts for row in self.model.rows), default=0)
        where = f"ts < '{sql.iso(newest // DAY * DAY)}'"
        self._execute(f"ALTER TABLE {self._table} CONVERT PARTITION TO PARQUET WHERE {where}")
        self._has_statement_since_batch = True

    def _alter_step(self) -> None:
        """Changes a column that holds only nulls."""
        if self._has_altered_in_gap and self.model.gap is not None:
            self._recover_by_delete()  # After a second change, the survivors' columns may be unknown.
        columns, new = self._added_columns, f"added{next(self._numbers)}"
        way = self._draw.choice(["add", "rename", "widen", "drop"]) if columns else "add"
        if way == "widen" and self._has_widened:
            way = "add"
        if way == "add":
            change = f"ADD COLUMN {new} INT"
            columns.append(new)
        elif way == "rename":
            change = f"RENAME COLUMN {columns.pop()} TO {new}"
            columns.append(new)
        elif way == "widen":
            change = f"ALTER COLUMN {columns[-1]} TYPE BIGINT"
            self._has_widened = True
        else:
            change = f"DROP COLUMN {columns.pop()}"
        self._guarded(f"spark.sql('ALTER TABLE questdb.{self._table} {change}')")
        self._has_altered_in_gap = True

    def _restart_step(self) -> None:
        self._act.lines.append("restart_server()")
        self._act.has_known_states = (
            False  # The reader would only wait, as long as all other lives run.
        )
        self._has_statement_since_batch = True  # The connector can then rule none out.

    # Rows and conditions

    def _execute(self, statement: str) -> None:
        call = sql.execute(statement)
        self._act.lines.append(
            sql.guarded(call) if re.search("SET TTL|CREATE", statement) else call
        )

    def _insert(self, rows: list[Reading]) -> None:
        self._execute(sql.insert(self._design, self._table, rows))
        self.model.write(rows)

    def _times(self) -> list[int]:
        return self._design.times(self._days)

    def _new_rows(self, most: int, times: Iterable[int] = (), keys: str = "abcd") -> list[Reading]:
        places = list(itertools.product(times or self._times(), keys))
        return [
            Reading(time, self._key(k), k, 100 * next(self._numbers), self._draw.choice(_DOUBLES))
            for time, k in self._draw.sample(places, min(most, len(places)))
        ]

    def _key(self, k: str) -> str | int:
        return k if self._design.identity == "keys" else next(self._numbers)

    def _null_columns(self) -> list[str]:
        return [f"int(NULL) {name}" for name in self._added_columns]

    def _date(self, time: int) -> str:
        return f"{self._design.local(time):%Y-%m-%d}"

    def _on_day(self, time: int) -> tuple[str, Condition]:
        date = self._date(time)
        return f"to_date(ts) = '{date}'", lambda row: self._date(row.ts) == date

    @staticmethod
    def _in_partition(time: int) -> tuple[str, Condition]:
        start = time // DAY * DAY
        between = f"ts >= TIMESTAMP '{sql.iso(start)}' AND ts < TIMESTAMP '{sql.iso(start + DAY)}'"
        return between, lambda row: start <= row.ts < start + DAY

    @staticmethod
    def _with_key(key: str, condition: str, holds: Condition) -> tuple[str, Condition]:
        return f"{condition} AND k = '{key}'", lambda row: holds(row) and row.k == key


_IN_GAP = "TABLE_SUSPENDED.*may lack rows"
_DOUBLES = (None, 0.0, 1e-11, 0.5, 2.5)

"""The materialized views of QuestDB 10.4, as its release notes, manual and tests describe them. It was not run.

An older server would invalidate its own views. So each view is a plain table here, which this trait refreshes before
it answers a statement about views. All SQL on views and their bases must pass through the relay.

- ``TRUNCATE``, a dropped or detached partition and a TTL leave a view valid, with all its rows.
- ``UPDATE`` and an attached partition refresh their buckets.
- A view keeps its types, and each refresh casts to them. A query that no longer runs invalidates the view only at its
  next refresh with rows.
- A view becomes invalid at once only if its base is dropped or renamed. The views over it stay valid.
- A range refresh reaches only the partitions of the base, from its first row to its last.
- A full refresh of a view with a ``REFRESH LIMIT`` replaces only the times from that first row to the last.
- The views over a view keep the rows that it loses by a full refresh, or by its own ``DROP PARTITION``.

A view must have one source, the time ``ts``, and buckets of one hour, day, month or year in UTC. Its rows must be few,
and lie within its limit.
"""

from __future__ import annotations

import json
import re
import threading
from collections.abc import Callable
from dataclasses import dataclass, field
from datetime import datetime, timezone
from typing import Any

from tests.harness.imitation import Answer, Run, rows_of
from tests.harness.waiting import eventually

Buckets = dict[str, list[list[Any]]]
"""Rows by their bucket, which is the beginning of a timestamp's text, as the name of a partition is."""

_BUCKET_LENGTHS = {"h": 13, "d": 10, "M": 7, "y": 4}
_NAME = r'"?(\w+)"?'
_CREATE = rf"(?s)CREATE MATERIALIZED VIEW {_NAME}([^(]*) AS \((.*)\)(?: PARTITION BY (\w+))?"
_KEEPS_ROWS = r"^TRUNCATE |(DROP|DETACH) PARTITION| SET TTL | (DROP|RENAME|ALTER) COLUMN "
_LISTED = (
    "view_name, base_table_name, view_sql, view_status, invalidation_reason, refresh_type, period_length,"
    " refresh_limit, refresh_limit_unit, refresh_base_table_txn, base_table_txn,"
    " last_refresh_start_timestamp, last_refresh_finish_timestamp"
)
_OK = (200, '{"ddl":"OK"}')


@dataclass
class _View:
    name: str
    base: str
    query: str
    definition: str
    bucket_length: int
    types: dict[str, str]
    limit: tuple[int, str | None] = (0, None)
    why_invalid: str | None = None
    refreshed_at: str | None = None
    refreshed_txn: int = -1
    seen_txn: int = -1
    computed: Buckets = field(default_factory=dict)
    """The query's result at ``seen_txn``. A bucket whose result changes later has got new rows."""
    due: set[str] = field(default_factory=set)

    @property
    def is_immediate(self) -> bool:
        return not re.search(r"REFRESH (MANUAL|EVERY)", self.definition)

    def by_bucket(self, rows: list[list[Any]]) -> Buckets:
        buckets: Buckets = {}
        time = list(self.types).index("ts")
        for row in rows:
            buckets.setdefault(row[time][: self.bucket_length], []).append(row)
        return buckets


class NewerViews:
    """A :data:`~tests.harness.imitation.Trait`. Thread-safe."""

    def __init__(self) -> None:
        self._views: dict[str, _View] = {}
        self._lock = threading.Lock()

    def __call__(self, statement: str, run: Run) -> Answer:
        names = ", ".join(map(_literal, ["", *self._views.copy()]))
        kind = f"(CASE WHEN table_name IN ({names}) THEN 'M' ELSE table_type END)"
        if "tables()" in statement:
            statement = re.sub(r"\btable_type\b(?=,'/'| = | IN )", kind, statement)
            if "materialized_views()" not in statement:
                return run(statement)
        words = set(re.findall(r"\w+", statement))
        if not words & {"MATERIALIZED", "materialized_views"} and not any(
            words & {view.name, view.base} for view in self._views.copy().values()
        ):
            return run(statement)
        with self._lock:
            self._catch_up(run)
            return self._answer(statement, run)

    def _answer(self, statement: str, run: Run) -> Answer:
        if created := re.fullmatch(_CREATE, statement):
            return self._create(created, run)
        subject = re.match(rf"[A-Z ]+ (TABLE|VIEW) (?:IF EXISTS )?{_NAME} ?(.*)", statement)
        if not subject:
            return run(statement.replace("materialized_views()", self._listing(statement, run)))
        _, name, clause = subject.groups()
        if view := self._views.get(name):
            if statement.startswith("SHOW CREATE"):
                return run(f"SELECT {_literal(view.definition)} ddl")
            if statement.startswith("REFRESH"):
                return self._refresh(view, clause, run)
            if limit := re.fullmatch(r"SET REFRESH LIMIT (\d+) (\w+?)S?", clause):
                view.limit = (int(limit[1]), limit[2])
                return _OK
            statement = statement.replace("MATERIALIZED VIEW", "TABLE", 1)
        answer = run(statement)
        if answer[0] == 200 and statement.startswith(("DROP", "RENAME")):
            self._views.pop(name, None)
            for view in self._over(name):
                view.why_invalid = "base table is dropped or renamed"
        elif answer[0] == 200 and re.search(_KEEPS_ROWS, statement):
            self._pass_over(name, run)
        return answer

    def _over(self, base: str) -> list[_View]:
        return [view for view in self._views.values() if view.base == base]

    def _create(self, created: re.Match[str], run: Run) -> Answer:
        name, clauses, query, unit = created.groups()
        table = f"CREATE TABLE {name} AS (SELECT * FROM ({query}) LIMIT 0) TIMESTAMP(ts)"
        answer = run(f"{table} PARTITION BY {unit or 'YEAR'} WAL")
        if answer[0] == 200:
            [(base, bucket)] = re.findall(r'FROM "?(\w+).* SAMPLE BY 1(\w)', query)
            types = dict(rows_of(run, f"SELECT \"column\", type FROM table_columns('{name}')"))
            view = _View(name, base, query, created[0], _BUCKET_LENGTHS[bucket], types)
            self._views[name] = view
            if "DEFERRED" in clauses:
                view.seen_txn = _applied(run)[base]
            else:
                self._refresh(view, "FULL", run)
        return answer

    def _catch_up(self, run: Run) -> None:
        applied = _applied(run)
        for view in self._views.values():
            if not view.why_invalid and applied.get(view.base, view.seen_txn) != view.seen_txn:
                self._notice(view, applied[view.base], run)
                if view.is_immediate and not view.why_invalid:
                    self._refresh_due(view, run)
                    applied = _applied(run)

    def _notice(self, view: _View, txn: int, run: Run) -> None:
        """Finds the buckets that have got rows, or invalidates the view."""
        computed, view.why_invalid = _compute(view, run)
        view.due |= {at for at, rows in computed.items() if rows != view.computed.get(at)}
        view.computed, view.seen_txn = computed, txn

    def _pass_over(self, base: str, run: Run) -> None:
        """Lets the views of a base see its last transaction, without a refresh of any bucket."""
        txn = _await_applied(base, run)
        for view in self._over(base):
            computed, error = _compute(view, run)
            view.computed, view.seen_txn = view.computed if error else computed, txn
            if view.is_immediate and not view.why_invalid:
                view.refreshed_txn = txn

    def _refresh(self, view: _View, clause: str, run: Run) -> Answer:
        if view.why_invalid and clause != "FULL":
            return 400, json.dumps({"error": "materialized view is invalid", "position": 0})
        self._notice(view, _applied(run).get(view.base, -1), run)
        if view.why_invalid:
            view.refreshed_at = _now()
        elif clause == "FULL":
            in_span = _in_span(view, run) if view.limit[0] else lambda _: True
            self._replace(view, in_span, run)
            view.due, view.refreshed_txn = set(), view.seen_txn
        elif times := re.fullmatch(r"RANGE FROM '(.*)' TO '(.*)'", clause):
            first, last = (time[: view.bucket_length] for time in times.groups())
            is_reached = _reached(view, run)
            self._replace_for_all(view, lambda at: first <= at <= last and is_reached(at), run)
        else:
            self._refresh_due(view, run)
        return _OK

    def _refresh_due(self, view: _View, run: Run) -> None:
        if view.due:
            is_reached = _reached(view, run)
            self._replace_for_all(view, lambda at: at in view.due and is_reached(at), run)
        view.due, view.refreshed_txn = set(), view.seen_txn

    def _replace_for_all(self, view: _View, is_replaced: Callable[[str], bool], run: Run) -> None:
        """Replaces buckets, and has the views over the view refresh them too."""
        replaced = self._replace(view, is_replaced, run)
        for child in self._over(view.name):
            child.due |= {at[: child.bucket_length] for at in replaced}

    def _replace(self, view: _View, is_replaced: Callable[[str], bool], run: Run) -> set[str]:
        """Gives these buckets the query's rows, and returns those that had or have rows."""
        stored = view.by_bucket(rows_of(run, f"SELECT * FROM {view.name}"))
        rows = [row for at in stored if not is_replaced(at) for row in stored[at]]
        rows += [row for at in view.computed if is_replaced(at) for row in view.computed[at]]
        run(f"TRUNCATE TABLE {view.name}")
        if values := ", ".join(f"({', '.join(map(_literal, row))})" for row in rows):
            status, body = run(f"INSERT INTO {view.name} VALUES {values}")
            assert status == 200, body
        _await_applied(view.name, run)
        view.refreshed_at = _now()
        return set(filter(is_replaced, stored | view.computed))

    def _listing(self, statement: str, run: Run) -> str:
        """A subquery in place of ``materialized_views()``."""
        applied = _applied(run) if "materialized_views()" in statement else {}
        rows = [f"SELECT {_LISTED}, NULL::string last_refresh_error FROM materialized_views()"]
        for view in self._views.values():
            state = ["invalid" if view.why_invalid else "valid", view.why_invalid]
            state += ["immediate" if view.is_immediate else "manual"]
            txns = [view.refreshed_txn, applied.get(view.base, -1)]
            values = [view.name, view.base, view.query, *state, 0, *view.limit, *txns]
            time = f"{_literal(view.refreshed_at)}::timestamp"
            rows.append(f"SELECT {', '.join(map(_literal, values))}, {time}, {time}, NULL")
        return f"({' UNION ALL '.join(rows)})"


def _compute(view: _View, run: Run) -> tuple[Buckets, str | None]:
    """The query's rows in the view's types, or its error."""
    columns = ", ".join(f"cast({name} AS {kind})" for name, kind in view.types.items())
    answer = json.loads(run(f"SELECT {columns} FROM ({view.query})")[1])
    return view.by_bucket(answer.get("dataset", [])), answer.get("error")


def _in_span(view: _View, run: Run) -> Callable[[str], bool]:
    [[first, last]] = rows_of(run, f"SELECT min(ts), max(ts) FROM {view.base}")
    return lambda at: bool(first) and first[: len(at)] <= at <= last[: len(at)]


def _reached(view: _View, run: Run) -> Callable[[str], bool]:
    in_span = _in_span(view, run)
    held = rows_of(run, f"SELECT name FROM table_partitions('{view.base}') WHERE NOT detached")
    return lambda at: in_span(at) and any(at[: len(name)] == name[: len(at)] for [name] in held)


def _applied(run: Run) -> dict[str, int]:
    return dict(rows_of(run, "SELECT name, writerTxn FROM wal_tables()"))


def _await_applied(table: str, run: Run) -> int:
    query = (
        f"SELECT writerTxn FROM wal_tables() WHERE name = '{table}' AND writerTxn = sequencerTxn"
    )
    eventually(f"table '{table}' applies its log", lambda: rows_of(run, query), pause=0.005)
    return _applied(run)[table]


def _now() -> str:
    return datetime.now(timezone.utc).strftime("%Y-%m-%dT%H:%M:%S.%fZ")


def _literal(value: object) -> str:
    if isinstance(value, str):
        return "'" + value.replace("'", "''") + "'"
    return "NULL" if value is None else str(value)

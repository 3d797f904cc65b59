"""Replaces rows under each kind of materialized view, on the server as it is and through an imitation of 10.4."""

from __future__ import annotations

import itertools
import random
from collections import Counter
from collections.abc import Callable
from contextlib import nullcontext
from functools import partial

from integration.proofs.reruns.application import Application
from integration.proofs.reruns.live import DAY, DAYS, START, ZONE, Days, of_day, rows_of
from integration.proofs.reruns.model import HOUR, Statement
from tests.harness.database import QuestDb
from tests.harness.imitation import Imitation, quarter_hours, valid_views
from tests.harness.waiting import eventually

KINDS = {"immediate": "", "manual": "REFRESH MANUAL", "timer": "REFRESH EVERY 1h"}
KINDS |= {"joined": "", "limited": ""}
CHANGES = ("same keys", "fewer rows", "delete", "last day")
QUARTER = HOUR // 4


class ViewKinds:
    """Each scenario returns its counts."""

    def __init__(self, server: QuestDb, spark: Application, seed: int) -> None:
        self._server, self._spark = server, spark
        self._draw = random.Random(seed)
        self._names = (f"kind{number:03}x" for number in itertools.count())

    def scenarios(self) -> list[Callable[[], Counter[str]]]:
        """Each kind meets each change, with or without a history that is longer than the table's."""
        views = [
            partial(self.view, next(self._names), kind, change, newer, self._draw.random() < 0.5)
            for kind, change, newer in itertools.product(KINDS, CHANGES, (False, True))
        ]
        kinds = ("range", "dynamic", "delete")
        return [*views, *(partial(self.minutes, next(self._names), kind) for kind in kinds)]

    def _run(self, addr: str, table: str, statement: Statement) -> Counter[str]:
        error = self._spark.run(ZONE, addr, table, statement)
        if "VIEW_HISTORY_LOST" in error:
            return Counter(statements=1, rejected_for_views=1)
        if error:
            print(f"{table}: {error}")
        return Counter(statements=1, refused_without_conflict=bool(error))

    def _create_view(self, table: Days, kind: str) -> str:
        name, view, source = table.name, f"{table.name}_h", f"{table.name} t"
        if kind == "joined":
            keys = "SELECT 'a'::SYMBOL k, 1L rate UNION ALL SELECT 'b'::SYMBOL, 1L"
            self._server.sql(f"CREATE TABLE {name}_rates AS ({keys})")
            source += f" JOIN {name}_rates r ON t.k = r.k"
        self._server.await_applied(name)  # A manual or timer view is filled only at its creation.
        total = "sum(n * rate)" if kind == "joined" else "sum(n)"
        self._server.sql(
            f"CREATE MATERIALIZED VIEW {view} WITH BASE {name} {KINDS[kind]} AS"
            f" (SELECT t.ts, {total} n FROM {source} SAMPLE BY 1h) PARTITION BY MONTH"
        )
        table.views[view] = HOUR
        eventually("a new view", lambda: table.shown(view) == table.sums(view))
        if kind == "limited":
            self._server.sql(f"ALTER MATERIALIZED VIEW {view} SET REFRESH LIMIT 2 DAYS")
            self._server.await_applied(view)
        if kind == "joined":
            self._server.sql(f"UPDATE {name}_rates SET rate = 2")
        return view

    def view(self, name: str, kind: str, change: str, newer: bool, ttl: bool) -> Counter[str]:
        table = Days(self._server, name, keyed=True)
        view = self._create_view(table, kind)
        before = table.shown(view)
        if ttl:
            self._server.sql(f"ALTER TABLE {name} SET TTL 5 DAYS")
            table.rows = table.stored()
        day = DAYS - (1 if change == "last day" else 3)
        rows = rows_of(day, "a", 7) if change == "same keys" else rows_of(day, "b", 7)[1:2]
        statement = of_day(day, "delete", []) if change == "delete" else of_day(day, "range", rows)
        relay = Imitation(self._server, "10.4.0", valid_views)
        with relay if newer else nullcontext():
            counts = self._run(relay.addr if newer else self._server.addr, name, statement)
        is_rejected = bool(counts["rejected_for_views"])
        if not is_rejected:
            table.rows = statement.applied(table.rows, True)

        now, rate = table.shown(view), 2 if kind == "joined" else 1
        # A refresh of other times applies the new rate there too, which loses no history.
        counts["view_rows_lost"] += sum(
            now.get(at) not in (total, rate * total)
            for at, total in before.items()
            if not statement.removes((at,))
        )
        in_place = change == "same keys" or (newer and change == "fewer rows")
        wanted = {at: rate * n for at, n in table.sums(view).items() if statement.removes((at,))}
        if is_rejected:
            counts["view_rows_lost"] += now != before
            counts["views_left_needlessly"] += kind != "limited" and (in_place or not ttl)
        elif kind != "limited":  # Its limit declares that it ignores an upsert of these times.
            found = {at: total for at, total in now.items() if statement.removes((at,))}
            counts["views_wrong_unwarned"] += found != wanted
        if in_place:
            counts["views_rebuilt_needlessly"] += any(" FULL" in one for one in relay.statements)
        counts.update(views=1, views_like_10_4=int(newer))
        counts += table.judge(statement)
        table.drop()
        return counts

    def minutes(self, name: str, kind: str) -> Counter[str]:
        """Replaces or deletes one quarter of an hour. The rest of its day must stay."""
        table = Days(self._server, name, keyed=False, by="HOUR WAL")
        start = START + self._draw.randrange(DAYS) * DAY + 9 * HOUR
        condition = f"ts >= timestamp_micros({start}) AND ts < timestamp_micros({start + QUARTER})"
        spelling = {"range": "overwrite", "dynamic": "INSERT OVERWRITE", "delete": "DELETE"}[kind]
        rows = [] if kind == "delete" else [(start + QUARTER - 1, "b", 7, None, "é")]
        statement = Statement(kind, spelling, rows, [(start, start + QUARTER)], condition)
        with Imitation(self._server, "10.3.0", quarter_hours) as relay:
            counts = self._run(relay.addr, name, statement)
        table.rows = statement.applied(table.rows, False)
        counts += table.judge(statement) + Counter(minute_tables=1)
        table.drop()
        return counts

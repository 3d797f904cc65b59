"""Replaces rows of tables that have views, a TTL, a feed, parallel jobs or a reader."""

from __future__ import annotations

import itertools
import random
import threading
import time
from collections import Counter
from collections.abc import Callable, Iterator
from concurrent.futures import ThreadPoolExecutor
from contextlib import contextmanager
from functools import partial

from integration.proofs.reruns.application import Application
from integration.proofs.reruns.model import HOUR, Row, Statement
from tests.harness.database import QuestDb
from tests.harness.waiting import eventually

DAY = 24 * HOUR
START = 20513 * DAY
DAYS = 12
ZONE = "Asia/Kolkata"


class Days:
    """A table of twelve days beside its model. ``views`` adds an hourly view, and a daily one above it."""

    def __init__(
        self, server: QuestDb, name: str, *, keyed: bool, views: bool = False, by: str = "DAY WAL"
    ) -> None:
        self.server, self.name, self.keyed = server, name, keyed
        self.views = {f"{name}_h": HOUR, f"{name}_d": DAY} if views else {}
        server.sql(
            f"CREATE TABLE {name} (ts TIMESTAMP, k SYMBOL, n LONG, x DOUBLE, note VARCHAR) TIMESTAMP(ts)"
            f" PARTITION BY {by} {'DEDUP UPSERT KEYS(ts, k)' if keyed else ''}"
        )
        self.rows: list[Row] = []
        self.insert([row for day in range(DAYS) for row in rows_of(day, "a", 1)])
        for base, view in zip([name, *self.views], self.views, strict=False):
            server.sql(
                f"CREATE MATERIALIZED VIEW {view} AS (SELECT ts, sum(n) n FROM {base}"
                f" SAMPLE BY 1{view[-1]}) PARTITION BY MONTH"
            )
            eventually("a new view", partial(self._is_right, view))

    def insert(self, rows: list[Row]) -> None:
        values = ",".join(map(repr, rows)).replace("None", "NULL")
        self.server.sql(f"INSERT INTO {self.name} VALUES {values}")
        self.rows += rows

    def stored(self) -> list[Row]:
        self.server.await_applied(self.name)
        query = f"SELECT ts::long, k, n, x, note FROM {self.name}"
        return [tuple(row) for row in self.server.sql(query)]

    def shown(self, view: str) -> dict[int, int]:
        return {row[0]: row[1] for row in self.server.sql(f"SELECT ts::long, n FROM {view}")}

    def sums(self, view: str) -> dict[int, int]:
        sums = Counter[int]()
        for row in self.rows:
            sums[row[0] - row[0] % self.views[view]] += row[2]
        return dict(sums)

    def _is_right(self, view: str) -> bool:
        return self.shown(view) == self.sums(view)

    def judge(self, statement: Statement) -> Counter[str]:
        """Counts the rows that differ from the model."""
        wrong = statement.differences(self.rows, self.stored())
        return Counter({key: len(rows) for key, rows in wrong.items()})

    def drop(self) -> None:
        for view in reversed(self.views):
            self.server.sql(f"DROP MATERIALIZED VIEW {view}")
        query = f"SELECT table_name FROM tables() WHERE starts_with(table_name, '{self.name}')"
        for [name] in self.server.sql(query):
            self.server.sql(f"DROP TABLE {name}")


def rows_of(day: int, key: str, value: int) -> list[Row]:
    return [(START + day * DAY + hour * HOUR, key, value, None, "é") for hour in (0, 9, 23)]


def of_day(day: int, kind: str, rows: list[Row]) -> Statement:
    """Returns a statement that replaces or deletes a day of UTC."""
    start, end = START + day * DAY, START + (day + 1) * DAY
    condition = f"ts >= timestamp_micros({start}) AND ts < timestamp_micros({end})"
    spelling = "DELETE" if kind == "delete" else "overwrite"
    return Statement(kind, spelling, rows, [(start, end)], condition)


class Live:
    """Each scenario returns its counts."""

    def __init__(self, server: QuestDb, spark: Application, seed: int) -> None:
        self._server, self._spark = server, spark
        self._draw = random.Random(seed)
        self._names = (f"live{number:03}x" for number in itertools.count())

    def scenarios(self) -> list[Callable[[], Counter[str]]]:
        both = (False, True)
        kinds = ("same keys", "other keys", "delete", "retention", "full")
        return [
            *(
                partial(self.views, next(self._names), kind, ttl)
                for kind in kinds
                for ttl in (0, 5, 99)
            ),
            *(partial(self.backfill, next(self._names), keyed) for keyed in both),
            *(partial(self.repairs, next(self._names), keyed) for keyed in both),
        ]

    def _run(self, table: Days, statement: Statement) -> Counter[str]:
        """Nobody else writes to the statement's times, so it must succeed."""
        error = self._spark.run(ZONE, self._server.addr, table.name, statement)
        if error:
            print(f"{table.name}: {error}")
        return Counter(statements=1, refused_without_conflict=bool(error))

    def views(self, name: str, kind: str, ttl_days: int) -> Counter[str]:
        """Under the TTL of five days, the views have a longer history than the table."""
        table = Days(self._server, name, keyed=True, views=True)
        before = {view: table.shown(view) for view in table.views}
        if ttl_days:
            self._server.sql(f"ALTER TABLE {name} SET TTL {ttl_days} DAYS")
            table.rows = table.stored()
        first, day = min(table.rows)[0], DAYS - 3
        statement = of_day(day, "range", rows_of(day, "a" if kind == "same keys" else "b", 7))
        if kind == "delete":
            statement = of_day(day, "delete", [])
        elif kind == "retention":
            end = START + day * DAY
            statement = Statement(
                "delete", "DELETE", [], [(0, end)], f"ts < timestamp_micros({end})"
            )
        elif kind == "full":
            statement = Statement("full", "overwrite", statement.rows, [(first, 2**63)])
        error = self._spark.run(ZONE, self._server.addr, name, statement)
        is_rejected = "VIEW_HISTORY_LOST" in error
        counts = Counter(
            statements=1, refused_without_conflict=int(bool(error) and not is_rejected)
        )
        counts["views_left_needlessly"] += is_rejected and (first == START or kind == "same keys")
        if not error:
            table.rows = statement.applied(table.rows, True)
        for view, old in before.items():
            now = table.shown(view)
            counts["view_rows_lost"] += sum(
                now.get(bucket) != total
                for bucket, total in old.items()
                if is_rejected or not statement.removes((bucket,))
            )
            current = {at: total for at, total in now.items() if at >= first}
            counts["views_wrong_unwarned"] += current != table.sums(view)
            counts["views"] += 1
        return self._ended(table, statement, counts)

    def backfill(self, name: str, keyed: bool) -> Counter[str]:
        """Replaces the first six days at once. With keys, every other job can upsert."""
        table = Days(self._server, name, keyed=keyed, views=True)
        jobs = [of_day(day, "range", rows_of(day, "ab"[day % 2], 2 + day)) for day in range(6)]
        counts = self._at_once(table, jobs)
        for view in table.views:
            counts["views_wrong_unwarned"] += table.shown(view) != table.sums(view)
        return self._ended(table, jobs[0], counts)

    def repairs(self, name: str, keyed: bool) -> Counter[str]:
        """Rewrites old days from the table itself, while two feeds write to its last day."""
        table = Days(self._server, name, keyed=keyed)
        jobs = [of_day(day, "range", rows_of(day, "a", 10 + day)) for day in range(6)]
        for day, job in enumerate(jobs):
            job.correction = 10 + day
        with self._feed(table):
            counts = self._at_once(table, jobs[:2]) + self._at_once(table, jobs[2:])
        counts["repairs"] += len(jobs)
        return self._ended(table, jobs[0], counts, drop=False)  # The stream would resend rows.

    def _at_once(self, table: Days, jobs: list[Statement]) -> Counter[str]:
        with ThreadPoolExecutor(len(jobs)) as pool:
            counts = sum(pool.map(partial(self._run, table), jobs), Counter[str]())
        for job in jobs:
            table.rows[:] = job.applied(table.rows, table.keyed)
        return counts

    @contextmanager
    def _feed(self, table: Days) -> Iterator[None]:
        """SQL sends one to five rows twenty times a second, and the driver's stream sends some too."""
        stop, fed = threading.Event(), list[Row]()
        times = itertools.count(START + (DAYS - 1) * DAY + 1)

        def feed() -> None:
            for turn in itertools.takewhile(lambda _: not stop.wait(0.05), itertools.count()):
                rows = [(next(times), "fed", 0, 0.5, "") for _ in range(self._draw.randint(1, 5))]
                if turn % 10 == 0:
                    self._spark.stream(table.name, rows[0])
                    fed.append(rows[0])
                else:
                    self._server.sql(f"INSERT INTO {table.name} VALUES {','.join(map(repr, rows))}")
                    fed.extend(rows)

        with ThreadPoolExecutor(1) as pool:
            feeding = pool.submit(feed)
            try:
                yield
            finally:
                stop.set()
            feeding.result()
        self._spark.await_stream()
        table.rows += fed

    def _ended(
        self, table: Days, statement: Statement, counts: Counter[str], drop: bool = True
    ) -> Counter[str]:
        counts += table.judge(statement)
        if drop:
            table.drop()
        return counts

    def polled(self, rows: int) -> dict[str, float]:
        """Replaces a day of so many rows on each path, while a reader polls. Runs alone, because it is timed."""
        table = Days(self._server, next(self._names), keyed=True)
        statement = of_day(DAYS, "range", [])
        step = DAY // rows
        poll = f"SELECT count(), min(n), max(n) FROM {table.name} WHERE ts >= {START + DAYS * DAY}"
        result: dict[str, float] = {"polled_rows": rows}
        for value, path in enumerate(("", "with_keys", "with_removal")):
            # The last run has other keys, so that the day must be removed.
            statement.source = (
                f"SELECT timestamp_micros({START + DAYS * DAY} + id * {step} + {value // 2}) ts,"
                f" 'k' || id % 100 k, {value}L n, id / 8 x, 'é' note FROM range(0, {rows}, 1, 2)"
            )
            began, gaps = time.monotonic(), 0
            with ThreadPoolExecutor(1) as pool:
                job = pool.submit(self._spark.run, ZONE, self._server.addr, table.name, statement)
                while path and not job.done():
                    [seen] = self._server.sql(poll)
                    gaps += seen not in ([rows, n, n] for n in (value - 1, value))
                    time.sleep(0.002 + rows / 2e7)  # Polling a large day must not starve the job.
            assert not job.result(), job.result()
            assert self._server.sql(poll) == [[rows, value, value]], "the polled day is wrong"
            if path:
                result[f"gaps_{path}"] = gaps
                result[f"seconds_{path}"] = round(time.monotonic() - began, 1)
        table.drop()
        return result

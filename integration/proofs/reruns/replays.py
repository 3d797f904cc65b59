"""Lets the server crash at a step of each job, and come back with its tables some transactions behind."""

from __future__ import annotations

import re
import socket
import threading
from collections import Counter
from concurrent.futures import ThreadPoolExecutor, wait
from contextlib import suppress
from dataclasses import replace

from integration.proofs.reruns.application import Application
from integration.proofs.reruns.live import DAYS, Days, of_day, rows_of
from integration.proofs.reruns.model import Row, Statement
from integration.proofs.reruns.stalls import VOLUME
from integration.proofs.reruns.steps import PATTERNS, REPLAYS, Gate, Step, said_in
from tests.harness.adaptive import SavePoints
from tests.harness.database import QuestDb
from tests.harness.relay import hang_up, in_background
from tests.harness.reports import say
from tests.harness.waiting import eventually

AT_ONCE = 32
HELD_SECONDS = 5
"""How long the jobs may go on before the replay begins."""
NEWEST = DAYS
"""The day that a table gets after its save point."""
_ALL_TIMES = [(0, 2**63)]


def statement_for(kind: str, table: str) -> Statement:
    """Returns a job that takes the steps of this kind."""
    rows = rows_of(NEWEST, "a" if kind == "upsert" else "b", 2)
    day = of_day(NEWEST, "range", rows)
    time = rows[0][0]
    counted = replace(day, rows=[(time, "b", len(rows) * (DAYS + 1), None, "é")])
    count = f"SELECT timestamp_micros({time}) ts, 'b' k, count(*) n, double(null) x, 'é' note FROM {table}_on."
    return {
        "range": day,
        "upsert": day,
        "dynamic": replace(day, kind="dynamic", spelling="overwritePartitions"),
        "append": Statement("append", "append", rows),
        "full": Statement("full", "overwrite", rows, _ALL_TIMES),
        "in place": Statement("full", "overwrite", rows, _ALL_TIMES),
        "new table": Statement("full", "OR REPLACE", rows, _ALL_TIMES),
        "delete": of_day(NEWEST, "delete", []),
        "truncate": Statement("truncate", "TRUNCATE", [], _ALL_TIMES),
        "recovery": of_day(DAYS + 1, "delete", []),
        "own rows": replace(day, rows=rows_of(NEWEST, "a", 2), correction=2),
        "aggregate": replace(counted, source=count + table),
        "view": replace(counted, source=f"{count}view_{table}"),
    }[kind]


class Proxy(Gate):
    """At a step that is ``unnoticed``, it hands the request to the restarted server, so the job sees no failure."""

    _held: socket.socket | None = None

    def cut(self) -> None:
        for one in self._sockets[1:]:
            if one is not self._held:
                hang_up(one)

    def _join(self, client: socket.socket, server: socket.socket) -> None:
        in_background(self._requests, client, server)
        in_background(self._answers, server, client)

    def _requests(self, client: socket.socket, server: socket.socket) -> None:
        with suppress(OSError):
            while data := client.recv(1 << 16):
                if self._holds(data):
                    self._held = client
                    self.reached.set()
                    self._released.wait()
                    server = socket.create_connection(("127.0.0.1", self._server.port))
                    self._sockets.append(server)
                    in_background(self._pump, server, client, None)
                server.sendall(self.before(data))
        hang_up(server)
        hang_up(client)

    def _holds(self, data: bytes) -> bool:
        step = self.step
        if not step or step.when != "unnoticed" or self.reached.is_set():
            return False
        return bool(re.match(PATTERNS[step.name], said_in(data)))

    def _answers(self, server: socket.socket, client: socket.socket) -> None:
        with suppress(OSError):
            while data := server.recv(1 << 16):
                client.sendall(self.before(data))
        if client is not self._held:
            hang_up(client)


class Replay:
    """One job and its table."""

    def __init__(self, server: QuestDb, spark: Application, saved: SavePoints, step: Step) -> None:
        self.step, self._server, self._spark, self._saved = step, server, spark, saved
        self._name = name = f"replay{REPLAYS.index(step):03}x"
        by = f"DAY WAL IN VOLUME {VOLUME}" if step.kind == "in place" else "DAY WAL"
        self._table = Days(server, name, keyed=step.kind in ("upsert", "dynamic"), by=by)
        saved.save(name)
        self._table.insert(rows_of(NEWEST, "a", 1))
        if step.kind == "new table":
            self._table.drop()
            self._table.rows = []
        elif step.kind == "view":
            server.sql(f"CREATE VIEW view_{name} AS (SELECT * FROM {name})")
        self._job = statement_for(step.kind, name)
        # The job of a recovery changes nothing, and must finish the dead write.
        self._effect = statement_for("range", name) if step.kind == "recovery" else self._job
        self._saving = threading.Lock()
        self.gate = Proxy(server, self._watch)

    def _watch(self, said: str) -> None:
        if said.startswith("GET /write") and not self.gate.reached.is_set():
            with self._saving:
                self._saved.save(self._name)
        elif re.match(PATTERNS["insert"], said) and not (
            self.gate.step or self.gate.reached.is_set()
        ):
            raise ConnectionResetError  # This ends the write that a recovery must finish.

    def _run(self, statement: Statement) -> str:
        return self._spark.run("UTC", self.gate.addr, self._name, statement)

    def first(self) -> str:
        if self.step.kind == "recovery":
            error = self._run(self._effect)
            assert "new rows are kept" in error, error
        self.gate.step = self.step
        return self._run(self._job)

    def _tables(self) -> dict[str, list[Row]]:
        """Returns the rows of the table, and of the staging tables that can have some."""
        query = f"SELECT table_name FROM tables() WHERE table_name ~ '^{self._name}(_staging_[0-9a-f]+)?$'"
        tables = {}
        for [name] in self._server.sql(query):
            self._server.await_applied(name)
            if self._server.count(name):
                rows = self._server.sql(f"SELECT ts::long, k, n, x, note FROM {name}")
                tables[name] = [tuple(row) for row in rows]
        return tables

    def judge(self, error: str) -> Counter[str]:
        """A job that has failed must have lost nothing, and must be exact when it runs again."""
        old, keyed = self._table.rows, self._table.keyed
        wrong, again = Counter[str](), ""
        with self.gate:
            if not self.gate.reached.is_set():
                say(f"a job never came to the step '{self.step}': {error}")
                return Counter(failed=1)
            if error:
                staged = self._tables()
                found = staged.pop(self._name, [])
                wrong += _counts(self._effect.interrupted(old, keyed, found, list(staged.values())))
                again = self._run(self._job)
                wrong["failed"] += bool(again) and "OUTCOME_UNKNOWN" not in again
        found = self._tables().get(self._name, [])
        wrong += _counts(self._effect.differences(self._effect.applied(old, keyed), found))
        if wrong or error:
            say(
                f"put back at '{self.step}': {dict(wrong) or 'nothing lost'}; {error[:300]} {again[:300]}"
            )
        return wrong + Counter(replays=1, replays_run_again=int(bool(error)))


def _counts(wrong: dict[str, list[Row]]) -> Counter[str]:
    return Counter({key: len(rows) for key, rows in wrong.items()})


def replays(
    server: QuestDb, spark: Application, saved: SavePoints, steps: list[Step]
) -> Counter[str]:
    """Many jobs share a crash. Those that fail run again together, because each first waits for its dead write."""
    counts = Counter[str]()
    errors: dict[Replay, str] = {}
    with ThreadPoolExecutor(AT_ONCE) as pool:
        for start in range(0, len(steps), AT_ONCE):
            group = [Replay(server, spark, saved, step) for step in steps[start:][:AT_ONCE]]
            behind, ended = _round(pool, group, saved)
            counts["tables_put_back"] += behind
            errors |= ended
            say(f"put {behind} tables back under {len(group)} jobs")
        return sum(pool.map(Replay.judge, errors, errors.values()), counts)


def _round(
    pool: ThreadPoolExecutor, group: list[Replay], saved: SavePoints
) -> tuple[int, dict[Replay, str]]:
    jobs = {one: pool.submit(one.first) for one in group}
    eventually(
        "each job is at its step",
        lambda: all(one.gate.reached.is_set() or job.done() for one, job in jobs.items()),
    )
    with saved.crash() as behind:
        for one in group:
            one.gate.release()
        wait(jobs.values(), HELD_SECONDS)
    return behind, {one: job.result() for one, job in jobs.items()}

"""One kill run: two queries write a feed while a process is repeatedly killed. SQL then verifies the tables.

The seed determines all random choices: the kill times, the ack delay, whether the server is unreachable during a kill
(so the slots hold the only copy), and whether it is frozen before it is killed. A sender looks its tables up before it
sends to a frozen server, and so would have nothing in flight. A gateway therefore swallows some frames first.
:mod:`.server` describes which of these need the test server.

Each kill waits until data is in flight, and records how much. With ``commit_on=store``, that means frames above a
slot's watermark. With ``ack``, it means an uncommitted micro-batch with frames that the server has not acknowledged.
Files are added before each kill, so the stream cannot finish early.

The table without keys is written with ``atomic=off``; :mod:`.exact` has the default.
``docs/exactly-once.md`` defines which duplicates it may have. Before each kill, the run records the
position of Spark's commit log, then the unacknowledged rows in the slots. After the kill and any network cut, it
records the position of Spark's offset log. Those unacknowledged rows and the rows of uncommitted micro-batches may
arrive twice. Any other duplicate is unexpected. A kill loses no rows, so a warning of trouble is a false alarm,
unless it reports possible duplicates in the table without keys.
"""

from __future__ import annotations

import os
import random
import signal
import time
from collections.abc import Callable
from contextlib import nullcontext
from dataclasses import asdict, dataclass, field
from pathlib import Path
from typing import Any

from integration.proofs.kills.application import is_alarm
from integration.proofs.kills.server import reach
from integration.proofs.kills.stream import loss_files
from integration.proofs.workload import Comparison, add_files, await_rows, make_feed, unacked_ids
from tests.harness.driver import Driver
from tests.harness.gateway import Gateway
from tests.harness.remote import CallFailed, DriverEnded
from tests.harness.server import ServerProcess
from tests.harness.spark import files_logged

SCENARIOS = ("driver", "executor", "server", "refit")
MODES = ("ack", "store")
KEYED, PLAIN = "keyed", "plain"
KILLS = 5
"""Kills per run."""
FILES = 30
FILE_ROWS = 200
AHEAD = 6
"""Files fed beyond a kill's trigger point. The limit leaves the stream with work to do at every kill."""
FRAME_ROWS = 25
ROWS = FILES * FILE_ROWS
ACK_DELAYS = {"ack": (30, 100, 200), "store": (100, 300, 1000)}
MASTERS = {"executor": "local-cluster[2,1,1024]"}


@dataclass(frozen=True)
class Blow:
    """One planned kill, due ``wait`` seconds after ``after`` files are committed to the table without keys."""

    after: int
    wait: float
    cut: float
    """Seconds that the server is unreachable before the kill, or 0. It returns ``heal`` seconds after the kill."""
    heal: float
    pause: float
    """Seconds that the server is frozen before it is killed, or 0."""
    down: float
    """Seconds until the server restarts."""
    more: int = 0
    """Extra files to commit while the server is unreachable or frozen. Only for ``store``."""


@dataclass(frozen=True)
class Plan:
    """The random choices of a run."""

    scenario: str
    mode: str
    seed: int
    ack_delay_millis: int
    blows: tuple[Blow, ...]
    choice: int
    """The index of the executor to kill, modulo the executor count."""

    @staticmethod
    def of(scenario: str, mode: str, seed: int) -> Plan:
        """Derives a plan from a seed."""
        dice = random.Random(f"{scenario}/{mode}/{seed}")
        blows = tuple(
            Blow(
                after=after,
                wait=dice.uniform(0, 0.4),
                cut=dice.uniform(0.2, 1.2)
                if scenario in ("driver", "executor") and dice.random() < 0.5
                else 0,
                heal=dice.uniform(0, 1),
                pause=dice.uniform(0.1, 1) if scenario == "server" and dice.random() < 0.5 else 0,
                down=dice.uniform(0, 1),
                more=dice.choice((0, 3)) if mode == "store" else 0,
            )
            for after in sorted(dice.sample(range(1, FILES - 6), KILLS))
        )
        return Plan(
            scenario, mode, seed, dice.choice(ACK_DELAYS[mode]), blows, dice.randrange(1 << 16)
        )


@dataclass
class Kill:
    """The data that was in flight at a kill."""

    committed: int
    """Files that Spark had committed to the table without keys."""
    frames: int | None
    """Unacknowledged frames, or None if the server does not report them.

    With ``store``, these are the frames above the slots' watermarks. With ``ack``, they are the frames that the server
    reported as received but not acknowledged, which excludes any it had not read yet.
    """
    open_rows: int
    """Rows in started but uncommitted micro-batches."""


@dataclass
class Outcome:
    """The result of a run. :attr:`problem` describes any failure other than wrong rows."""

    scenario: str
    mode: str
    seed: int
    rows: int = 2 * ROWS
    kills: list[dict[str, Any]] = field(default_factory=list)
    """One :class:`Kill` per entry, as a dict."""
    lost: int = 0
    altered: int = 0
    unexpected_duplicates: int = 0
    duplicates: int = 0
    """Permitted duplicates in the table without keys."""
    false_alarms: int = 0
    seconds: float = 0
    problem: str | None = None
    examples: list[str] = field(default_factory=list)

    @property
    def good(self) -> bool:
        """Whether all checks passed."""
        wrong = self.lost + self.altered + self.unexpected_duplicates + self.false_alarms
        return not (wrong or self.problem)


def run(
    plan: Plan,
    server: ServerProcess,
    work: Path,
    patience: float,
    package: Path | None = None,
) -> Outcome:
    """Executes a plan against a running server and leaves the server running.

    :param patience: seconds without progress before the run is aborted
    :param package: directory with an alternative ``questdb_sf``; see :class:`Driver`
    """
    return _Run(plan, server, work, patience, package).run()


class _Run:
    def __init__(
        self, plan: Plan, server: ServerProcess, work: Path, patience: float, package: Path | None
    ) -> None:
        self.plan = plan
        self.server = server
        self.reach = reach(server, plan.ack_delay_millis)
        self.gateway = Gateway(server) if any(blow.pause for blow in plan.blows) else None
        self.slots = work / "slots"
        self.outcome = Outcome(plan.scenario, plan.mode, plan.seed)
        self.patience = patience
        self.progress: tuple[int, ...] = ()
        self.moved = time.monotonic()
        label = f"{plan.scenario}_{plan.mode}_{plan.seed}"
        self.tables = {kind: f"{kind}_{label}" for kind in (KEYED, PLAIN)}
        self.may_repeat: set[int] = set()
        self.source = make_feed(work / "source", 0, FILE_ROWS)
        self.fed = self.begun = 0
        self.victim = Driver(
            work / "victim",
            self.source,
            {
                "spark.master": MASTERS.get(plan.scenario, "local[2]"),
                # Run two tasks per micro-batch, even though its file is small.
                "spark.sql.files.minPartitionNum": "2",
                "spark.sql.files.openCostInBytes": "1",
            },
            package,
        )

    def _options(self, kind: str) -> dict[str, str]:
        options = {
            "addr": (self.gateway or self.server).addr,
            "table": self.tables[kind],
            "timestamp": "ts",
            "symbols": "sym",
            "create_table": "true",
            "commit_on": self.plan.mode,
            "frame_rows": str(FRAME_ROWS),
            "reconnect_max_backoff_millis": "500",
        }
        if kind == KEYED:
            options["dedup_keys"] = "ts,id"
        else:
            options["atomic"] = "off"
        if self.plan.mode == "store":
            options |= {"sf_dir": str(self.slots), "sf_min_free_bytes": "64m"}
        return options

    def _start(self) -> None:
        self.victim.start({kind: self._options(kind) for kind in (KEYED, PLAIN)}, handlers=True)

    def run(self) -> Outcome:
        began = time.monotonic()
        for table in self.tables.values():
            self.server.sql(f"DROP TABLE IF EXISTS '{table}'")
        self.reach.heal()
        with self.gateway or nullcontext(), self.victim:
            try:
                self._start()
                for blow in self.plan.blows:
                    self._strike(blow)
                self._feed(FILES)
                self._await("all files committed", self._all_committed)
                await_rows(
                    self.server,
                    self.tables.values(),
                    ROWS,
                    self._moving,
                    self.patience,
                )
                self.victim.stop(self.patience)
            except CallFailed as error:
                self.outcome.problem = f"a query failed: {error!s:.1500}"
            except (DriverEnded, TimeoutError) as error:
                self.outcome.problem = str(error)
        self.server.resume()  # in case the run was aborted while the server was frozen
        self._judge()
        self.outcome.seconds = round(time.monotonic() - began, 1)
        return self.outcome

    # Actions

    def _feed(self, files: int) -> None:
        """Extends the feed to ``files`` files."""
        add_files(self.source, self.fed, files, FILE_ROWS)
        self.fed = max(self.fed, files)

    def _strike(self, blow: Blow) -> None:
        self._feed(blow.after + AHEAD)
        self._await(f"{blow.after} files committed", lambda: self._committed(PLAIN) >= blow.after)
        time.sleep(blow.wait)
        # Order matters: frames written after the slot scan must not belong to a file counted as committed.
        committed = self._committed(PLAIN)
        waiting = self._waiting()[PLAIN]
        if blow.cut:
            self.reach.cut()
            time.sleep(blow.cut)
            self._await_more(blow)
        getattr(self, f"_kill_{self.plan.scenario}")(blow)
        if blow.cut:
            time.sleep(blow.heal)
            self.reach.heal()
            self.begun = self._begun(
                PLAIN
            )  # the cut may also affect batches started since the kill
        self.may_repeat.update(number for frame in waiting for number in frame)
        self.may_repeat.update(range(committed * FILE_ROWS, self.begun * FILE_ROWS))

    def _await_more(self, blow: Blow) -> None:
        wanted = min(self._committed(PLAIN) + blow.more, self.fed)
        self._await(f"{wanted} files committed", lambda: self._committed(PLAIN) >= wanted)

    def _await_under_way(self, unreachable: bool) -> None:
        """Waits until data is in flight, or until all files are written. The counts show which it was."""

        def look() -> bool:
            if self._all_committed():
                self._feed(min(self.fed + 1, FILES))  # all files so far are committed
            if self.plan.mode == "store":
                return any(self._waiting().values())
            # An unreachable or frozen server cannot acknowledge an open micro-batch.
            return any(self._open_rows().values()) and (unreachable or self._at_server() != 0)

        self._await("something is under way", lambda: look() or self._committed(PLAIN) == FILES)

    def _kill_driver(self, blow: Blow) -> None:
        self._await_under_way(unreachable=blow.cut > 0)
        at_server = self._at_server()
        self.victim.kill()
        self._note(at_server)
        self._start()

    def _kill_executor(self, blow: Blow) -> None:
        self._await("an executor", self.victim.executors)
        self._await_under_way(unreachable=blow.cut > 0)
        at_server = self._at_server()
        there = self.victim.executors()
        pid = there[self.plan.choice % len(there)]
        os.kill(pid, signal.SIGKILL)
        self._note(at_server)
        self._await("the executor's end", lambda: pid not in self.victim.executors())

    def _kill_server(self, blow: Blow) -> None:
        if blow.pause:
            self._lose_frames()
            self.server.pause()
            time.sleep(blow.pause)
            self._await_more(blow)
        self._await_under_way(unreachable=blow.pause > 0)
        self.server.kill()
        self._note(0)
        time.sleep(blow.down)
        self.server.start()
        if self.plan.mode == "ack":
            self.outcome.kills[-1]["frames"] = frames_of(self.reach.rows_unacked_when_killed())
        self.reach.heal()

    def _lose_frames(self) -> None:
        """Returns when frames with rows have been sent that no server will get, or when all files are written."""
        gateway, before = self.gateway, self.gateway.swallowed_frames

        def look() -> bool:
            if self._all_committed():
                self._feed(min(self.fed + 1, FILES))
            return gateway.swallowed_frames > before or self._committed(PLAIN) == FILES

        gateway.swallows_frames = True
        self._await("frames are lost on their way", look)
        gateway.swallows_frames = False

    def _note(self, at_server: int | None) -> None:
        """Records the in-flight data right after a kill."""
        self.begun = self._begun(PLAIN)
        found = at_server
        if self.plan.mode == "store":
            found = sum(len(waiting) for waiting in self._waiting().values())
        kill = Kill(self._committed(PLAIN), found, sum(self._open_rows().values()))
        self.outcome.kills.append(asdict(kill))

    # Observations

    def _committed(self, kind: str) -> int:
        return files_logged(self.victim.checkpoint(kind), "commits")

    def _begun(self, kind: str) -> int:
        return files_logged(self.victim.checkpoint(kind), "offsets")

    def _all_committed(self) -> bool:
        """Whether both queries have committed every file fed so far."""
        return all(self._committed(kind) == self.fed for kind in (KEYED, PLAIN))

    def _open_rows(self) -> dict[str, int]:
        """Counts the rows in started but uncommitted micro-batches, by kind of table."""
        rows = {}
        for kind in (KEYED, PLAIN):
            committed = self._committed(kind)
            rows[kind] = max(0, self._begun(kind) - committed) * FILE_ROWS
        return rows

    def _at_server(self) -> int | None:
        """Counts the unacknowledged frames on the server's open connections, if it reports them."""
        return frames_of(self.reach.rows_unacked())

    def _waiting(self) -> dict[str, list[list[int]]]:
        """Returns the row ids of each frame above a slot's watermark, by kind of table."""
        found = unacked_ids(self.slots)
        return {kind: found.get(table, []) for kind, table in self.tables.items()}

    def _moving(self) -> bool:
        self._check("all rows")
        return any(self._waiting().values())

    def _await(self, what: str, look: Callable[[], Any]) -> None:
        while not look():
            self._check(what)
            time.sleep(0.03)

    def _check(self, what: str) -> None:
        self.victim.check()
        progress = (len(self.outcome.kills), self._committed(KEYED), self._committed(PLAIN))
        if progress != self.progress:
            self.progress, self.moved = progress, time.monotonic()
        if time.monotonic() - self.moved > self.patience:
            raise TimeoutError(f"no progress for {self.patience:.0f} s: {what}")

    def _judge(self) -> None:
        keyed, plain = (
            Comparison.of(self.server, self.tables[kind], range(ROWS)) for kind in (KEYED, PLAIN)
        )
        if self.outcome.problem:
            # The run was aborted, so missing rows do not count as lost.
            missing = len(keyed.lost) + len(plain.lost)
            self.outcome.problem += f"; {missing} rows of both tables were not there yet"
        else:
            self.outcome.lost = len(keyed.lost) + len(plain.lost)
        strange = [number for number in plain.repeated if number not in self.may_repeat]
        self.outcome.altered = len(keyed.altered) + len(plain.altered)
        self.outcome.unexpected_duplicates = len(keyed.repeated) + len(strange)
        self.outcome.duplicates = len(plain.repeated) - len(strange)
        if not self.outcome.lost:
            alarms = filter(is_alarm, self.victim.events("heard"))
            justified = f"table '{plain.table}' may have up to"
            warnings = sum(
                alarm["code"] != "POSSIBLE_DUPLICATES" or justified not in alarm["message"]
                for alarm in alarms
            )
            # A kill may swallow the event of a loss, but not its file.
            files = sum(len(loss_files(self.victim.checkpoint(kind))) for kind in self.tables)
            self.outcome.false_alarms = max(warnings, files)
        if not self.outcome.good:
            self.outcome.examples = keyed.examples() + plain.examples()
        if strange:
            self.outcome.examples.append(
                f"{plain.table}: unexpected duplicates: {len(strange)}, first {strange[:3]}"
            )
        for failed in sorted(self.slots.glob("*/.failed")):
            self.outcome.problem = (
                f"{self.outcome.problem or ''} slot {failed.parent.name} failed: "
                f"{failed.read_text(encoding='utf-8', errors='replace')}"
            ).strip()


def frames_of(rows: int | None) -> int | None:
    """Estimates the frame count for ``rows``. Every frame is full except the last one of a task."""
    return None if rows is None else -(-rows // FRAME_ROWS)

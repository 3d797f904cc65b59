"""Applies generated statements to tables and to a model, through failed tasks and kills.

A relay stops one job of each sequence at a step of ``steps.py``. Several jobs wait for one SIGKILL, so ``kills`` counts
the signals and ``interrupted`` the jobs. The driver and the server each die at every step. The rows must then be old,
new or kept in a staging table, and the same job runs again. An atomic append that has dropped its claim is complete, so
its rerun must append again. ``retried`` and ``speculated`` count the writes whose staging table had rows of a surplus
attempt.

The proof then replaces days of tables with views, TTLs, parallel jobs and feeds. A view must be right when the
statement returns, unless it has history; then it must keep that and be named in a warning. Manual, timer, joined and
limited views also meet an imitation of QuestDB 10.4, and tables one of partitions of minutes. For ``stalls``, a second
driver is stopped with SIGSTOP at each step while its retry runs, and the statement that was on its way arrives
afterwards. For ``replays``, a crash at each step puts the tables back by some transactions, as the adaptive commit mode
does. Each job must be exact, or fail with nothing lost and be exact when it runs again.

The fault sweep runs each kind of staged write without Spark, with a fault at one SQL statement: a lost answer, a lost
request, a rejection, an interrupt, another writer's row, or an imitation of a server that has lost its newest rows.
Each change of a commit meets every fault, and the other statements are sampled. ``--fault-depth changes`` samples only
the reads, and ``all`` nothing, which takes hours. The scenarios are dealt to two servers, one for each WAL format.
``fault_points_missed`` counts the points whose statement did not come, which ``fault_points`` leaves out.

The operator cuts rewrites off before their drop, after it and after the insert. It then reloads rows, alters the table,
appends or starts a stream, and runs the write again. Each of the ``operator_runs`` must end with exact rows, if need be
after it has followed an error's advice. ``operator_gaps`` counts those whose table lacked surviving rows. The
``operator_signals`` go to real drivers just after a drop.

For ``compared_statements``, seeded overwrites and deletes with any condition must give the same table as the same
operation on a DataFrame.

Each of the ``lives`` takes one table through thirty steps of any kind. After each step, the table and its views must
equal the model. A step that a view cannot follow must be rejected without a change, and then runs with ``allow``. A
reader beside each step must get a state of the model, or fail. No warning may lack a cause. A wrong life is shrunk, and
printed as a program. To try another release from 0.11 on, unpack its wheel into a directory on ``PYTHONPATH``.

The ``reads_beside`` count a table and its view through the connector, while one delete or reload for each fifty of them
rewrites its partitions. None may be wrong, and 95% must succeed.

Last, a reader polls a day of ten million rows while each path replaces it.
"""

from __future__ import annotations

import argparse
import itertools
import random
import re
import time
from collections import Counter
from concurrent.futures import Future, ThreadPoolExecutor
from contextlib import ExitStack
from functools import partial
from pathlib import Path
from typing import Any

from integration.proofs.reruns.application import Application
from integration.proofs.reruns.fault_sweep import DEPTHS, LOGS_TIMES, Selection, sweep
from integration.proofs.reruns.generator import Generator
from integration.proofs.reruns.life_plan import LIFE_STEPS, life_of
from integration.proofs.reruns.live import Live
from integration.proofs.reruns.lives import LAGGING_SERVER, Lives, figures, report
from integration.proofs.reruns.operator_runs import operate, selected
from integration.proofs.reruns.readers import read_beside_writes
from integration.proofs.reruns.replays import AT_ONCE, replays
from integration.proofs.reruns.sequence import Sequence
from integration.proofs.reruns.stalls import VOLUME, stalls
from integration.proofs.reruns.statements import compared
from integration.proofs.reruns.steps import REPLAYS, STALLS, STEPS, Step
from integration.proofs.reruns.views import ViewKinds
from integration.proofs.runner import Run, seeded
from tests.harness import class_archives, servers
from tests.harness.adaptive import KEEPS_LOGS, SavePoints
from tests.harness.reports import say
from tests.harness.spark import session, shared_settings
from tests.harness.standalone import Standalone
from tests.harness.waiting import eventually

WRONG = (
    *("lost", "twice", "touched_outside", "tables_left", "failed"),
    *("view_rows_lost", "views_wrong_unwarned", "views_left_needlessly"),
    *("refused_without_conflict", "gaps_with_keys", "views_rebuilt_needlessly"),
)
FAULTS = ["", "", "", "", "retried", "retried", "retried", "cut", "cut", "speculated"]
SHORT_LIVED_SERVER = {
    "JAVA_TOOL_OPTIONS": "-XX:TieredStopAtLevel=1 -XX:+UseSerialGC",
    "QDB_CAIRO_O3_COLUMN_MEMORY_SIZE": "65536",
}
LOGS_ONLY_ERRORS = {"QDB_LOG_W_STDOUT_LEVEL": "ERROR"}
"""A line for each statement costs a quarter of the server's time in the fault sweep."""
MIN_FAULT_POINTS = 500
LIVES = 100
Round = tuple[str, list[Step]]
"""Who is killed, and the step at which each sequence's job then stands."""


def plan(options: argparse.Namespace) -> list[Round]:
    """Deals the steps to the kills. The driver's get each step once, and the server's get the other sequences."""
    draw = random.Random(options.seed)
    steps = [step for step in STEPS if re.search(options.steps, str(step))]
    of_driver = (
        min(len(steps), options.sequences // 2) if options.server_kills else options.sequences
    )
    of_driver = of_driver if options.driver_kills else 0
    rounds: list[Round] = []
    for victim, kills, jobs in (
        ("driver", options.driver_kills, of_driver),
        ("server", options.server_kills, options.sequences - of_driver),
    ):
        dealt = list(itertools.islice(itertools.cycle(draw.sample(steps, len(steps))), jobs))
        rounds += [(victim, dealt[kill::kills]) for kill in range(min(kills, len(dealt)))]
    draw.shuffle(rounds)
    return rounds


class Reruns:
    """One server and one cluster. A round's sequences begin while those of the round before run their jobs again."""

    def __init__(self, stack: ExitStack, work: Path, options: argparse.Namespace) -> None:
        self._stack, self._work, self._seed = stack, work, options.seed
        self._begin = partial(Sequence.begin, statements=options.statements)
        self._pool = stack.enter_context(ThreadPoolExecutor(256))
        (work / VOLUME).mkdir()
        environment = SHORT_LIVED_SERVER | {"QDB_CAIRO_VOLUMES": f"{VOLUME} -> {work / VOLUME}"}
        self._server = stack.enter_context(
            servers.new_server(work / "root", environment=environment)
        )
        cluster = stack.enter_context(Standalone(work / "cluster", cores=8))
        self._spark = Application(work, cluster.master, self._server.addr)
        stack.callback(self._spark.kill)
        self._all: list[Sequence] = []

    def run(self, rounds: list[Round]) -> Counter[str]:
        began, counts = time.monotonic(), Counter[str]()
        running: list[Future[None]] = []
        for victim, steps in rounds:
            group = [self._new(step) for step in steps]
            running += [self._pool.submit(one.attempt, self._begin) for one in group]
            for task in running:
                task.result()
            jobs = {one: self._pool.submit(one.attempt, Sequence.park) for one in group}
            self._kill(victim, jobs)
            counts.update(["kills", f"{victim}_kills"])
            where = ", ".join(map(str, steps))
            say(f"{time.monotonic() - began:.0f} s: killed the {victim}: {where}")
            running = [self._pool.submit(_finish, one, job) for one, job in jobs.items()]
        for task in running:
            task.result()
        counts["sequences"] = len(self._all)
        return sum((one.counts for one in self._all), counts)

    def beside_others(self, scenarios: int) -> Counter[str]:
        """Runs so many of the scenarios with views, parallel jobs and feeds."""
        every = Live(self._server, self._spark, self._seed).scenarios()
        every += ViewKinds(self._server, self._spark, self._seed).scenarios()
        chosen = random.Random(self._seed).sample(every, min(scenarios, len(every)))
        with ThreadPoolExecutor(3) as pool:
            return sum(pool.map(lambda scenario: scenario(), chosen), Counter[str]())

    def frozen(self, count: int, pattern: str) -> Counter[str]:
        """Freezes a second driver at so many steps."""
        steps = [step for step in STALLS if re.search(pattern, str(step))]
        steps = random.Random(self._seed).sample(steps, min(count, len(steps)))
        if not steps:
            return Counter()
        driver = Application(self._work, "local[16]", self._server.addr)
        self._stack.callback(driver.kill)
        return stalls(self._server, driver, self._spark, steps)

    def _new(self, step: Step) -> Sequence:
        number = len(self._all)
        draw = Generator(self._seed, number, step, FAULTS)
        self._all.append(Sequence(self._server, self._spark, number, draw, step))
        return self._all[-1]

    def _kill(self, victim: str, jobs: dict[Sequence, Future[None]]) -> None:
        eventually(
            "each job is at its step",
            lambda: all(one.gate.reached.is_set() or job.done() for one, job in jobs.items()),
        )
        self._spark.await_stream()  # Without keys, a stream may double what is in flight.
        process = self._spark if victim == "driver" else self._server
        process.kill()
        process.start()
        for one in jobs:
            one.attempt(Sequence.check_kept)
            one.gate.release()


def _finish(sequence: Sequence, job: Future[None]) -> None:
    with sequence.gate:
        job.result()
        sequence.attempt(Sequence.finish)


def put_back(work: Path, options: argparse.Namespace) -> Counter[str]:
    """Runs the replays, on a server that keeps its logs."""
    steps = [step for step in REPLAYS if re.search(options.steps, str(step))]
    chosen = random.Random(options.seed).sample(steps, min(options.replays, len(steps)))
    if not chosen:
        return Counter()
    (work / VOLUME).mkdir(parents=True)
    volume = {"QDB_CAIRO_VOLUMES": f"{VOLUME} -> {work / VOLUME}"}
    with servers.new_server(
        work / "root", environment=SHORT_LIVED_SERVER | KEEPS_LOGS | volume
    ) as server:
        spark = Application(work, f"local[{AT_ONCE}]", server.addr)
        try:
            saved = SavePoints(server, work / "saved")
            return replays(server, spark, saved, sorted(chosen, key=steps.index))
        finally:
            spark.kill()


def swept(work: Path, options: argparse.Namespace) -> Counter[str]:
    """Runs the fault sweep, on a server for each WAL format."""
    counts = Counter[str]()
    for logs_times in (False, True):
        folder = work / ("timestamps" if logs_times else "default")
        folder.mkdir(parents=True)
        selection = Selection(
            logs_times,
            options.fault_scenarios,
            options.fault_points,
            options.fault_depth,
            _jar(options),
        )
        if selection.chosen():
            environment = SHORT_LIVED_SERVER | LOGS_ONLY_ERRORS | (LOGS_TIMES if logs_times else {})
            with servers.new_server(folder / "root", environment=environment) as server:
                counts.update(sweep(server, folder, selection))
    return counts


def operated(work: Path, options: argparse.Namespace) -> dict[str, int]:
    environment = SHORT_LIVED_SERVER | LOGS_ONLY_ERRORS
    with servers.new_server(work / "root", environment=environment) as server:
        return operate(server, work, options.operator_runs, _jar(options))


def lived(work: Path, options: argparse.Namespace) -> dict[str, Any]:
    numbers = options.life or range(options.lives)
    if not numbers:
        return {}
    environment = SHORT_LIVED_SERVER | LOGS_ONLY_ERRORS | LAGGING_SERVER
    settings = shared_settings() | {
        "spark.ui.enabled": "false",
        "spark.sql.shuffle.partitions": "2",
        "spark.sql.artifact.isolation.enabled": "false",
    }
    with servers.new_server(work / "root", environment=environment) as server:
        spark = session("lives", work, cores=8, settings=settings)
        try:
            lives, stories, began = Lives(spark, server, work, reads=True), {}, time.monotonic()
            with lives.running() as run:
                told = run(life_of(options.seed, number, options.life_steps) for number in numbers)
                for number, story in zip(numbers, told, strict=True):
                    stories[number] = story
                    faults = ", ".join(sorted({fault.kind for fault in story.faults}))
                    say(f"{time.monotonic() - began:.0f} s: life {number}: {faults or 'right'}")
                found = figures(lives, list(stories.values()))
                report(run, stories, options.life_shrinks)
            return found
        finally:
            spark.stop()


def read_beside(run: Run) -> None:
    environment = SHORT_LIVED_SERVER | LOGS_ONLY_ERRORS
    work = run.work / "readers"
    with servers.new_server(work / "root", environment=environment) as server:
        run.verdict.none_of("reads_beside_wrong")
        run.verdict.figures |= read_beside_writes(server, work, run.options.reads)
    run.verdict.at_least({"reads_beside_share": 0.95, "reads_during_a_write": 1})


def _jar(options: argparse.Namespace) -> str:
    return str(options.fault_jar.resolve()) if options.fault_jar else ""


def polled(work: Path, rows: int) -> dict[str, float]:
    """Times both paths, on a server with its usual settings and a driver that has done nothing else."""
    with servers.new_server(work / "timed") as server:
        spark = Application(work, "local[2]", server.addr)
        try:
            return Live(server, spark, 0).polled(rows)
        finally:
            spark.kill()


def arguments(parser: argparse.ArgumentParser) -> None:
    seeded(parser)
    parser.add_argument("--sequences", type=int, default=100)
    parser.add_argument("--statements", type=int, default=2, help="before the one that is killed")
    parser.add_argument("--server-kills", type=int, default=18)
    parser.add_argument("--driver-kills", type=int, default=2)
    parser.add_argument(
        "--steps", default="", help="a pattern, such as 'range after remove|rename'"
    )
    parser.add_argument(
        "--scenarios", type=int, default=99, help="with views, feeds and parallel jobs"
    )
    parser.add_argument("--stalls", type=int, default=99, help="the most steps to freeze a job at")
    parser.add_argument(
        "--replays", type=int, default=999, help="the most steps to put tables back at"
    )
    parser.add_argument("--only-replays", action="store_true", help="run no other part")
    parser.add_argument(
        "--fault-scenarios", default="", help="a pattern, such as 'upsert|swap.*keys'"
    )
    parser.add_argument(
        "--fault-points", default="", help="a pattern, such as 'interrupt at .*DROP'"
    )
    parser.add_argument("--fault-depth", choices=DEPTHS, default="default")
    parser.add_argument(
        "--fault-jar",
        type=Path,
        help="another standalone jar with the same StagedWrite API, for the writes without Spark",
    )
    parser.add_argument("--only-faults", action="store_true", help="run only the fault sweep")
    parser.add_argument(
        "--operator-runs",
        default="",
        help="a pattern, such as 'keys: after the drop|SIGINT'; '.' also has the runs that are left out by default",
    )
    parser.add_argument("--only-operator", action="store_true", help="run only the operator")
    parser.add_argument("--lives", type=int, default=LIVES)
    parser.add_argument("--life-steps", type=int, default=LIFE_STEPS, help="the length of a life")
    parser.add_argument("--life", type=int, nargs="+", help="run only these lives of the seed")
    parser.add_argument(
        "--life-shrinks", type=int, default=1, help="how many kinds of faults to shrink"
    )
    parser.add_argument("--only-lives", action="store_true", help="run only the lives")
    parser.add_argument("--reads", type=int, default=1000, help="beside deletes and reloads")
    parser.add_argument("--only-reads", action="store_true", help="run only those reads")
    parser.add_argument("--compared", type=int, default=200, help="statements with any condition")
    parser.add_argument("--polled-rows", type=int, default=10_000_000, help="of the timed day")


def obstacle(options: argparse.Namespace) -> str | None:
    if options.fault_jar and not options.fault_jar.is_file():
        return f"{options.fault_jar} is not a file"
    if options.only_faults + options.only_operator + options.only_replays + options.only_lives > 1:
        return "choose one of --only-faults, --only-lives, --only-operator and --only-replays"
    if options.only_reads:
        return None if options.reads > 0 else "give --reads a positive number"
    if not any(selected(options.operator_runs)):
        return f"no run of the operator matches '{options.operator_runs}'"
    if options.only_faults or options.only_operator or options.only_lives:
        return None
    if options.only_replays:
        if options.replays and any(re.search(options.steps, str(step)) for step in REPLAYS):
            return None
        return f"give a replay, and one of the steps {', '.join(map(str, REPLAYS))}"
    if options.sequences and not plan(options):
        return f"give a sequence, a kill, and one of the steps {', '.join(map(str, STEPS))}"
    return None


def prove(run: Run) -> None:
    options, verdict = run.options, run.verdict
    class_archives.use_in_children()
    if options.only_reads:
        read_beside(run)
        return
    verdict.add(dict.fromkeys(("sequences", "kills", "stalls", "replays", "views_like_10_4"), 0))
    verdict.add({"fault_points": 0, "operator_runs": 0, "lives": 0})
    verdict.none_of(*WRONG, "fault_points_wrong", "operator_runs_wrong", "lives_wrong")
    if not (options.only_replays or options.only_faults or options.only_operator):
        verdict.figures |= lived(run.work / "lives", options)
        verdict.at_least({"step_pairs_share": 0.95} if verdict.figures["lives"] >= LIVES else {})
        for warning in verdict.figures.pop("warnings_of_no_life", []):
            verdict.fail(f"a warning that belongs to no life: {warning}")
    if options.only_lives:
        return
    if not (options.only_replays or options.only_faults):
        verdict.add(operated(run.work / "operator", options))
    if options.only_operator:
        return
    if not options.only_replays:
        verdict.add(swept(run.work / "faults", options))
        is_whole = not (options.fault_scenarios or options.fault_points)
        verdict.at_least({"fault_points": MIN_FAULT_POINTS if is_whole else 1})
    if options.only_faults:
        return
    verdict.add(put_back(run.work / "replays", options))
    if options.only_replays:
        return
    with ExitStack() as stack:  # The timed part has the machine to itself.
        reruns = Reruns(stack, run.work, options)
        verdict.add(reruns.run(plan(options)))
        verdict.add(reruns.beside_others(options.scenarios))
        verdict.add(reruns.frozen(options.stalls, options.steps))
    verdict.none_of("compared_statements_wrong")
    verdict.add(compared(run.work / "compared", options.compared, options.seed))
    verdict.at_least({"compared_statements": options.compared})
    if options.reads:
        read_beside(run)
    if options.polled_rows:
        verdict.add(polled(run.work, options.polled_rows))

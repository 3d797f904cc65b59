"""Sends SIGKILL to drivers, executors and servers mid-stream, and checks that no row is lost.

Each run has a seed, uses ``commit_on=ack`` or ``store``, and repeatedly kills one kind of process: the ``driver``
(``local[2]``), an ``executor`` (``local-cluster[2,1,1024]``) or the ``server``. See :mod:`.scenario`.
``refit`` kills a drain that converts frames; see :mod:`.refit`.

``losses`` runs once, without a seed. It restores and empties the server, deletes ``sf_dir``, and restarts streams
without input or with a new checkpoint. The figure ``losses`` counts each time that a stream really lost committed rows.
Such a loss is among the ``silent_losses`` unless the warning, the health and the file all report it. The proof then
follows the warning's advice, and rows that are still missing count as ``lost``. Any warning or report of a loss that
nothing justifies counts among the ``false_alarms``, in all scenarios. See :mod:`.losses`.

``order`` runs once too. It counts the ``stale_keys`` of a stream of corrections, and the rows that streams with
``exactly_once`` lose (``once_lost``) or double (``once_twice``). See :mod:`.order`.

``exact`` runs once on Spark 4.3 and once on 3.5. Its streams have default options and no keys, and their tables must
equal their input. It counts each ``outcome_unknown``. See :mod:`.exact`.
"""

from __future__ import annotations

import argparse
import json
import shutil
import subprocess
import sys
from dataclasses import asdict
from functools import partial
from pathlib import Path

from integration.proofs.kills import exact, losses, order, refit, scenario
from integration.proofs.kills.scenario import KILLS, MODES, SCENARIOS, Blow, Outcome, Plan
from integration.proofs.runner import Run
from tests.harness import class_archives
from tests.harness.reports import REPOSITORY, say
from tests.harness.server import ServerProcess

COUNTS = ("rows", "lost", "altered", "unexpected_duplicates", "duplicates", "false_alarms")
LOSSES = "losses"
LEAST_LOSSES = 8
ORDER, EXACT = "order", "exact"
SPARKS = ("4.3", "3.5")


def arguments(parser: argparse.ArgumentParser) -> None:
    parser.add_argument(
        "--scenario",
        action="append",
        choices=(*SCENARIOS, LOSSES, ORDER, EXACT),
        help="run only this scenario; repeatable",
    )
    parser.add_argument("--mode", action="append", choices=MODES, help="run only this commit_on")
    parser.add_argument(
        "--setup", action="append", choices=losses.SETUPS, help="run losses only on this Spark"
    )
    parser.add_argument(
        "--situation",
        action="append",
        choices=losses.SITUATIONS,
        help="run this part of losses, in place of those that each setup has",
    )
    parser.add_argument(
        "--without-features",
        action="store_true",
        help="run order without exactly_once and the plugin, which must fail",
    )
    parser.add_argument("--spark", choices=SPARKS, help="run order and exact only on this Spark")
    parser.add_argument(
        "--runs", type=int, default=2, help=f"runs of {KILLS} kills per scenario and mode (2)"
    )
    parser.add_argument("--seed", type=int, default=1, help="first seed; later runs count up")
    parser.add_argument(
        "--patience",
        type=float,
        default=120,
        help="seconds without progress before a run is aborted",
    )


def prove(run: Run) -> None:
    class_archives.use_in_children()
    run.verdict.none_of("lost", "altered", "unexpected_duplicates", "failed")
    run.verdict.add({"losses": 0})
    run.verdict.none_of("silent_losses", "false_alarms")
    run.verdict.none_of(*order.FIGURES)
    _kill(run)
    if ORDER in (run.options.scenario or [ORDER]):
        run.verdict.attempt(ORDER, lambda: _order(run))
    if EXACT in (run.options.scenario or [EXACT]):
        for spark in [run.options.spark] if run.options.spark else SPARKS:
            run.verdict.attempt(EXACT, partial(_apart, run, EXACT, spark))
    if LOSSES in (run.options.scenario or [LOSSES]):
        _lose(run)


def _order(run: Run) -> None:
    if run.options.spark:
        _apart(run, ORDER, run.options.spark)
    else:
        prove_part(run)


def _apart(run: Run, name: str, spark: str) -> None:
    python = Path(sys.executable)
    if spark != SPARKS[0]:
        setup = [REPOSITORY / "tools/setup.sh", "spark", spark, "wheel", spark]
        subprocess.run(setup, check=True, stdout=sys.stderr)
        python = REPOSITORY / f"build/venvs/{spark}/bin/python"
    figures = run.apart(f"{name}-{spark}", python)
    run.verdict.figures["version"] = figures.pop("version", None)
    run.verdict.add(figures)


def prove_part(run: Run) -> None:
    """Runs ``exact`` or ``order`` on the Spark of this Python."""
    class_archives.use_in_children()
    if run.work.name.startswith(EXACT):
        exact.run(run)
    else:
        order.run(run, features=not run.options.without_features)


def _lose(run: Run) -> None:
    options = run.options
    if not (options.setup or options.situation or options.mode):
        run.verdict.at_least({"losses": LEAST_LOSSES})
    for name in options.setup or losses.SETUPS:
        losses.run(run, name, options.situation, options.mode or MODES)


def _kill(run: Run) -> None:
    options, verdict = run.options, run.verdict
    plans = [
        Plan.of(victim, mode, options.seed + repeat)
        for repeat in range(options.runs)
        for victim in options.scenario or SCENARIOS
        for mode in options.mode or MODES
        if victim in SCENARIOS and (victim, mode) != ("refit", "ack")
    ]
    verdict.figures["scenarios"] = len({(plan.scenario, plan.mode) for plan in plans})
    if not plans:
        return
    server = run.server()
    for done, plan in enumerate(plans, 1):
        outcome = one(plan, server, run.work, options.patience)
        say(f"{done:>3}/{len(plans)}   {describe(plan, outcome)}")
        verdict.add({name: getattr(outcome, name) for name in COUNTS})
        verdict.add({"runs": 1, "failed": not outcome.good})
        for kill in outcome.kills:
            idle = not kill["frames"] and not kill["open_rows"]
            verdict.add({"kills": 1, "kills_with_nothing_under_way": idle})
            if kill["frames"] is not None:
                verdict.add({"unacked_frames_at_kills": kill["frames"]})
    server.stop()


def one(
    plan: Plan, server: ServerProcess, kept: Path, patience: float, package: Path | None = None
) -> Outcome:
    """Executes one run in its own directory under ``kept``. Keeps the directory if the run fails."""
    work = kept / f"{plan.scenario}-{plan.mode}-{plan.seed}"
    shutil.rmtree(work, ignore_errors=True)
    work.mkdir(parents=True)
    if plan.scenario == "refit":
        outcome = refit.run(plan, server, work, patience)
    else:
        outcome = scenario.run(plan, server, work, patience, package)
    if outcome.good:
        shutil.rmtree(work)
        for kind in ("keyed", "plain"):
            server.sql(f"DROP TABLE IF EXISTS '{kind}_{plan.scenario}_{plan.mode}_{plan.seed}'")
    else:
        text = json.dumps({"plan": asdict(plan), "outcome": asdict(outcome)}, indent=1)
        (work / "outcome.json").write_text(text, encoding="utf-8")
    return outcome


def describe(plan: Plan, outcome: Outcome) -> str:
    """Formats a run's result, with details of any failure."""
    text = (
        f"{plan.scenario} {plan.mode} seed {plan.seed}: {len(outcome.kills)} kills, lost {outcome.lost}, "
        f"altered {outcome.altered}, unexpected duplicates {outcome.unexpected_duplicates}, "
        f"twice without keys {outcome.duplicates}, false alarms {outcome.false_alarms}; {outcome.seconds:.0f} s"
    )
    moments = [
        f"file {kill['committed']:>2}: {number(kill['frames']):>3} frames unacknowledged, "
        f"{kill['open_rows']:>3} rows in open micro-batches{circumstances(blow)}"
        for blow, kill in zip(plan.blows, outcome.kills, strict=False)
    ]
    wrong = [*outcome.examples, *([outcome.problem] if outcome.problem else [])]
    return "\n         ".join([text, *moments, *wrong])


def circumstances(blow: Blow) -> str:
    """Describes the server's state before the kill."""
    if blow.cut:
        return f", server out of reach for {blow.cut:.1f} s"
    return f", server stopped for {blow.pause:.1f} s" if blow.pause else ""


def number(count: int | None) -> str:
    """Formats a count, or a dash if it is unknown."""
    return "-" if count is None else str(count)

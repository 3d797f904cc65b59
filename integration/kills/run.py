"""``make kills``: sends SIGKILL to drivers, executors and servers mid-stream, and checks that no row is lost.

Each run has a seed, uses ``commit_on=ack`` or ``store``, and repeatedly kills one kind of process: the ``driver``
(``local[2]``), an ``executor`` (``local-cluster[2,1,1024]``) or the ``server``. See :mod:`integration.kills.scenario`.
``refit`` kills a drain that converts frames; see :mod:`integration.kills.refit`.

Results are cached in ``build/kills.json`` (``kills-real.json`` with SERVER=real). A passed run is skipped until the
code it covers changes; the table shows the commit it ran on.

Prints progress and the table to stderr, and one JSON line to stdout. Exits 0 if all checks pass.
"""

from __future__ import annotations

import argparse
import fcntl
import hashlib
import json
import shutil
import signal
import subprocess
import sys
import tempfile
from collections.abc import Iterable, Iterator
from contextlib import contextmanager
from dataclasses import asdict
from pathlib import Path
from typing import Any

from integration.kills import refit
from integration.kills.scenario import KILLS, MODES, SCENARIOS, Blow, Outcome, Plan, run
from tests.harness import class_archives, real, servers
from tests.harness.server import ServerProcess

REPOSITORY = Path(__file__).resolve().parents[2]
STATE = REPOSITORY / f"build/kills{'' if servers.scriptable() else '-' + servers.kind()}.json"
KEPT = REPOSITORY / "build/kills"
RUNS = {"driver": 2, "executor": 2, "server": 2, "refit": 2}
COVERED = (
    "gradle.properties",
    "tests/harness",
    "integration/kills/refit.py",
    "integration/kills/scenario.py",
    "integration/kills/server.py",
    "integration/rows.py",
    "jvm/engine/src/main",
    "jvm/tables/src/main",
    "jvm/spark/src/main",
    "jvm/testserver/src/main",
    "python/src/questdb_sf/frames.py",
    "python/src/questdb_sf/slots",
    "python/src/questdb_sf/spark",
)


def main(arguments: list[str] | None = None) -> int:
    class_archives.use_in_children()
    parser = argparse.ArgumentParser(prog="kills", description=(__doc__ or "").splitlines()[0])
    parser.add_argument(
        "--scenario", action="append", choices=SCENARIOS, help="run only this scenario; repeatable"
    )
    parser.add_argument("--mode", action="append", choices=MODES, help="run only this commit_on")
    parser.add_argument(
        "--runs",
        type=int,
        help=f"runs of {KILLS} kills per scenario and mode (default: {RUNS})",
    )
    parser.add_argument("--seed", type=int, default=1, help="first seed; later runs count up")
    parser.add_argument("--again", action="store_true", help="repeat finished runs as well")
    parser.add_argument(
        "--patience",
        type=float,
        default=120,
        help="seconds without progress before a run is aborted",
    )
    chosen = parser.parse_args(arguments)
    signal.signal(signal.SIGTERM, lambda *_: sys.exit(143))
    plans = [
        Plan.of(scenario, mode, chosen.seed + number)
        for number in range(chosen.runs or max(RUNS.values()))
        for scenario in chosen.scenario or SCENARIOS
        for mode in chosen.mode or MODES
        if number < (chosen.runs or RUNS[scenario]) and (scenario, mode) != ("refit", "ack")
    ]
    with alone(STATE.with_suffix(".lock")):
        return run_all(plans, chosen.again, chosen.patience)


def run_all(plans: list[Plan], again: bool, patience: float) -> int:
    """Runs the unfinished work and reports all results; returns the exit status."""
    book = Book(STATE)
    todo = [plan for plan in plans if again or not book.has(plan)]
    say(f"{len(plans)} runs, {len(plans) - len(todo)} already passed on this code")
    if todo:
        KEPT.mkdir(exist_ok=True)
        with running_server(Path(tempfile.mkdtemp(prefix="server-", dir=KEPT))) as server:
            for number, plan in enumerate(todo, 1):
                say(f"{number:>3}/{len(todo)}  {plan.scenario} {plan.mode} seed {plan.seed} ...")
                outcome = one(plan, server, KEPT, patience)
                book.enter(outcome)
                say(f"         {describe(plan, outcome)}")
    entries = [book.entry(plan) for plan in plans]
    for line in table(entries):
        say(line)
    result = summary(entries)
    print(json.dumps(result))
    bad = result["lost"] or result["altered"] or result["unexpected_duplicates"] or result["failed"]
    return 1 if bad else 0


@contextmanager
def alone(lock: Path) -> Iterator[None]:
    """Holds a lock file, so that two instances never use the same directories."""
    lock.parent.mkdir(parents=True, exist_ok=True)
    with lock.open("w") as held:
        try:
            fcntl.flock(held, fcntl.LOCK_EX | fcntl.LOCK_NB)
        except BlockingIOError:
            raise SystemExit(
                f"error: {lock} is held by another run: wait for it to finish"
            ) from None
        yield


@contextmanager
def running_server(folder: Path) -> Iterator[ServerProcess]:
    """Runs one server for all runs, then deletes its root."""
    server = servers.new_server(folder / "root")
    try:
        yield server.start()
    finally:
        server.kill()
        shutil.rmtree(folder, ignore_errors=True)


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
        outcome = run(plan, server, work, patience, package)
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
        f"twice without keys {outcome.duplicates}; {outcome.seconds:.0f} s"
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


class Book:
    """The cache of finished runs. An entry is reused only if the run passed and the covered code is unchanged."""

    def __init__(self, path: Path) -> None:
        self._path = path
        self._code = code()
        self._commit = commit()
        self._runs: dict[str, dict[str, Any]] = {}
        try:
            self._runs = json.loads(path.read_text(encoding="utf-8"))
        except FileNotFoundError:
            pass  # first run
        except ValueError as error:
            say(f"{path} is damaged, repeating all runs: {error}")

    def has(self, plan: Plan) -> bool:
        """Whether this plan has already passed on the current code."""
        entry = self._runs.get(_key(plan.scenario, plan.mode, plan.seed))
        return entry is not None and entry["code"] == self._code and entry["good"]

    def enter(self, outcome: Outcome) -> None:
        """Adds a run and writes the file."""
        entry = {
            "code": self._code,
            "commit": self._commit,
            "good": outcome.good,
            **asdict(outcome),
        }
        self._runs[_key(outcome.scenario, outcome.mode, outcome.seed)] = entry
        self._path.parent.mkdir(parents=True, exist_ok=True)
        beside = self._path.with_suffix(".part")
        beside.write_text(json.dumps(self._runs, indent=1), encoding="utf-8")
        beside.replace(self._path)

    def entry(self, plan: Plan) -> dict[str, Any]:
        """Returns the recorded result of a plan."""
        return self._runs[_key(plan.scenario, plan.mode, plan.seed)]


def _key(scenario: str, mode: str, seed: int) -> str:
    return f"{scenario}/{mode}/{seed}"


def code() -> str:
    """Hashes the files whose changes invalidate cached runs."""
    digest = hashlib.sha256()
    for name in COVERED:
        path = REPOSITORY / name
        files = [path] if path.is_file() else sorted(p for p in path.rglob("*") if p.is_file())
        for file in files:
            if file.suffix != ".pyc":
                digest.update(f"{file.relative_to(REPOSITORY)}\0".encode())
                digest.update(hashlib.sha256(file.read_bytes()).digest())
    if not servers.scriptable():
        digest.update(real.fingerprint())
    return digest.hexdigest()[:16]


def commit() -> str:
    """Returns the current commit, followed by ``+`` if the work tree is dirty."""
    try:
        answer = subprocess.run(
            ["git", "describe", "--always", "--dirty=+", "--abbrev=10"],
            cwd=REPOSITORY,
            capture_output=True,
            text=True,
            check=True,
        )
    except (OSError, subprocess.CalledProcessError):
        return "unknown"
    return answer.stdout.strip()


COUNTS = ("rows", "lost", "altered", "unexpected_duplicates", "duplicates")


def table(entries: Iterable[dict[str, Any]]) -> Iterator[str]:
    """Yields one line per scenario and mode, with totals, seeds and commits."""
    groups: dict[tuple[str, str], list[dict[str, Any]]] = {}
    for entry in entries:
        groups.setdefault((entry["scenario"], entry["mode"]), []).append(entry)
    yield (
        "scenario mode  kills   unacked frames: all, least    rows  lost altered  duplicates: unexpected, without keys"
        "  s/run  seeds  commits"
    )
    for (scenario, mode), runs in groups.items():
        sums, frames = sums_of(runs), frames_at_kills(runs)
        seeds = [run["seed"] for run in runs]
        yield (
            f"{scenario:8} {mode:5} {sums['kills']:>5} {number(sums['unacked_frames_at_kills']):>21} "
            f"{number(min(frames, default=None)):>7} {sums['rows']:>7,} {sums['lost']:>5} {sums['altered']:>7} "
            f"{sums['unexpected_duplicates']:>23} {sums['duplicates']:>13} "
            f"{sum(r['seconds'] for r in runs) / len(runs):>6.1f}  {min(seeds)}..{max(seeds):<3} "
            f"{' '.join(sorted({r['commit'] for r in runs}))}"
        )


def frames_at_kills(entries: Iterable[dict[str, Any]]) -> list[int]:
    """Returns the unacknowledged frame count at each kill, skipping unknown counts."""
    found = (kill["frames"] for entry in entries for kill in entry["kills"])
    return [frames for frames in found if frames is not None]


def number(count: int | None) -> str:
    """Formats a count, or a dash if it is unknown."""
    return "-" if count is None else str(count)


def sums_of(entries: list[dict[str, Any]]) -> dict[str, Any]:
    """Returns the totals of the given runs."""
    frames = frames_at_kills(entries)
    return {
        "kills": sum(len(entry["kills"]) for entry in entries),
        "unacked_frames_at_kills": sum(frames) if frames else None,
        "kills_with_nothing_under_way": sum(
            not kill["frames"] and not kill["open_rows"]
            for entry in entries
            for kill in entry["kills"]
        ),
        **{name: sum(entry[name] for entry in entries) for name in COUNTS},
    }


def summary(entries: list[dict[str, Any]]) -> dict[str, Any]:
    """Returns the fields of the JSON summary."""
    return {
        "server": servers.kind(),
        "scenarios": len({(entry["scenario"], entry["mode"]) for entry in entries}),
        "runs": len(entries),
        **sums_of(entries),
        "failed": sum(1 for entry in entries if not entry["good"]),
        "commits": sorted({entry["commit"] for entry in entries}),
        "seconds": round(sum(entry["seconds"] for entry in entries), 1),
    }


def say(text: str) -> None:
    """Prints a progress line to stderr."""
    print(text, file=sys.stderr, flush=True)


if __name__ == "__main__":
    sys.exit(main())

"""Runs every test that talks to a server. ``SERVER`` or ``QUESTDB_IMAGE`` selects the server.

This covers the tests here, all other tests that need a server, and the demo. Tests that the server cannot support, such
as scripted ones, are counted as not applicable, with the reason. ``ARGS`` are passed to pytest and skip the demo, e.g.
``ARGS="-k test_reading"``. ``ARGS="-k test_alterations"`` runs only ``questdb-sf verify`` against its altered servers,
and ``ARGS="-k test_releases"`` against its imitations of QuestDB 10.1 to 10.4.
"""

from __future__ import annotations

import os
import shutil
import subprocess
import sys
import time
from collections import Counter, defaultdict
from collections.abc import Iterator

from integration.proofs.runner import Run
from tests.harness import reports
from tests.harness.reports import REPOSITORY, Case, cases, say, short

PASSES_ON = True
RESULTS = REPOSITORY / "build/test-results/conformance"
WORKERS = 3
"""More workers than a small machine has cores, because most tests spend their time waiting."""
LEFT_OUT = ("integration/proofs/container", "integration/suites/samples")
"""These need Docker or Kafka. The first would also take the shared session for its own, and stop it."""
FOLDERS = ("integration", "tests", *(f"--ignore={folder}" for folder in LEFT_OUT))
TESTS_SECONDS = 3 * 3600
"""Only a hang should reach it. Each test has its own limit."""
DEMO_SECONDS = 400
COUNTED = ("predicates", "predicates_differing")
"""Properties that tests record, whose sums the last line shows."""


def prove(run: Run) -> None:
    run.verdict.none_of("failed", "alterations_missed")
    run.verdict.at_least({"passed": 1})
    if os.environ.get("QUESTDB_IMAGE"):
        os.environ["SERVER"] = "image"
        subprocess.run(["tools/docker.sh", "ready"], cwd=REPOSITORY, check=True)
    run.server().kill()  # It tells its version. The tests start their own.
    done = pytest(run.options.others)
    if not run.options.others:
        done.append(demo())
        run.verdict.at_least({"alterations": 30})
    for line in table(done):
        say(line)
    counts = Counter(case.outcome for case in done)
    altered = Counter(case.outcome for case in done if "alteration" in case.properties)
    run.verdict.figures |= {
        "passed": counts["passed"],
        "failed": counts["failed"],
        "not_applicable": counts["skipped"],
        "alterations": altered["passed"] + altered["failed"],
        "alterations_missed": altered["failed"],
        **{key: sum(int(case.properties.get(key, 0)) for case in done) for key in COUNTED},
    }


def pytest(arguments: list[str]) -> list[Case]:
    """Runs pytest and returns its cases. Adds a failed case if pytest did not finish."""
    shutil.rmtree(RESULTS, ignore_errors=True)
    command = [sys.executable, "-m", "pytest", "-q", "-rfE", "-m", "on_server", "--timeout=900"]
    spread = ["-n", str(WORKERS), "--dist", "loadfile"]
    report = f"--junitxml={RESULTS}/pytest.xml"
    status, _ = reports.run(
        [*command, *spread, report, *FOLDERS, *arguments],
        TESTS_SECONDS,
        out=sys.stderr,
    )
    done = list(cases(RESULTS))
    failed = any(case.outcome == "failed" for case in done)
    if status != 0 and not failed:
        done.append(Case("pytest", f"ended with exit status {status}", "failed", "", 0))
    return done


def demo() -> Case:
    """Runs the demo as one test case."""
    began = time.monotonic()
    status, _ = reports.run([sys.executable, "examples/demo/run.py"], DEMO_SECONDS, out=sys.stderr)
    outcome = "failed" if status else "passed"
    return Case("demo", "flights through an outage", outcome, "", time.monotonic() - began)


def table(done: list[Case]) -> Iterator[str]:
    """Yields one line per file, then the failures and the reasons for skipped tests."""
    by_place: dict[str, list[Case]] = defaultdict(list)
    for case in done:
        by_place[case.where].append(case)
    yield f"{'tests':56} {'passed':>7} {'failed':>7} {'not applicable':>15} {'s':>7}"
    for place, there in sorted(by_place.items()):
        counts = Counter(case.outcome for case in there)
        seconds = sum(case.seconds for case in there)
        yield (
            f"{place:56} {counts['passed']:>7} {counts['failed']:>7} {counts['skipped']:>15} {seconds:>7.1f}"
        )
    for reason, count in Counter(case.reason for case in done if case.outcome == "skipped").items():
        yield f"{count} of them: {reason}"
    for case in done:
        if case.outcome == "failed":
            yield f"FAILED {case.where}: {case.name}: {short(case.reason)}"

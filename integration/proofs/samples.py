"""The smallest run of each long proof that still goes through its code from end to end."""

from __future__ import annotations

import shlex
from dataclasses import dataclass


@dataclass(frozen=True)
class Sample:
    """A run of the Makefile's target of the same name.

    :param args: its ``ARGS``
    :param work: a key of its JSON line that is zero or empty if ``args`` selected nothing
    :param recipe: a shell command to run in place of the target's, if that one prepares far more than the sample needs
    """

    args: str
    work: str
    recipe: str = ""

    @property
    def arguments(self) -> list[str]:
        return shlex.split(self.args)

    def command(self, target: str) -> list[str]:
        """Returns the command, which takes the build as done."""
        if self.recipe:
            return ["bash", "-c", f"{self.recipe} {self.args}"]
        done = ("--assume-old=setup", "--assume-old=build")
        return ["make", "--no-print-directory", *done, target, f"ARGS={self.args}"]


SAMPLES = {
    "conformance": Sample("-n 1 -k test_protocol.py", "passed"),
    "integration": Sample("--short -k 'stop_and_start-ack or sigkill-store'", "runs"),
    "kills": Sample(
        "--scenario server --mode store --runs 1 --scenario losses --setup local --situation restore-idle",
        "runs",
    ),
    # With this seed, the one fault is a kill of the server.
    "soak": Sample("--minutes 0.1 --faults 1 --trigger-seconds 1 --seed 19", "rows"),
    # A run fails unless the engine rejects an OK, which takes a few drops.
    "drops": Sample("--rounds 12 --seed 1", "rows"),
    "fit": Sample("--cases 30 --seed 1", "ways"),
    "combinations": Sample("--jobs 4 --seed 1", "jobs"),
    "plans": Sample("--only _00 --seed 1", "queries"),
    "appends": Sample("--only '4.3-local retry_|3.5-cluster lost_executor_save_staged'", "cells"),
    "reads": Sample(
        "--spark 3.5 --parts parquet,tpch,tpcds,sql_tests,names --queries q42,inner-join,version"
        " --cases 20 --seed 1",
        "cases",
    ),
    "interop": Sample("--only 'one segment, partly acknowledged, killed'", "java_to_ours"),
    "torture": Sample("--each 500", "cases"),
    "hostile": Sample("PINGs", "modes"),
    "mistakes": Sample("--only 'protobuf.*stream'", "cures_followed"),
    "selftest": Sample("--fault 'where a segment is scanned'", "caught"),
    "simulate": Sample(
        "--seeds 2000 --fault 'no refit' --histories 3 --driver-seeds 200 --fault winds", "seeds"
    ),
    "scale": Sample("lanes_store", "lanes_store_1"),
    "bench": Sample("--quick --only database_vs_jdbc", "database_vs_jdbc"),
    # The target installs all six versions of Spark.
    "test-versions": Sample(
        "3.5 --rows 1000",
        "versions",
        "tools/setup.sh spark 3.5 wheel 3.5 && .venv/bin/python -m integration.proofs test-versions",
    ),
    "demo": Sample("", "rows_in_questdb"),
    "crowd": Sample("lanes --batches 2", "peak_connections"),
    "ui": Sample("--spark 4.3 --only outage own-error", "sparks"),
    "far": Sample("--tables 30 --rounds 3 --frames 200", "rows"),
    "aged": Sample(
        "--only mappings read year --days 10 --tables 100 --hours 500 --refusal 2",
        "heap_end_vs_warm",
    ),
    "reruns": Sample(
        "--sequences 4 --server-kills 1 --driver-kills 1 --scenarios 2 --stalls 2 --replays 2"
        " --compared 5 --lives 1 --reads 30"
        " --polled-rows 10000 --seed 1 --fault-scenarios upsert,.keys,.logs --fault-points ATOMIC"
        " --operator-runs one.batch:.after.the.drop:.reload.one",
        "interrupted",
    ),
    "clusters": Sample("--scenario kafka-real-time", "scenarios"),
}

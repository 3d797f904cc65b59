"""A sample of ``make clusters`` with a real broker, and its comparison."""

import json
import os
import subprocess

import pytest

from integration.clusters import messages, proof
from integration.proofs import runner
from tests.harness.server import REPOSITORY


def test_the_manuals_job_survives_a_kill_of_its_driver(capsys):
    if os.geteuid() == 0:
        subprocess.run([REPOSITORY / "tools/setup.sh", "network"], check=False)
    if why := proof.cannot_run(["kafka"]):
        pytest.skip(f"needs root and namespaces: {why}")
    status = runner.main(["clusters", "--scenario", "kafka-driver"])
    result = json.loads(capsys.readouterr().out.splitlines()[-1])
    counts = {"lost": 0, "altered": 0, "letters_lost": 0, "letters_twice": 0}
    expected = {"scenarios": 1, **counts, "real_time_p50_millis": None, "problems": []}
    assert {key: result[key] for key in expected} == expected
    assert status == 0


def letter(offset, sent):
    return json.dumps({"row": {"partition": 1, "offset": offset, "value": sent.decode()}}).encode()


def test_the_verdict_finds_each_kind_of_fault():
    rides = {(0, n): (n, "Lyon", 1.5) for n in range(4)}
    rows = [[0, n, n, "Lyon", 1.5] for n in (0, 1, 1)] + [[0, 2, 2, "Lyon", 1.25]]
    malformed = {(1, n): b"bad" for n in range(4)} | {(1, 4): None}
    letters = [letter(0, b"bad"), letter(1, b"bad"), letter(1, b"bad"), letter(2, b"other")]
    assert vars(messages.judge(rides, malformed, rows, letters)) == {
        "lost": {(0, 3)},
        "altered": {(0, 1), (0, 2)},
        "letters_lost": {(1, 2), (1, 3)},
        "letters_twice": {(1, 1)},
    }

"""``make proofs`` leaves out no proof, and its verdict can fail. The samples themselves are in no tier."""

import json
import re

from integration.proofs import run
from integration.proofs.samples import SAMPLES, Sample
from tests.harness.reports import REPOSITORY

NOT_PROOFS = {
    *(
        "help",
        "setup",
        "build",
        "server",
        "docker",
        "docker-pull",
        "docker-stop",
        "clean",
        "distclean",
    ),
    *("test", "test-slow", "test-all", "lint", "proofs", "audit", "release"),
    *("docs", "screenshots", "reference", "format"),
}


def test_every_proof_of_the_makefile_has_a_sample():
    targets = re.findall(r"^(\w[\w-]*):(?!=)", (REPOSITORY / "Makefile").read_text(), re.MULTILINE)
    assert set(targets) - NOT_PROOFS == set(SAMPLES), (
        "give a new proof a sample in integration/proofs/samples.py; add any other target to NOT_PROOFS"
    )


def test_a_sample_must_hold_and_show_work_and_a_failure_does_not_stop_the_rest(tmp_path, capsys):
    recipes = {
        "broken": """echo '{"rows": 1}'; exit 1""",
        "idle": """echo '{"rows": 0}'""",
        "silent": "echo 7",
        "good": """echo '{"rows": 0}'; echo '{"rows": 1}'; echo stopped >&2""",
    }
    samples = {name: Sample("", "rows", recipe) for name, recipe in recipes.items()}
    assert run.run_all(samples, tmp_path) == 1
    result = json.loads(capsys.readouterr().out)
    assert result["failed"] == ["broken", "idle", "silent"]
    assert list(result["seconds_by_proof"]) == list(recipes)
    assert run.run_all({"good": samples["good"]}, tmp_path) == 0

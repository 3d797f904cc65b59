"""Runs the last release's own tests of public behaviour, unchanged from git, against the wheel in ``build/dist``.

``python -m integration.suites.compat.last_release [PYTEST ARGUMENTS]``, where paths are those of the release.
"""

from __future__ import annotations

import os
import subprocess
import sys
import tempfile
import zipfile
from collections.abc import Sequence
from pathlib import Path

from tests.harness.reports import REPOSITORY

COMMIT = "c5e95dccba525d99cbdf580f4be6361487deb804"
LIKE = "10.2"
"""The QuestDB that the release's test server imitated by default, and that its tests assume."""
PUBLIC = ("tests/sender", "tests/spark", "integration/suites/sender", "integration/suites/sink")
LEFT_OUT = (
    # It compares the package's error codes with the release's Java source, so any new code fails it.
    "tests/sender/test_rows.py::test_codes_are_those_of_the_jvm",
    # It compares verify's features with the release's manual, so any new feature fails it.
    "tests/sender/test_verify.py::test_the_manual_names_each_feature",
    # They follow advice that widened an overwrite's bounds, which deletes the rows of other days.
    "tests/spark/catalog/test_reruns.py::test_each_refusal_names_what_works",
    "tests/spark/writing/test_null_ids.py::test_a_local_day_that_null_ids_would_spoil_is_refused",
    # They expect the rejection of a part of a partition, or of a condition on another column.
    "tests/spark/catalog/test_reruns.py::test_the_dynamic_mode_keeps_days_that_share_a_partition",
    "tests/spark/catalog/test_reruns.py::test_what_would_touch_other_rows_is_refused",
    "tests/spark/catalog/test_statements.py::test_what_questdb_cannot_do_changes_nothing",
    # It expects the rejection of replaceWhere.
    "tests/spark/writing/test_corrections.py::test_replace_where_in_the_catalog",
    # It expects a statement for a full refresh, which can erase a view's rows.
    "tests/spark/reading/test_planning.py::test_an_invalid_materialized_view_warns",
    # It expects a sentence on complete mode, which the error also showed in the other modes.
    "tests/spark/writing/test_corrections.py::test_windows_in_complete_mode",
    # It expects no ALTER TABLE for a fraction in a column of integers.
    "tests/spark/writing/test_error_advice.py::test_no_statement_is_named_if_no_wider_type_helps[1.5]",
    # They expect a blank JSON message to be rejected.
    "tests/spark/writing/test_json.py::test_a_letter_has_the_true_reason_and_is_sent_once_corrected",
    "tests/spark/writing/test_parse_messages.py::test_it_agrees_with_the_sink_on_each_damaged_message",
)
"""Each entry needs a reason: the test looks at internals, or expects a corrected wrong result or a lifted refusal."""


def main(arguments: Sequence[str]) -> int:
    """Returns pytest's exit status."""
    archive = subprocess.run(
        ["git", "archive", COMMIT], cwd=REPOSITORY, stdout=subprocess.PIPE, check=False
    )
    if archive.returncode:
        raise SystemExit(
            f"the last release's tests did not run, because {REPOSITORY} lacks commit {COMMIT}:"
            " use a full clone, or run `git fetch --unshallow`"
        )
    wheel = next(REPOSITORY.glob("build/dist/*.whl"), None)
    if wheel is None:
        raise SystemExit("there is no wheel in build/dist: run `make build`")
    with tempfile.TemporaryDirectory(prefix="last-release-") as scratch:
        tree, site = Path(scratch, "tree"), Path(scratch, "site")
        tree.mkdir()
        # Without the release's own package, no test can import it by mistake.
        unpack = ["tar", "-xf", "-", "--exclude=python/src"]
        subprocess.run(unpack, cwd=tree, input=archive.stdout, check=True)
        with zipfile.ZipFile(wheel) as packed:
            packed.extractall(site)
        (server,) = site.glob("questdb_sf/jars/*-testserver-*.jar")
        environment = os.environ | {
            "PYTHONPATH": str(site),
            "QUESTDB_SF_TESTSERVER_JAR": str(server),
            "QUESTDB_SF_TESTSERVER_LIKE": LIKE,
            "XDG_CACHE_HOME": str(Path(scratch, "cache")),
        }
        chosen = ["-o", f"testpaths={' '.join(PUBLIC)}", *(f"--deselect={one}" for one in LEFT_OUT)]
        print(f"the tests of {COMMIT[:8]} against {wheel.name}", flush=True)
        command = [sys.executable, "-m", "pytest", *chosen, *arguments]
        return subprocess.run(command, cwd=tree, env=environment, check=False).returncode


if __name__ == "__main__":
    sys.exit(main(sys.argv[1:]))

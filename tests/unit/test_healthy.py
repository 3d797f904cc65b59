"""The check of examples and snippets can fail. ``Reader.examples`` shows that on a real Spark too."""

import json
import logging
import warnings

import pytest

from tests.harness.healthy import CODES, Application, codes, complaints, python_warnings
from tests.harness.pages import PAGES, Reader, blocks

DRIVER = "org.questdbsf.spark.monitor"


@pytest.mark.parametrize(
    "line",
    [
        f"09:30:00.000 WARN {DRIVER}.DriverLoop: [NO_DEDUP_KEYS] Query 'a': any text",
        "[main] WARN org.questdbsf.sender.CellRows - [NO_DEDUP_KEYS] any text",
        "[NO_DEDUP_KEYS] any text",
        "job.py:3: UserWarning: any text [NO_DEDUP_KEYS]",
        "questdb-sf: warning: [NO_DEDUP_KEYS] any text",
    ],
)
def test_a_code_must_be_declared_or_excused(line):
    assert complaints(line, {"SMALL_TASKS"}, ["SMALL_TASKS"]) == [line]
    assert complaints(line, {"NO_DEDUP_KEYS"}) == []
    assert complaints(line, excused=["NO_DEDUP_KEYS"]) == []


@pytest.mark.parametrize(
    ("line", "is_wrong"),
    [
        ("WARN org.apache.spark.scheduler.TaskSetManager: Lost task 0.0 in stage 1.0", True),
        (f"WARN {{table=t}} {DRIVER}.DriverLoop: Query 'a': health is stalled", True),
        (f"ERROR {{}} {DRIVER}.DriverLoop: any text", True),
        (f"WARN {DRIVER}.StepLog: DELETE is still running", False),
        (f"INFO {{}} {DRIVER}.DriverLoop: any text", False),
        ("WARN org.apache.spark.util.Utils: [SOME_CLASS] any text", False),
    ],
)
def test_lines_without_a_code(line, is_wrong):
    assert bool(complaints(f"09:30:00.000 {line}", CODES)) == is_wrong


def test_pythons_warnings_and_log_records_count():
    with python_warnings() as lines:
        warnings.warn("any text [PLUGIN_MISSING]", stacklevel=1)
        logging.getLogger("questdb_sf.sender").error("no code")
    assert len(complaints("\n".join(lines))) == 2


def test_a_failed_job_fails_an_application(tmp_path):
    application = Application(tmp_path)
    application.check("")
    result = {"Result": "JobFailed", "Exception": {"Message": "cancelled"}}
    events = [
        {"Event": "SparkListenerJobStart", "Job ID": 0, "Submission Time": 1},
        {"Event": "SparkListenerJobEnd", "Job ID": 0, "Job Result": result},
    ]
    lines = [json.dumps(event, separators=(",", ":")) + "\n" for event in events]
    (tmp_path / "events/local-1").write_text("".join(lines))
    with pytest.raises(AssertionError, match="job 0 failed: cancelled"):
        application.check("")


def test_each_snippet_answers_for_its_own_warnings(tmp_path):
    class NoServer:
        addr = "unused:1"

    warn = "import warnings; warnings.warn('any text [PLUGIN_MISSING]')"
    marked = {"run: PLUGIN_MISSING": warn, "continue": warn.replace("any", "other")}
    marked["continue: FORK_UNSAFE"] = "pass"
    page = tmp_path / "page.md"
    page.write_text(
        "".join(f"<!-- {m} -->\n```python\n{text}\n```\n" for m, text in marked.items())
    )
    with pytest.raises(AssertionError) as failed:
        Reader(NoServer(), tmp_path).examples(page)
    found = {line.split()[0]: line for line in str(failed.value).splitlines()[1:]}
    assert found.keys() == {"page.md:5:", "page.md:9:"}
    assert codes(found["page.md:5:"]) == {"PLUGIN_MISSING"}
    assert "FORK_UNSAFE is declared" in found["page.md:9:"]


def test_markers_declare_only_codes_that_exist():
    for page in PAGES:
        for _, snippets in blocks(page):
            assert all(one.declared <= CODES for one in snippets), page

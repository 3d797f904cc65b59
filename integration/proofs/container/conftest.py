"""Shared fixtures: one Spark session, and the report behind the table that ``make integration`` prints."""

from __future__ import annotations

import json
from collections.abc import Iterator
from typing import Any

import pytest

from integration.proofs.container.proof import REPORT
from tests.harness.spark import end_writes, fast_settings, session


@pytest.fixture(scope="session")
def spark(tmp_path_factory: pytest.TempPathFactory) -> Iterator[Any]:
    """One Spark session for all scenarios. It logs to ``spark.log`` in its work directory."""
    running = session(
        "integration",
        tmp_path_factory.mktemp("spark"),
        cores=4,
        settings={
            **fast_settings(),
            # Run two tasks per micro-batch, even though its file is small.
            "spark.sql.files.minPartitionNum": "2",
            "spark.sql.files.openCostInBytes": "1",
            # Progress events carry the sink's counters, so keep them coming when the stream is idle.
            "spark.sql.streaming.noDataProgressEventInterval": "1s",
        },
    )
    yield running
    running.stop()


@pytest.fixture(autouse=True)
def no_query_left(request: pytest.FixtureRequest) -> Iterator[None]:
    """Ends the queries and lanes of a scenario."""
    yield
    if "spark" in request.fixturenames:
        end_writes(request.getfixturevalue("spark"))


@pytest.fixture(scope="session")
def report() -> list[dict[str, Any]]:
    """One entry per started scenario."""
    return []


@pytest.fixture
def line(
    request: pytest.FixtureRequest, report: list[dict[str, Any]], commit_on: str
) -> Iterator[dict[str, Any]]:
    """This scenario's report entry. The report file is rewritten after each scenario."""
    fault = request.node.callspec.params.get("fault")
    name = fault.__name__ if fault else request.node.originalname.removeprefix("test_")
    counts: dict[str, Any] = {"scenario": name, "commit_on": commit_on}
    report.append(counts)
    yield counts
    REPORT.parent.mkdir(parents=True, exist_ok=True)
    REPORT.write_text(json.dumps(report, indent=1), encoding="utf-8")


@pytest.hookimpl(hookwrapper=True)
def pytest_runtest_makereport(item: pytest.Item) -> Iterator[None]:
    """Records the outcome and duration in the scenario's report entry."""
    outcome = yield
    result = outcome.get_result()  # type: ignore[attr-defined]
    counts = getattr(item, "funcargs", {}).get("line")
    if result.when == "call" and counts is not None:
        counts["passed"] = result.passed
        counts["seconds"] = round(result.duration, 1)

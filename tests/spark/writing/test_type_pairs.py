"""A sample of ``make fit``."""

import subprocess
import sys
from uuid import UUID

import pytest

from integration.proofs.fit import trial
from integration.proofs.fit.agreement import allowed, cases, compare
from integration.proofs.fit.agreement.judge import Seen, judge, observe
from integration.proofs.fit.agreement.model import WAYS, Absent, Row, Stored, Way
from integration.proofs.fit.findings import FAULTS, Findings
from integration.proofs.fit.pairs import SOURCES, Group, Pair
from questdb_sf import Sender
from tests.harness.server import REPOSITORY

SUITE = {f"{series.table.name}.{series.column}": series for series in cases.plan(seed=1)}
FORMAT, CATALOG, ROW = Way("format"), Way("catalog"), Way("row")
MICROS = 1_767_605_400_000_000


@pytest.mark.nightly
def test_each_value_is_stored_exactly_or_refused_by_name(spark, server, tmp_path):
    findings = Findings()
    for one in trial.plan(seed=1, cases=200):
        trial.run(spark, server, tmp_path, one, findings)
    assert findings.faults == {name: [] for name in FAULTS}
    assert len(findings.cases) >= 200
    tried = {(way, situation) for _, way, situation in findings.cases}
    assert tried == {
        (way.name, situation) for way in trial.ALL_WAYS for situation in way.situations
    }


def test_a_senders_missing_values_do_not_become_zeros(spark, server, tmp_path):
    source = {one.name: one for one in SOURCES}
    pairs = [Pair(source["boolean"], "INT"), Pair(source["decimal18"], "BYTE")]
    findings = Findings()
    trial.run(spark, server, tmp_path, ("up", {"zeros": Group(pairs, ("arrow", "row"))}), findings)
    assert findings.faults == {name: [] for name in FAULTS}
    assert len(findings.cases) == 8


def test_all_ways_in_agree(spark, server, tmp_path):
    findings = Findings()
    compare.run(spark, server, tmp_path, cases.plan(seed=12, cases=1000), findings)
    assert findings.complaints() == {name: [] for name in (*FAULTS, "disagreements")}
    assert findings.ways == {str(way) for way in WAYS}
    assert findings.summary()["ways"] >= 7


def test_a_way_that_swaps_bytes_fails_the_run(spark, server, tmp_path, monkeypatch):
    row = Sender.row

    def swapping(sender, table, *, columns, at):
        swapped = UUID(bytes_le=columns["uuid_object"].bytes)
        row(sender, table, columns=columns | {"uuid_object": swapped}, at=at)

    monkeypatch.setattr(Sender, "row", swapping)
    findings = Findings()
    compare.run(spark, server, tmp_path, [SUITE["plain.uuid_object"]], findings)
    [disagreement] = findings.disagreements
    assert disagreement.endswith(" by row, row_outage, row_replay")
    assert len(findings.faults["altered"]) == 3


@pytest.mark.parametrize(
    ("series", "position", "outcomes", "faults"),
    [
        ("plain.integer_first", 1, {FORMAT: 20.5, ROW: 20.5}, []),
        ("plain.integer_first", 1, {FORMAT: 20.5, ROW: 20.0}, ["altered", "disagreements"]),
        (
            "plain.integer_first",
            1,
            {FORMAT: 20.5, ROW: Absent.REFUSED},
            ["differing", "disagreements"],
        ),
        ("plain.integer_first", 1, {FORMAT: 20.0, ROW: 20.0}, ["altered"]),
        # An allowed difference excuses one outcome, and only on its own way.
        ("plain.epoch_timestamp_ns", 2, {FORMAT: MICROS * 1000, CATALOG: Absent.REFUSED}, []),
        (
            "plain.epoch_timestamp_ns",
            2,
            {FORMAT: MICROS * 1000, CATALOG: MICROS},
            ["altered", "disagreements"],
        ),
        ("ttl_history.ts", 0, {FORMAT: Absent.REFUSED, ROW: Absent.COUNTED}, []),
        (
            "ttl_history.ts",
            0,
            {FORMAT: Absent.REFUSED, Way("row", "replay"): Absent.COUNTED},
            ["stranded", "disagreements"],
        ),
    ],
)
def test_the_verdict_of_a_case(series, position, outcomes, faults):
    seen = {
        way: Seen(one if isinstance(one, Absent) else Stored(one)) for way, one in outcomes.items()
    }
    findings = Findings()
    judge(SUITE[series].cases[position], seen, findings)
    assert [name for name, lines in findings.complaints().items() if lines] == faults


@pytest.mark.parametrize(
    ("refusals", "counted", "outcome"),
    [
        ({0: "column 'ts': too old"}, 0, Absent.REFUSED),
        ({0: "column 'gate': too wide"}, 0, Absent.LOST),
        ({}, 1, Absent.COUNTED),
        ({}, 0, Absent.LOST),
        ({}, 2, Absent.LOST),
    ],
)
def test_a_missing_row_needs_its_name_or_the_right_count(refusals, counted, outcome):
    row = Row(0, SUITE["ttl_history.ts"].cases[0], ROW)
    [(_, seen)] = observe([row], {0: []}, refusals, counted)
    assert seen.outcome is outcome


@pytest.mark.parametrize("difference", allowed.DIFFERENCES)
def test_each_allowed_difference_has_a_case(difference):
    assert any(
        outcome != allowed.common(case)
        for series in SUITE.values()
        for case in series.cases
        for way in WAYS
        for outcome in difference(way, case)
    )


def test_the_oracle_imports_nothing_of_the_product():
    program = (
        "import sys, integration.proofs.fit.oracle, integration.proofs.fit.agreement.allowed;"
        "sys.exit('questdb_sf' in sys.modules)"
    )
    subprocess.run([sys.executable, "-c", program], cwd=REPOSITORY, check=True)

"""A sample of ``make fit``."""

from integration.fit import trial
from integration.fit.pairs import SOURCES, Group, Pair
from integration.fit.verdict import FAULTS, Verdict


def test_each_value_is_stored_exactly_or_refused_by_name(spark, server, tmp_path):
    verdict = Verdict()
    for one in trial.plan(seed=1, cases=200):
        trial.run(spark, server, tmp_path, one, verdict)
    assert verdict.faults == {name: [] for name in FAULTS}
    assert len(verdict.cases) >= 200
    tried = {(way, situation) for _, way, situation in verdict.cases}
    assert tried == {
        (way.name, situation) for way in trial.ALL_WAYS for situation in way.situations
    }


def test_a_senders_missing_values_do_not_become_zeros(spark, server, tmp_path):
    source = {one.name: one for one in SOURCES}
    pairs = [Pair(source["boolean"], "INT"), Pair(source["decimal18"], "BYTE")]
    verdict = Verdict()
    trial.run(spark, server, tmp_path, ("up", {"zeros": Group(pairs, ("arrow", "row"))}), verdict)
    assert verdict.summary() == {"cases": 8, "altered": 0, "stranded": 0, "differing": 0}

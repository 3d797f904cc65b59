"""The cases of ``make interop`` that have many segments and few rows."""

import pytest

from integration.proofs.interop import cases, proof

pytestmark = pytest.mark.nightly

pytest.importorskip("questdb", reason="the released client is not installed")


def test_the_clients_drain_each_others_slots(server, tmp_path):
    chosen = [
        case for case in cases.every() if case.shape.segment == "8k" and case.ending == cases.KILLED
    ]
    assert proof.outcome(server, tmp_path, chosen) == {
        "ours_to_python": 9,
        "python_to_ours": 5,
        "ours_to_java": 19,
        "java_to_ours": 15,
        "failed": 0,
        "lost": 0,
        "altered": 0,
        "duplicated": 0,
    }

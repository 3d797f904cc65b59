"""The records of the releases stay as they are, and a narrower offer counts as a break."""

import pytest

from tests.compat import offers, record
from tests.compat.releases import RELEASES


def test_the_data_of_each_release_is_there_and_is_not_replaced():
    recorded = """82070a7 fb678d5 3535b3ed cfa512c2 796d7606 65f47a63
        b277bf13 7b56669b c5e95dcc f8596ca6 396c42cd 30671390 b0a0d12c"""
    assert {*recorded.split()} <= {*RELEASES}
    assert {record.main([release]) for release in RELEASES} == {1}


@pytest.mark.parametrize(
    ("new", "breaks"),
    [
        ("sink n: INT off on -1..", False),
        ("sink n: INT off 2..9", True),
        ("sink n: INT off 1..8", True),
        ("sink n: INT 1..9", True),
        ("sink m: INT off 1..9", True),
    ],
)
def test_words_and_ranges_may_only_be_added(new, breaks):
    assert bool(offers.breakages(["sink n: INT off 1..9"], [new])) == breaks

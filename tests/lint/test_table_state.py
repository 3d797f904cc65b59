"""Only ``Ending`` says that a staged write has changed nothing, because only it knows of earlier batches."""

from __future__ import annotations

import re

import pytest

from tests.lint.test_messages import SOURCES, texts

CLAIM = re.compile(
    r"\b(?:is|are|was|were|stays?|remains?|left) (?:unchanged|untouched|not changed)\b"
    r"|\b(?:nothing|no rows?) (?:was|were|has been|have been) (?:written|changed|removed|deleted)\b"
    r"|\bchanged (?:nothing|no row)|\bkeeps its (?:old )?rows\b",
    re.IGNORECASE,
)


@pytest.mark.parametrize(
    "text", ["Table '%s' is unchanged.", ", so nothing was written.", "No row was removed."]
)
def test_a_claim_is_recognized(text: str) -> None:
    assert CLAIM.search(text)


def test_only_ending_describes_the_table() -> None:
    """Any other class throws an ``Obstacle``."""
    staged = [source for source in SOURCES if "/org/questdbsf/staged/" in source.as_posix()]
    found = {source.name for source in staged if any(map(CLAIM.search, texts(source)))}
    assert found == {"Ending.java"}

"""Advice that could cost rows is listed, and a new message of that kind has a trial in ``make mistakes``."""

import pytest

from integration.proofs.mistakes import (
    advice,
    declarations,
    first_writes,
    kafka_tables,
    keys,
    stories,
    streams,
)
from integration.proofs.mistakes.cures import CURES

OLDER_MESSAGES = 140
"""The number of listed messages without a trial. It may only fall."""


def test_each_risky_message_is_listed_and_each_row_has_its_message():
    messages = set(advice.risky_messages())
    pairs = {
        (message, row)
        for message in messages
        for row in advice.listed()
        if row.file == message[0] and row.words in message[1]
    }
    assert sorted(messages - {message for message, _ in pairs}) == [], "add them to advice.tsv"
    assert sorted(set(advice.listed()) - {row for _, row in pairs}) == [], "they are gone"


def test_a_new_risky_message_has_a_trial():
    trials = {*stories.ALL, *streams.ALL, *kafka_tables.ALL, *(cure.name for cure in CURES)}
    trials |= {*keys.ALL, *declarations.ALL, *first_writes.ALL}
    without = [row for row in advice.listed() if row.trial not in trials]
    assert [row for row in without if row.trial not in advice.WITHOUT_TRIAL] == []
    assert len(without) <= OLDER_MESSAGES


@pytest.mark.parametrize(
    ("text", "risky"),
    [
        ('To load them again, use mode("overwrite")', True),
        ("Filter the rows, or widen the condition", True),
        ("Give them that column, or change the table's keys", True),
        ("To keep less, set a TTL", True),
        ("Drop the table, and run the job again", True),
        ("To repair it, run REFRESH MATERIALIZED VIEW v FULL", True),
        ("Remove the option replaceWhere", True),
        ("The overwrite has dropped the partition", False),
    ],
)
def test_each_kind_of_advice_is_noticed(text, risky):
    assert advice.is_risky(text) == risky

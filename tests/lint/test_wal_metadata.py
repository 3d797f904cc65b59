"""One class has the SQL over the server's WAL metadata, so that a change in QuestDB touches one file."""

from __future__ import annotations

import re

from tests.lint.test_messages import SOURCES, texts

FUNCTION = r"wal_(?:tables|transactions)"
SQL = re.compile(
    rf"(?:FROM|JOIN|from|join)[ (]+{FUNCTION}"
    rf"|{FUNCTION}(?!\(\))"  # with an argument, or the bare name
    rf"|{FUNCTION}\(\) (?:WHERE|LIMIT)"
    r"|\b(?:writerTxn|sequencerTxn|walId|structureVersion)\b"
)
"""A message may mention ``wal_tables()``."""


def test_only_one_class_has_sql_over_wal_metadata() -> None:
    found = {source.name for source in SOURCES if any(map(SQL.search, texts(source)))}
    assert found == {"WalMetadata.java"}

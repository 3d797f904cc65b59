"""Splits Spark's SQL tests on grouping, joins and subqueries into statements, and chooses among their queries."""

from __future__ import annotations

import random
import re
from dataclasses import dataclass

from integration.proofs.reads.packages import spark_texts

# The folders udf and udaf repeat other files with functions that only Spark's own runner has.
_TOPICS = re.compile(r"(?!uda?f/).*(group|having|aggregate|\bcount\b|join|subquery)")
_TOKEN = re.compile(r"""--[^\n]*|/\*.*?\*/|'(?:\\.|[^'\\])*'|"(?:\\.|[^"\\])*"|`[^`]*`|.""", re.S)
_QUERY = re.compile(r"[(\s]*(select|with|from|values|table)\b", re.I)
_CREATE = re.compile(r"create\s[\w\s]*?\b(?:view|table)\s+(?:if not exists\s+)?(\w+)", re.I)
_ALWAYS = "subquery/scalar-subquery/scalar-subquery-count-bug"
"""Spark 3.5 gets these wrong if a source takes their counts."""
_FILES = 16
_QUERIES_PER_FILE = 10


@dataclass(frozen=True)
class Statement:
    """A query, or a statement that prepares later queries of its file."""

    file: str
    number: int
    text: str
    tables: frozenset[str]
    """The file's tables and views whose names occur in the text."""

    @property
    def name(self) -> str:
        return f"{self.file}:{self.number}"

    @property
    def is_query(self) -> bool:
        return bool(_QUERY.match(self.text))


def files() -> dict[str, list[Statement]]:
    """Returns the statements of each file."""
    texts = spark_texts("sql-tests/inputs")
    return {file: _statements(file, text) for file, text in texts.items() if _TOPICS.match(file)}


def _statements(file: str, script: str) -> list[Statement]:
    settings = (line.split(",") for line in re.findall(r"^--SET (.*)", script, re.M))
    texts = [*(f"SET {setting}" for line in settings for setting in line), ""]
    for token in _TOKEN.findall(script):
        if token == ";":
            texts.append("")
        else:
            texts[-1] += " " if re.match(r"--|/\*[^+]", token) else token
    statements, tables = [], set()
    for number, text in enumerate(filter(None, map(str.strip, texts)), 1):
        if created := _CREATE.match(text):
            tables.add(created[1].lower())
        words = frozenset(re.findall(r"\w+", text.lower()))
        statements.append(Statement(file, number, text, words & tables))
    return statements


def sample(queries: list[Statement], seed: int) -> list[Statement]:
    """Chooses several queries from each of a few files, because loading a file's tables costs more than a query."""
    chance = random.Random(f"{seed} SQL tests")
    chosen = [query for query in queries if query.file == _ALWAYS]
    for file in chance.sample(sorted({query.file for query in queries} - {_ALWAYS}), _FILES):
        own = [query for query in queries if query.file == file]
        chosen += chance.sample(own, min(len(own), _QUERIES_PER_FILE))
    return chosen

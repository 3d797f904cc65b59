"""Every row of docs/track-record.md names a test that exists."""

from __future__ import annotations

import re
from functools import cache
from pathlib import Path

import pytest

REPO = Path(__file__).resolve().parents[2]
NAME = re.compile(r"\b(?:test_\w+|[A-Z]\w*Test|[a-z]+[A-Z]\w*)\b(?!\.py)")
"""Matches Python test names, Java test classes and Java methods."""


def rows() -> list[list[str]]:
    """Returns the cells of every table row except the headers."""
    lines = (REPO / "docs/track-record.md").read_text(encoding="utf-8").splitlines()
    cells = [line.strip("|").split(" | ") for line in lines if line.startswith("| ")]
    return [row for row in cells if row[-1].strip() != "test"]


@cache
def words_of_all_tests() -> set[str]:
    """Every identifier and word in the tests."""
    here = [
        path
        for folder in ("tests", "conformance", "torture")
        for path in (REPO / folder).glob("*.py")
    ]
    paths = [path for path in here if path != Path(__file__)]
    java = REPO.glob("jvm/*/src/test/java/**/*.java")
    text = "\n".join(path.read_text(encoding="utf-8") for path in [*paths, *java])
    return set(re.findall(r"\w+", text))


@pytest.mark.parametrize("row", rows(), ids=lambda row: row[0].strip()[:60])
def test_the_tests_of_a_fault_are_there(row: list[str]) -> None:
    assert len(row) == 4, row
    files = re.findall(r"\b\w+\.py\b", row[3])
    assert all(list(REPO.glob(f"*/{name}")) for name in files), row[3]
    names = NAME.findall(row[3])
    targets = re.findall(r"make (\w+)", row[3])
    assert files or names or targets
    assert all(f"\n{name}:" in (REPO / "Makefile").read_text() for name in targets), row[3]
    assert not set(names) - words_of_all_tests(), row[3]

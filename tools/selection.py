"""Says which JUnit classes are quick, and which tests belong to a subject.

A test is quick if it needs neither Spark nor QuestDB. Its fixtures show what it needs, so nobody keeps a list.
``tests/harness/fixtures.py`` applies the same rule to pytest.
"""

from __future__ import annotations

import re
from collections.abc import Mapping, Sequence
from dataclasses import dataclass
from fnmatch import fnmatchcase
from pathlib import Path

REPO = Path(__file__).resolve().parents[1]
SERVERS = frozenset({"TestServer", "TestSpark"})
"""The Java classes that start QuestDB and Spark."""


def java_sources() -> dict[str, str]:
    """The source of each class in ``jvm/*/src/test``, by its full name. Fixtures are among them."""
    return {
        ".".join(file.relative_to(root).with_suffix("").parts): file.read_text(encoding="utf-8")
        for root in REPO.glob("jvm/*/src/test/java")
        for file in root.rglob("*.java")
    }


def on_servers(sources: Mapping[str, str]) -> set[str]:
    """The classes whose code names one of :data:`SERVERS`, directly or through other classes."""
    named = {name: _types_in(source) for name, source in sources.items()}
    found: set[str] = set()
    while True:
        starters = SERVERS | {name.rpartition(".")[2] for name in found}
        users = {name for name, types in named.items() if types & starters}
        if users == found:
            return found
        found = users


def _types_in(source: str) -> set[str]:
    code = [line for line in source.splitlines() if not line.lstrip().startswith(("/*", "*", "//"))]
    return set(re.findall(r"\b[A-Z]\w*", "\n".join(code)))


@dataclass(frozen=True)
class Subject:
    """The tests of one part of the product, quick or not."""

    java: Sequence[str]
    """Patterns of classes below ``org.questdbsf``."""
    python: Sequence[str]
    """Patterns of files and folders below ``tests``."""

    def classes(self, sources: Mapping[str, str]) -> set[str]:
        """The subject's classes among these."""
        return {
            name
            for name in sources
            for pattern in self.java
            if fnmatchcase(name, f"org.questdbsf.{pattern}")
        }

    def paths(self) -> list[str]:
        """The subject's arguments for pytest."""
        found = {path for pattern in self.python for path in REPO.glob(f"tests/{pattern}")}
        return sorted(str(path.relative_to(REPO)) for path in found)


SUBJECTS = {
    "writing": Subject(
        java=(
            *(
                "spark.[A-Z]*",
                "spark.write.*",
                "spark.options.*",
                "spark.store.*",
                "spark.checks.*",
            ),
            *("spark.json.*", "spark.deadletter.*", "spark.internals.*"),
            *("spark.query.*", "admission.*", "audit.*", "convert.*", "order.*"),
        ),
        python=("spark/writing",),
    ),
    "reading": Subject(
        java=("read.*", "lexer.*", "sqltext.*", "spark.read.*", "qwp.result.*"),
        python=("spark/reading",),
    ),
    "catalog": Subject(
        java=(
            *("staged.*", "metadata.*", "spark.catalog.*", "spark.staged.*", "spark.overwrite.*"),
            *("spark.merge.*", "spark.query.OutdatedLengthsTest"),
        ),
        python=("spark/catalog",),
    ),
    "monitoring": Subject(
        java=(
            *("spark.monitor.*", "spark.losses.*", "spark.command.*", "spark.sim.*"),
            *("spark.report.*", "status.*"),
        ),
        python=("spark/monitoring",),
    ),
    "json": Subject(
        java=("spark.json.*", "message.*"),
        python=("spark/writing/test_json*.py", "spark/writing/test_*message*.py"),
    ),
    "sender": Subject(
        java=("sender.*", "config.*", "command.*", "deadletter.*"), python=("sender",)
    ),
    "delivery": Subject(
        java=("deliver.*", "ack.*", "reject.*", "net.*", "qwp.*", "sim.*", "spark.OutageTest"),
        python=("**/test_outage.py", "**/test_*refusals.py", "unit/test_frames.py"),
    ),
    "slots": Subject(
        java=("slot.*", "orphan.*", "target.*", "sender.Slot*"),
        python=("unit/test_*slot*.py", "sender/test_drainers.py"),
    ),
    "compat": Subject(java=("spark.PublicApiTest",), python=("compat",)),
}

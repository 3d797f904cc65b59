"""Ways in which a server may differ, and a run of ``questdb-sf verify`` that should notice them."""

from __future__ import annotations

import json
import re
import subprocess
import sys
from functools import reduce
from typing import Any

from tests.harness.altered import Alteration, Refused
from tests.harness.database import QuestDb

VERIFY = (sys.executable, "-m", "questdb_sf.cli", "verify")


def verify(server: str, *features: str) -> tuple[int, dict[str, Any]]:
    """Returns the exit status and the report, in which the features are keyed by name."""
    only = [f"--only={feature}" for feature in features]
    done = subprocess.run(
        [*VERIFY, server, "--json", *only], stdout=subprocess.PIPE, timeout=600, check=False
    )
    report = json.loads(done.stdout)
    report["features"] = {one["name"]: one for one in report.get("features", [])}
    return done.returncode, report


def tables_of(server: QuestDb) -> set[str]:
    return {name for (name,) in server.sql("SELECT table_name FROM tables()")}


def restated(pattern: str, replacement: str) -> Alteration:
    """The server runs something else than it was told to."""
    return Alteration(statement=lambda sql: re.sub(pattern, replacement, sql))


def ignored(pattern: str) -> Alteration:
    """Statements with this pattern succeed, and do nothing."""
    return restated(f"^.*{pattern}.*", "SELECT 1")


def renamed(function: str, column: str) -> Alteration:
    """A function no longer has a column of this name."""
    old_name = restated(rf"\b{column}\b", f"{column}_gone").statement
    return Alteration(statement=lambda sql: old_name(sql) if f"{function}(" in sql else sql)


def refused(words: str, status: int, error: str) -> Alteration:
    """Statements and WebSockets with these words get an error."""

    def statement(sql: str) -> str:
        if words in sql:
            raise Refused(status, error)
        return sql

    return Alteration(statement=statement)


def denied(words: str) -> Alteration:
    return refused(words, 403, "Access denied for alice")


def answered(pattern: str, replacement: str) -> Alteration:
    """The answers to SQL have other words."""
    return Alteration(answer=lambda text: re.sub(pattern, replacement, text))


def calling_itself(release: str) -> Alteration:
    """Also replaces the commit, by which the connector recognizes the test server."""
    return answered(
        r"(?<=Build Information: QuestDB )[^,]+, JDK [^,]+, Commit Hash \w+",
        f"{release}, JDK 25, Commit Hash 0",
    )


def combined(*alterations: Alteration) -> Alteration:
    """Applies the changes of SQL and of its answers in this order."""
    return Alteration(
        statement=lambda sql: reduce(lambda text, one: one.statement(text), alterations, sql),
        answer=lambda body: reduce(lambda text, one: one.answer(text), alterations, body),
    )


def received(old: bytes, new: bytes) -> Alteration:
    """The server takes some bytes of a frame or a read's query for others."""
    assert len(old) == len(new)
    return Alteration(request=lambda message: message.replace(old, new))


def replied(old: bytes, new: bytes) -> Alteration:
    """The server's replies and batches have other bytes."""
    assert len(old) == len(new)
    return Alteration(reply=lambda message: message.replace(old, new))

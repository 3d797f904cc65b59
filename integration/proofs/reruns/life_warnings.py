"""Collects the warnings of all lives, and gives each to the life whose table it is about."""

from __future__ import annotations

import re
import threading
from collections import defaultdict
from typing import Any

WARNINGS = {
    "joined": r"view '\w+_joined' joins table",
    "frozen": r"view '\w+_frozen'",
    "priced": r"[Vv]iew '\w+_priced'",
    "stopped view": (
        r"[Vv]iew '\w+' (is invalid|may be invalid|may show old|can no longer|is behind, because)"
        r"|has not yet been refreshed"
        r"|This change will stop|Materialized views of table '\w+' may be invalid"
    ),
    "short TTL": r"has buckets of",
    "saved history": r"so they were saved in table|makes QuestDB refresh the bucket|They were saved in table",
    "late row": r"may have wrong aggregates in the buckets",
    "gap": r"has not finished (rewriting|replacing)|An earlier write left table",
    "order": r"may be in another order",
    "Parquet": r"were Parquet, and may now have the native format",
    "copied IDs": r"The column sf_row_id .*read from this table",
    "clock change": r"A clock change repeats",
    "no keys": r"No DEDUP UPSERT KEYS are known",
    "omitted column": r"The rows lack the columns",
    "repeated batch": r"Micro-batch \d+ is written to .* again",
    "repair": r"The repair writes the stream's rows",
    "merged keys": r"another row has the same deduplication keys",
    "changed survivors": r"The surviving rows of .* differ",
    "replayed letters": r"Dead letters of the micro-batches .* were replayed",
    "skipped partitions": r"but skipped partitions",
}
"""The names by which a step requires or allows a warning."""
_TABLE = re.compile(r"life\d{5}")


def name_of(warning: str) -> str:
    return next((name for name, words in WARNINGS.items() if re.search(words, warning)), "unknown")


class Inbox:
    """Thread-safe. A warning that names no table belongs to that of its query, or else to the table ``""``."""

    def __init__(self) -> None:
        self._lock = threading.Lock()
        self._table_of_query: dict[str, str] = {}
        self._unread: dict[str, list[str]] = defaultdict(list)

    def on_event(self, event: Any) -> None:
        if named := _TABLE.search(event.message):
            self._table_of_query[event.query_id] = named[0]
        if event.kind == "warning":
            self._put(self._table_of_query.get(event.query_id, ""), event.message)

    def on_python_warning(self, message: Warning | str, category: type[Warning], *_: Any) -> None:
        if category is UserWarning:
            named = _TABLE.search(str(message))
            self._put(named[0] if named else "", str(message))

    def take(self, table: str) -> list[str]:
        with self._lock:
            return self._unread.pop(table, [])

    def _put(self, table: str, warning: str) -> None:
        with self._lock:
            self._unread[table].append(warning)

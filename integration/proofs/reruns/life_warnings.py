"""Collects the warnings of all lives, and gives each to the life whose table it is about."""

from __future__ import annotations

import re
import threading
from collections import defaultdict
from typing import Any

_ANY = r"\w+"
WARNINGS = (
    ("frozen", _ANY, r"view '\w+_frozen'"),
    ("priced", _ANY, r"[Vv]iew '\w+_priced'"),
    ("stopped view", "VIEW_INVALID", ""),
    ("stopped view", "CHANGES_PENDING", r"^Materialized view '"),
    ("stopped view", "VIEW_NOT_CHECKED", r"^Materialized views of table"),
    ("late row", "VIEW_ROWS_LOST", r"buckets that begin from"),
    ("gap", "OVERWRITE_UNFINISHED", r"may lack rows"),
    ("gap", "OVERWRITE_RECOVERED", r"without rows"),
    ("order", "ROW_ORDER_CHANGED", ""),
    ("Parquet", "PARQUET_NOT_RESTORED", ""),
    ("repeated batch", "DELETED_ROWS_MAY_RETURN", r"[Mm]icro-batch \d+"),
    ("repair", "DELETED_ROWS_MAY_RETURN", r"repair"),
    ("changed survivors", "REPAIR_MAY_DIFFER", r"surviving rows of .* differ"),
    ("replayed letters", "REPAIR_MAY_DIFFER", r"were replayed"),
)
"""The names by which a step requires or allows a warning. Each has patterns for the code, and for the view or the
case where the code covers more."""
_TABLE = re.compile(r"life\d{5}")


def name_of(warning: str) -> str:
    """A warning ends with its code in brackets, as Python's do."""
    for name, code, fact in WARNINGS:
        if re.search(rf"\[{code}\]$", warning) and re.search(fact, warning):
            return name
    return "unknown"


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
            table = self._table_of_query.get(event.query_id, "")
            self._put(table, f"{event.message} [{event.warning_code}]")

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

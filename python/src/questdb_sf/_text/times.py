"""Parses and formats times and durations."""

from __future__ import annotations

from collections.abc import Mapping
from datetime import datetime, timedelta, timezone
from typing import Any, Final

from questdb_sf import frames

TIMESTAMP: Final = "timestamp"
"""The display name of the designated timestamp, which has no name on the wire."""

EPOCH = datetime(1970, 1, 1, tzinfo=timezone.utc)
_UNITS = ((86_400, "d"), (3600, "h"), (60, "min"), (1, "s"))
_PER_SECOND = {"TIMESTAMP": 1_000_000, "TIMESTAMP_NANOS": 1_000_000_000, "DATE": 1000}


def moment(text: str) -> datetime:
    """Parses a Java instant or Spark timestamp. Python 3.10 rejects Z, and needs 3 or 6 fractional digits."""
    whole, _, fraction = text.removesuffix("Z").partition(".")
    return datetime.fromisoformat(f"{whole}.{fraction[:6]:0<6}+00:00")


def clock(text: str | None) -> str:
    """A Java instant to the second, ``?`` if it is missing or damaged."""
    try:
        return f"{moment(text or ''):%Y-%m-%d %H:%M:%S} UTC"
    except ValueError:
        return "?"


def ago(text: str | None, now: datetime) -> str:
    """How long ago a Java instant was, ``?`` if it is missing or damaged."""
    try:
        return duration((now - moment(text or "")).total_seconds())
    except ValueError:
        return "?"


def duration(seconds: float) -> str:
    """Two units at most: ``2 h 5 min``, ``41 s``; tenths below ten seconds."""
    if seconds < 10:
        return f"{max(0.0, seconds):.1f} s".replace(".0 s", " s")
    parts: list[str] = []
    left = int(seconds)
    for size, unit in _UNITS:
        count, left = divmod(left, size)
        if count:
            parts.append(f"{count} {unit}")
    return " ".join(parts[:2])


def _iso_time(value: object, kind: str) -> object:
    """Formats a QWP time as ISO text. Other values, and times out of range, are returned unchanged."""
    per_second = _PER_SECOND.get(kind)
    if per_second is None or not isinstance(value, int):
        return value
    seconds, fraction = divmod(value, per_second)
    try:
        whole = EPOCH + timedelta(seconds=seconds)
    except OverflowError:
        return value
    digits = len(str(per_second)) - 1
    return f"{whole:%Y-%m-%dT%H:%M:%S}.{fraction:0{digits}d}Z"


def readable(block: Mapping[str, Any]) -> list[dict[str, Any]]:
    """The rows of a decoded table (as ``frame decode --json`` has it), with times as ISO text."""
    kinds = {c["name"] or frames.DESIGNATED: c["type"] for c in block["columns"]}
    return [
        {
            (TIMESTAMP if name == frames.DESIGNATED else name): _iso_time(value, kinds[name])
            for name, value in row.items()
        }
        for row in block["data"]
    ]

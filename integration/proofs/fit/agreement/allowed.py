"""What must become of a case: the oracle's one rule, and the differences that released defaults demand.

``docs/internals/rare-cases.md`` has the same list. Like the oracle, this imports nothing of the product.
"""

from __future__ import annotations

from collections.abc import Callable, Sequence
from datetime import date
from typing import Any

from integration.proofs.fit import oracle
from integration.proofs.fit.agreement.model import DESIGNATED, Absent, Case, Outcome, Stored, Way

_UNITS = {"s": 10**9, "ms": 10**6, "us": 10**3, "ns": 1}
Outcomes = Sequence[Outcome]


def common(case: Case) -> Outcome:
    """The outcome on every way for which no difference is allowed."""
    return Absent.REFUSED if _is_expired(case) else _outcome(case, case.value)


def _outcome(case: Case, value: Any, zone: str | None = None, unit: int | None = None) -> Outcome:
    series = case.series
    try:
        if series.recorded:
            value = oracle.recorded(value, series.recorded, zone or str(series.table.ntz_zone))
        if series.unit:
            value = oracle.Instant(value * _UNITS[series.unit])
        return Stored(oracle.stored(value, series.type, unit or _UNITS["us"]))
    except oracle.Unfit:
        return Absent.REFUSED


def _is_expired(case: Case) -> bool:
    table = case.series.table
    if table.newest is None:
        return False
    at, newest = (oracle.instant(one, "UTC") for one in (case.value, table.newest))
    return oracle.expired(at, newest, table.ttl_days)


def _lacks_unit(case: Case) -> bool:
    series = case.series
    return isinstance(case.value, int) and series.type in oracle.NANOS and not series.unit


def sender_takes_naive_times_as_utc(way: Way, case: Case) -> Outcomes:
    """The sink takes them, and dates, in the zone that a TIMESTAMP_NTZ column has recorded."""
    naive = isinstance(case.value, date) and getattr(case.value, "tzinfo", None) is None
    applies = way.is_sender and naive and case.series.recorded == "TIMESTAMP_NTZ"
    return [_outcome(case, case.value, zone="UTC")] if applies else []


def sender_counts_expired_rows(way: Way, case: Case) -> Outcomes:
    """The sink refuses them, and a replay keeps their letters. After an outage nobody can catch an error."""
    if not way.is_sender or way.passage == "replay" or not _is_expired(case):
        return []
    return [Absent.COUNTED] if way.passage == "direct" else [Absent.COUNTED, Absent.REFUSED]


def sender_reads_integers_in_the_columns_unit(way: Way, case: Case) -> Outcomes:
    """Microseconds hold for the format, the ``timestamp`` of ``write()``, and a replay, which knows no writer."""
    by_sender = way.is_sender and way.passage != "replay"
    applies = by_sender and _lacks_unit(case) and case.series.column != DESIGNATED
    return [_outcome(case, case.value, unit=oracle.NANOS[case.series.type])] if applies else []


def catalog_reads_integers_as_nanoseconds(way: Way, case: Case) -> Outcomes:
    """Only in a TIMESTAMP_NS column, which it shows as such a number. The oracle still refuses a forgotten unit."""
    applies = way.entry == "catalog" and _lacks_unit(case) and case.series.type == "TIMESTAMP_NS"
    return [_outcome(case, case.value, unit=1)] if applies else []


def json_guesses_the_unit_of_integers(way: Way, case: Case) -> Outcomes:
    """It takes the unit that gives a time between 1973 and 2286, and refuses the number if none does."""
    if way.entry != "json" or not _lacks_unit(case):
        return []
    readings = (case.value * unit for unit in _UNITS.values())
    recent = [oracle.Instant(nanos) for nanos in readings if 10**17 <= nanos < 10**19]
    return [_outcome(case, recent[0]) if recent else Absent.REFUSED]


def json_takes_times_without_an_offset(way: Way, case: Case) -> Outcomes:
    """They are in the session's zone. A column of text refuses them."""
    if way.entry != "json" or case.series.json != "TIMESTAMP" or not isinstance(case.value, str):
        return []
    if _time_in(case.value, None) or not (
        at := _time_in(case.value, case.series.table.session_zone)
    ):
        return []
    return [_outcome(case, at)]


def _time_in(text: str, zone: str | None) -> oracle.Instant | None:
    try:
        return oracle.time_in_text(text, zone)
    except oracle.Unfit:
        return None


def row_may_store_none_as_zero(way: Way, case: Case) -> Outcomes:
    """Only in a column that has no null, under ``nulls_*=zero``. The other ways refuse the row."""
    if way.entry != "row" or case.value is not None or case.series.type not in oracle.WITHOUT_NULL:
        return []
    return [Absent.REFUSED, _outcome(case, False)]


def sender_rejects_numbers_for_text(way: Way, case: Case) -> Outcomes:
    """The sink takes them if ``column_types`` names the text type, as these writes do."""
    applies = way.is_sender and isinstance(case.value, int) and case.series.type in oracle.TEXTS
    return [Absent.REFUSED] if applies else []


def write_reads_a_named_long256_backwards(way: Way, case: Case) -> Outcomes:
    """Arrow's ``binary(32)`` with LONG256 in ``types`` has its least significant byte first."""
    series = case.series
    fixed = str(series.arrow) == "fixed_size_binary[32]"
    applies = way.entry == "write" and series.named and series.type == "LONG256" and fixed
    return [_outcome(case, case.value[::-1])] if applies else []


DIFFERENCES: Sequence[Callable[[Way, Case], Outcomes]] = (
    sender_takes_naive_times_as_utc,
    sender_counts_expired_rows,
    sender_reads_integers_in_the_columns_unit,
    catalog_reads_integers_as_nanoseconds,
    json_guesses_the_unit_of_integers,
    json_takes_times_without_an_offset,
    row_may_store_none_as_zero,
    sender_rejects_numbers_for_text,
    write_reads_a_named_long256_backwards,
)
"""Each gives the outcomes that replace the common one, or none where it does not apply."""


def outcomes(way: Way, case: Case) -> Outcomes:
    """What may become of a case on a way."""
    return next(filter(None, (one(way, case) for one in DIFFERENCES)), None) or [common(case)]

"""The suite: series of values by topic. A Spark job costs far more than a column, so most share a table."""

from __future__ import annotations

import itertools
import random
from collections.abc import Iterator
from datetime import date, datetime, timedelta, timezone
from decimal import Decimal
from ipaddress import IPv4Address
from typing import Any
from uuid import UUID
from zoneinfo import ZoneInfo

import numpy as np
import pandas as pd
import pyarrow as pa

from integration.proofs.fit.agreement.model import DESIGNATED, WAYS, Given, Series, Table

UTC = timezone.utc
NEW_YORK = "America/New_York"
PLAIN = Table("plain", session_zone="Asia/Kolkata")
"""Its session is not in UTC, so that a zone which leaks into a value shows."""
_TEXT, _LONG, _DOUBLE = pa.string(), pa.int64(), pa.float64()
_INSTANT, _LOCAL = pa.timestamp("us", "UTC"), pa.timestamp("us")
_SECONDS = 1_767_605_400


def _ttls() -> Iterator[Series]:
    now, hour, day = datetime.now(UTC), timedelta(hours=1), timedelta(days=1)
    ages = (hour, 30 * day, 7 * day - hour, 9 * day, 400 * day, 2 * hour)
    live = Table("ttl_live", newest=now)
    yield Series(live, DESIGNATED, "TIMESTAMP", _INSTANT, [now - age for age in ages])
    # The TTL counts from the newest row, not from the clock. At midnight, the server's edge is exact too.
    first_kept = datetime(2024, 1, 13, tzinfo=UTC)
    history = Table("ttl_history", newest=first_kept + 7 * day)
    steps = (-timedelta(microseconds=1), timedelta(0), -90 * day, 6 * day)
    yield Series(history, DESIGNATED, "TIMESTAMP_NS", _INSTANT, [first_kept + s for s in steps])


def _lengths() -> Iterator[Series]:
    table = Table("recorded", ntz_zone="UTC")
    texts = ["ETH", "", "exact", "longer", "cut       ", "é😀漢", "😀" * 5, "😀" * 6, " a", None]
    yield Series(table, "char_5", "VARCHAR", _TEXT, texts, recorded="CHAR(5)")
    yield Series(table, "varchar_5", "VARCHAR", _TEXT, texts, recorded="VARCHAR(5)")
    yield Series(table, "symbol_5", "SYMBOL", _TEXT, texts[:5], recorded="CHAR(5)")
    yield Series(table, "number_3", "VARCHAR", _LONG, [12, 123, 1234], recorded="CHAR(3)")


def _recorded_times() -> Iterator[Series]:
    days = [date(2026, 1, 5), date(1969, 12, 31), None]
    local = [datetime(2026, 1, 5), datetime(2026, 7, 5, 9, 30), datetime(2026, 3, 8, 2, 30)]
    for name, zone in (("recorded", "UTC"), ("recorded_zone", NEW_YORK)):
        # Sender has no session, so an instant means the same to it only where session and column share a zone.
        table = Table(name, session_zone=zone, ntz_zone=zone)
        instants = [one.replace(tzinfo=ZoneInfo(zone)) for one in local[:2]]
        sources: dict[str, tuple[Any, list[Any]]] = {
            "date": (pa.date32(), days),
            "local": (_LOCAL, local),
            "instant": (_INSTANT, instants),
            "text": (_TEXT, [one.isoformat() for one in instants]),
        }
        for kind, (source, (arrow, values)) in itertools.product(
            ("DATE", "TIMESTAMP_NTZ"), sources.items()
        ):
            if kind != "DATE" or zone == "UTC" or source in ("date", "local"):
                column = f"{source}_to_{kind.lower()}"
                yield Series(table, column, "TIMESTAMP", arrow, values, recorded=kind)


def _mixed() -> Iterator[Series]:
    def of(arrow: Any, column: str, kind: str, *values: Any) -> Series:
        return Series(PLAIN, column, kind, arrow, values)

    def floats(*objects: Any) -> list[Given]:
        return [Given(float(one), one) for one in objects]

    def decimals(*objects: Any) -> list[Given]:
        return [Given(Decimal(one), one) for one in objects]

    yield of(_DOUBLE, "integer_first", "DOUBLE", *floats(20, 20.5, 21))
    yield of(_DOUBLE, "float_first", "DOUBLE", *floats(20.5, 20))
    yield of(_DOUBLE, "whole_floats", "LONG", *floats(20, 21.0, 21.5, 22))
    scales = decimals(100, Decimal("1.5"), Decimal("2.25"), Decimal("1E+3"), Decimal("-0.001"))
    yield of(pa.decimal128(18, 3), "mixed_scales", "DECIMAL(18,3)", *scales)
    rounded = decimals(Decimal("1.5"), Decimal("1.0005"), Decimal("2.2500"))
    yield of(pa.decimal128(18, 4), "scale_too_fine", "DECIMAL(18,3)", *rounded)
    scalars = floats(np.int8(-3), np.float32(0.5), np.uint64(2**40), np.float64(0.1), 7)
    yield of(_DOUBLE, "numpy_numbers", "DOUBLE", *scalars)
    integers = [Given(int(one), one) for one in (np.int16(-3), 2**53 + 1, np.uint32(2**32 - 1))]
    yield of(_LONG, "numpy_integers", "LONG", *integers)
    nulls = [Given(None, one) for one in (pd.NA, None, pd.NaT, np.datetime64("NaT", "us"))]
    yield of(_LONG, "missing_numbers", "LONG", nulls[0], 1, nulls[1], 2)
    yield of(_TEXT, "missing_texts", "VARCHAR", "a", nulls[0], Given("b", np.str_("b")))
    at = datetime(2026, 1, 5, tzinfo=UTC)
    times = (at.date(), np.datetime64("2026-01-05"), pd.Timestamp(at), datetime(2026, 1, 5))
    yield of(_INSTANT, "mixed_times", "TIMESTAMP", *(Given(at, one) for one in times), *nulls[2:])
    book = [[1.5, 2.0], [3.0, 4.0]]
    matrix = pa.list_(pa.list_(_DOUBLE))
    yield of(matrix, "empty_side", "DOUBLE[][]", book, Given([], []), Given([[5.0]], [[5]]))
    yield of(matrix, "empty_side_first", "DOUBLE[][]", [], book, None)


def _without_null() -> Iterator[Series]:
    """In ``row()``, the rows of each series leave out the other columns, which must not get them refused."""
    table = Table("without_null")
    yield Series(table, "numpy_flag", "BOOLEAN", pa.bool_(), [Given(True, np.True_), False])
    yield Series(table, "null_flag", "BOOLEAN", pa.bool_(), [True, None])
    yield Series(table, "null_short", "SHORT", pa.int16(), [1, None])


def _spellings() -> Iterator[Series]:
    with_offset = [
        *("2026-01-05T09:00:00Z", "2026-01-05 09:00:00Z", "2026-01-05t09:00:00z"),
        *("2026-01-05 09:00:00 UTC", "2026-01-05 09:00:00 GMT", "2026-01-05T09:00Z"),
        *("2026-01-05T09:00:00+01", "2026-01-05T09:00:00-0330", "2026-01-05 09:00:00.5 +05:45"),
        *("2026-01-05T09:00:00,25Z", "2026/01/05 09:00:00Z", "20260105T090000Z"),
        *("2026-01-05T09:00:00+01:00[Europe/Paris]", "2026-01-05 09:00:00 +0100 CET"),
        "2026-01-05T09:00:00.123456000000Z",
    ]
    without = ["2026-01-05T09:00:00", "2026-01-05 09:00", "2026-01-05"]
    wrong = ["2026-01-05 09:00:00 CST", "05/01/2026 09:00Z", "2026-02-30 09:00:00Z"]
    texts = [*with_offset, *without, *wrong]
    yield Series(PLAIN, "spelled", "TIMESTAMP", _TEXT, texts, json="TIMESTAMP")
    designated = Table("spelled", session_zone=PLAIN.session_zone)
    yield Series(designated, DESIGNATED, "TIMESTAMP", _TEXT, texts, json="TIMESTAMP")


def _epochs() -> Iterator[Series]:
    numbers = [*(_SECONDS * 1000**power for power in range(4)), _SECONDS * 10**9 + 1, 5, 0]
    for kind in ("TIMESTAMP", "TIMESTAMP_NS"):
        name = f"epoch_{kind.lower()}"
        yield Series(PLAIN, name, kind, _LONG, numbers, json="TIMESTAMP")
        yield Series(Table(name), DESIGNATED, kind, _LONG, numbers, json="TIMESTAMP")
        millis = [_SECONDS * 1000 + 1, 5]
        yield Series(PLAIN, f"{name}_ms", kind, _LONG, millis, json="TIMESTAMP", unit="ms")


def _nanoseconds() -> Iterator[Series]:
    texts = [f"2026-01-05T09:00:00.{digits}Z" for digits in ("123456", "123456789", "0000001")]
    objects = [Given(text, pd.Timestamp(text)) for text in texts]
    for kind in ("TIMESTAMP_NS", "TIMESTAMP"):
        name = f"nanos_{kind.lower()}"
        yield Series(PLAIN, name, kind, _TEXT, texts, json="TIMESTAMP")
        yield Series(Table(name), DESIGNATED, kind, _TEXT, objects, json="TIMESTAMP")
    scalars = [Given(text, np.datetime64(text[:-1])) for text in texts]
    yield Series(PLAIN, "nanos_numpy", "TIMESTAMP_NS", _TEXT, scalars, json="TIMESTAMP")


def _byte_orders() -> Iterator[Series]:
    """No value here reads the same with its bytes, words or axes in another order."""
    key, wide = UUID("00112233-4455-6677-8899-aabbccddeeff"), bytes(range(1, 33))
    yield Series(PLAIN, "uuid_text", "UUID", _TEXT, [str(key), str(key).upper()])
    yield Series(PLAIN, "uuid_object", "UUID", _TEXT, [Given(str(key), key)])
    yield Series(PLAIN, "long256_text", "LONG256", _TEXT, [f"0x{wide.hex()}", "0x0102"])
    for kind, value in (("UUID", key.bytes), ("LONG256", wide)):
        widths = {"bytes": pa.binary(), "fixed": pa.binary(len(value))}
        for (width, arrow), named in itertools.product(widths.items(), (False, True)):
            column = f"{kind.lower()}_{width}{'_named' * named}"
            yield Series(PLAIN, column, kind, arrow, [value], named=named)
    addresses = ["10.1.2.3", "192.168.0.254"]
    yield Series(PLAIN, "ip_text", "IPv4", _TEXT, addresses)
    yield Series(PLAIN, "ip_object", "IPv4", _TEXT, [Given(a, IPv4Address(a)) for a in addresses])
    hashes = {
        "6c": "u33dc1",
        "12c": "u33dc1v0k9bz",
        "7b": "1101000",
        "59b": f"{0x4123456789ABCDE:b}",
    }
    for size, text in hashes.items():
        yield Series(PLAIN, f"geohash_{size}", f"GEOHASH({size})", _TEXT, [text])
    digits = "1234567890" * 8
    halves = [Decimal(f"{sign}{digits[:28]}.{digits[3:13]}") for sign in ("", "-")]
    yield Series(PLAIN, "decimal128", "DECIMAL(38,10)", pa.decimal128(38, 10), halves)
    quarters = [Given(text, Decimal(text)) for text in (digits[:76], f"-{digits[:50]}")]
    yield Series(PLAIN, "decimal256", "DECIMAL(76,0)", _TEXT, quarters)
    grid = np.arange(1.0, 7.0).reshape(2, 3) / 7
    layouts = (grid, grid.T, grid.astype(">f8"), grid[:, ::-1])
    matrix = pa.list_(pa.list_(_DOUBLE))
    yield Series(PLAIN, "layouts", "DOUBLE[][]", matrix, [Given(a.tolist(), a) for a in layouts])
    cube = np.arange(1.0, 25.0).reshape(2, 3, 4).tolist()
    yield Series(PLAIN, "cube", "DOUBLE[][][]", pa.list_(matrix), [cube])


def _messages() -> Iterator[Series]:
    printed = [f"{number:.17g}" for number in (0.1, 19.99, -1.1e-7)]
    others = ["19.99", "0.30000000000000001", "9007199254740993"]
    yield Series(PLAIN, "digits_17", "DOUBLE", _TEXT, [*printed, *others], json="DOUBLE")
    yield Series(PLAIN, "bid", "DOUBLE", _DOUBLE, [1.5], twin=99.0)


def _widened() -> Iterator[Series]:
    yield Series(PLAIN, "to_text", "VARCHAR", _TEXT, ["17", "A17"], narrow="LONG")
    yield Series(PLAIN, "to_long", "LONG", _LONG, [17, 2**40], narrow="INT")
    yield Series(PLAIN, "to_double", "DOUBLE", _DOUBLE, [17.0, 17.5], narrow="LONG")


TOPICS = (
    *(_ttls, _lengths, _recorded_times, _mixed, _without_null, _spellings),
    *(_epochs, _nanoseconds, _byte_orders, _messages, _widened),
)


def plan(seed: int, cases: int | None = None) -> list[Series]:
    """Draws a series of each topic, and again, until values times ways make so many cases. By default all series."""
    chance = random.Random(seed)
    topics = [list(topic()) for topic in TOPICS]
    drawn: list[Series] = []
    for one_of_each in itertools.zip_longest(*(chance.sample(t, len(t)) for t in topics)):
        drawn += filter(None, one_of_each)
        if cases and len(WAYS) * sum(len(series.values) for series in drawn) >= cases:
            break
    return drawn

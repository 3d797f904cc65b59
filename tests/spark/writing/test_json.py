"""The sink parses JSON messages: each gives its exact row, or one dead letter that can be corrected."""

import base64
import gzip
import json
import random
import re
from datetime import datetime, timedelta, timezone
from decimal import Context, Decimal

import pytest

from questdb_sf import dead_letters
from questdb_sf.spark import plan
from tests.harness.pages import block
from tests.harness.server import REPOSITORY
from tests.harness.spark import finish, metric, write_stream

pytestmark = pytest.mark.spark

AT = 1_767_250_800_000_000
CLEAN = '{"at": "2026-01-01T07:00:00Z", "city": "Zürich", "fare": 12.5}'
ROW = [AT, "Zürich", 12.5]
SEED = 42


@pytest.fixture
def options(spark, server, table, tmp_path):
    spark.conf.set("spark.sql.session.timeZone", "Europe/Paris")
    yield {
        "addr": server.addr,
        "table": table,
        "json_column": "value",
        "json_schema": "at TIMESTAMP, city STRING, fare DOUBLE",
        "timestamp": "at",
        "create_table": "on",
        "on_row_error": "dead_letter",
        "dead_letter_dir": str(tmp_path / "letters"),
    }
    spark.conf.set("spark.sql.session.timeZone", "UTC")


def encoded(message):
    return message.encode() if isinstance(message, str) else message


def frame(spark, messages):
    cells = ",".join("-" if m is None else encoded(m).hex() for m in messages)
    numbered = spark.sql(f"SELECT posexplode(split('{cells}', ',')) AS (n, hex)")
    return numbered.selectExpr("unhex(nullif(hex, '-')) AS value", "n")


def save(rows, options):
    rows.write.format("questdb-sf").mode("append").options(**options).save()


def stored(server, table, columns='"at"::LONG, city, fare'):
    server.await_applied(table)
    rows = server.sql(f"SELECT n, {columns} FROM {table}")
    assert len({row[0] for row in rows}) == len(rows)
    return {n: values for n, *values in rows}


def letters(options):
    files = dead_letters.find(options["dead_letter_dir"])
    lines = [line for file in files for line in dead_letters.show(file)]
    return sorted(lines, key=lambda line: line["row"]["n"])


def original(letter):
    text = letter["row"]["value"]
    return base64.b64decode(text["not_utf8_base64"]) if isinstance(text, dict) else text.encode()


def replay(options, edit=str):
    for letter in dead_letters.find(options["dead_letter_dir"]):
        letter.file.write_text(edit(letter.file.read_text("utf-8")), "utf-8")
    outcomes = dead_letters.replay(options["dead_letter_dir"], options["addr"])
    return [why for outcome in outcomes for why in outcome.left]


ORDINARY = [
    CLEAN,
    CLEAN.encode("utf-8-sig"),
    CLEAN.encode("utf-16"),
    json.dumps(json.loads(CLEAN), indent="\t").replace("\n", "\r\n") + "\r\n",
    '{"FARE": "12.50", "x": {"at": [1, NaN]}, "City": "Zürich", "At": "2026-01-01 08:00"}',
    '{"at": 1767250800000, "city": "Zürich", "fare": 125e-1, "\\ud83d\\ude00": -Infinity}',
]
BAD = [
    (CLEAN.replace("12.5", '"12,5"'), "fare", "'12,5' is not a number"),
    (CLEAN.replace("12.5", "true"), "fare", "true is not a number"),
    (CLEAN.replace("12.5", "9007199254740993"), "fare", "more digits"),
    (CLEAN.replace("12.5", "Infinity"), "fare", "sentinel_values"),
    (CLEAN.replace("12.5", '1, "fare": 2'), "fare", "'fare' is repeated"),
    (CLEAN.replace("ü", "\\ud83d"), "city", "surrogate"),
    (CLEAN.replace("00Z", "00.0000001Z"), "at", "lose precision"),
    ('{"at": "03/02/2026"}', "at", "ambiguous"),
    ('{"at": "2026-10-25T02:30:00"}', "at", "ambiguous in Europe/Paris"),
    ('{"at": 2026}', "at", "timestamp_units"),
    ('{"time": 1767250800}', "at", "missing"),
    ('{"at": 17672', "value", "ends too early"),
    (CLEAN.replace('"city"', "“city”"), "value", "“"),
    (CLEAN.encode("latin-1"), "value", "not UTF-8 at byte 42"),
    (b"\0\0\0\0\7" + CLEAN.encode(), "value", "schema registry"),
    (gzip.compress(CLEAN.encode()), "value", "gzip"),
    (f"{CLEAN}\n{CLEAN}", "value", "more text"),
    (f"[{CLEAN}]", "value", "an array"),
    ('{"x":' + "[" * 5000, "value", "limit"),
]
SKIPPED = [None, "", " \t\r", "\ufeff"]


def test_a_stream_takes_ordinary_forms_and_skips_tombstones(
    spark, server, table, options, tmp_path
):
    rows = frame(spark, [*ORDINARY, *SKIPPED])
    rows.write.parquet(str(tmp_path / "in"))
    source = spark.readStream.schema(rows.schema).parquet(str(tmp_path / "in"))
    query = write_stream(source, tmp_path / "checkpoint", options, availableNow=True)
    finish(query)
    assert list(stored(server, table).values()) == [ROW] * len(ORDINARY)
    assert [metric(query, name) for name in ("tombstones_skipped", "rows_dropped")] == [4, 0]


def test_a_letter_has_the_true_reason_and_is_sent_once_corrected(spark, server, table, options):
    save(frame(spark, [message for message, _, _ in BAD]), options)
    saved = letters(options)
    for letter, (message, column, reason) in zip(saved, BAD, strict=True):
        assert (original(letter), letter["column"]) == (encoded(message), column)
        assert reason in letter["reason"]
    assert len(replay(options)) == len(BAD)

    forms = [
        form if isinstance(form, str) else {"not_utf8_base64": base64.b64encode(form).decode()}
        for form in ORDINARY
    ] + [json.loads(CLEAN)]
    saved[0]["row"]["fare"] = 12.5
    for n, letter in enumerate(saved[1:]):
        letter["row"]["value"] = forms[n % len(forms)]
    assert replay(options, lambda _: "\n".join(map(json.dumps, saved))) == []
    assert list(stored(server, table).values()) == [ROW] * len(BAD)


def test_a_replay_skips_a_blank_message_unless_its_row_has_fields(spark, server, table, options):
    save(frame(spark, [CLEAN, "oops", "oops"]), options)
    blank, filled = letters(options)
    blank["row"]["value"] = ""
    filled["row"] |= {"value": " ", "fare": 1}
    (reason,) = replay(options, lambda _: "\n".join(map(json.dumps, (blank, filled))))
    assert "blank" in reason
    assert stored(server, table) == {0: ROW}


def test_without_dead_letters_a_bad_message_fails_the_write(spark, options):
    with pytest.raises(Exception, match=r"VALUE_INVALID: row 2 .* field 'fare': text '12,5'"):
        save(frame(spark, [CLEAN, BAD[0][0]]), options | {"on_row_error": "fail"})


def test_options_plan_and_replay_treat_fields_as_columns(spark, server, table, options):
    del options["table"]
    options |= {
        "json_schema": "`to` STRING, m STRUCT<at TIMESTAMP, `a-b` STRING>, old TIMESTAMP, value DOUBLE",
        "table_column": "to",
        "timestamp": "m.at",
        "column_names": "clean",
        "symbols": "m.a-b",
        "column_types": "m.at TIMESTAMP_NS",
        "timestamp_units": "old ms",
        "decimals_double": "value",
    }
    nested = {"at": "2026-01-01 08:00:00.000000001", "A-B": "x"}
    message = json.dumps({"to": table, "M": nested, "old": -5, "value": "0.100000000000000001"})
    rows = frame(spark, [message, message + "oops"]).selectExpr("n", "string(value) AS value")
    assert [f"{c.name} {c.questdb_type}" for c in plan(rows, options).columns] == [
        *("n INT", "m_at TIMESTAMP_NS", "m_a_b SYMBOL", "old TIMESTAMP", "value DOUBLE")
    ]
    save(rows, options)
    assert replay(options, lambda text: text.replace("oops", "")) == []
    expected = [AT * 1000 + 1, "x", -5000, 0.1]
    assert stored(server, table, "m_at::LONG, m_a_b, old::LONG, value") == {
        0: expected,
        1: expected,
    }


def test_the_catalog_creates_and_fills_a_table_from_messages(spark, server, table, options):
    spark.conf.set("spark.sql.catalog.parsed", "org.questdbsf.spark.QuestDbCatalog")
    spark.conf.set("spark.sql.catalog.parsed.addr", server.addr)
    rows, parsing = frame(spark, [CLEAN] * 2), {k: v for k, v in options.items() if "json" in k}
    first, second = (
        rows.where(f"n = {n}").writeTo(f"parsed.{table}").options(**parsing) for n in (0, 1)
    )
    with pytest.raises(Exception, match=r"CONFIG_MISSING.*needs timestamp"):
        first.create()
    first.option("timestamp", "at").create()
    second.append()
    assert stored(server, table) == {0: ROW, 1: ROW}


def damaged(draw):
    ride = {"at": AT // 1000, "seen": "2026-01-01T07:00:00Z", "city": 'é "😀"', "x": [{"y": None}]}
    ride |= {"fare": draw.random() * 100, "id": draw.getrandbits(63)}
    text = json.dumps(
        dict(draw.sample([*ride.items()], len(ride))), ensure_ascii=draw.random() < 0.5
    )
    message = bytearray(text.encode())
    for _ in range(draw.choice((1, 1, 2))):
        at, other = draw.randrange(len(message)), draw.randrange(len(message))
        mark = bytes([draw.choice(b'"\\{}[],:-.e0159 ')])
        new = draw.choice((b"", mark, mark, draw.randbytes(1), message[other : other + 12]))
        message[at : at + draw.choice((0, 1, 1, 1, 8))] = new
    return bytes(message)


def is_a_printed_double(number):
    digits = Context(prec=len(number.normalize(Context(prec=99)).as_tuple().digits))
    return number in (Decimal(repr(float(number))), digits.create_decimal(float(number)))


def judged(message):
    """The row by Python's json and decimal. Raises if there must be none. A cell that it cannot judge is ``...``."""
    pairs = json.loads(message.decode(), parse_float=Decimal, object_pairs_hook=tuple)
    assert isinstance(pairs, tuple)
    names = ("at", "seen", "city", "fare", "id")
    found = [
        [value for key, value in pairs if key == name]
        or [value for key, value in pairs if key.lower() == name]
        or [None]
        for name in names
    ]
    (at,), (seen,), (city,), (fare,), (number,) = found
    (seconds,) = [s for power in range(4) if 10**8 <= (s := Decimal(at) / 1000**power) < 10**10]
    assert seconds * 10**6 % 1 == 0
    assert fare is None or is_a_printed_double(Decimal(fare))
    assert number is None or (abs(Decimal(number)) < 2**63 and Decimal(number) % 1 == 0)
    if re.fullmatch(r"\d{4}-\d\d-\d\dT\d\d:\d\d:\d\dZ", str(seen)):
        since = datetime.fromisoformat(seen[:-1] + "+00:00") - datetime.fromtimestamp(
            0, timezone.utc
        )
        seen = since // timedelta(microseconds=1)
    elif seen is not None:
        seen = ...
    city = city.encode().decode() if isinstance(city, str) else city and ...
    return [int(seconds * 10**6), seen, city, fare and float(fare), number and int(number)]


@pytest.mark.oldest_spark
def test_each_damaged_message_gives_its_right_row_or_one_letter(spark, server, table, options):
    draw = random.Random(SEED)
    messages = [damaged(draw) for _ in range(2000)]
    rows = frame(spark, messages).selectExpr("*", "timestamp_seconds(n) AS ts")
    options["json_schema"] = (
        "at TIMESTAMP NOT NULL, seen TIMESTAMP, city STRING, fare DOUBLE, id LONG"
    )
    save(rows, options | {"timestamp": "ts"})
    found, saved = stored(server, table, '"at"::LONG, seen::LONG, city, fare, id'), letters(options)
    assert sorted([*found, *(letter["row"]["n"] for letter in saved)]) == [*range(len(messages))]
    assert min(len(found), len(saved)) > len(messages) / 10
    assert all(original(letter) == messages[letter["row"]["n"]] for letter in saved)
    for n, message in enumerate(messages):
        try:
            expected = judged(message)
        except (ValueError, TypeError, ArithmeticError, AssertionError):
            assert n not in found, (SEED, message)
            continue
        assert n in found or ... in expected, (SEED, message)
        for cell, wanted in zip(found.get(n, expected), expected, strict=True):
            assert wanted in (cell, ...), (SEED, message)


def test_the_kafka_page_transforms_rows_and_keeps_bad_messages(spark, server, table, options):
    skipped = CLEAN.replace("Zürich", "Test")
    bad = ["{", f"{skipped},{CLEAN}", skipped + CLEAN]
    rows = frame(spark, [CLEAN, skipped, *bad])
    names = {"messages": rows.selectExpr("*", "'rides' AS topic")}
    exec(block(REPOSITORY / "docs/sources.md", "sf.get_json_object"), names)
    save(names["messages"], options)
    assert stored(server, table, "city, source") == {0: ["Zürich", "RIDES"]}
    assert sorted(original(letter).decode() for letter in letters(options)) == bad

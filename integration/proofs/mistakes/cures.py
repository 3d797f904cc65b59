"""The advice that changes a table, a mode or a parser, with the rows that must result.

The proof follows each cure in all its contexts, and the everyday test in the first.
"""

from __future__ import annotations

import re
from typing import Any

from integration.proofs.mistakes.follow import MICROS, STORE, TIMES, Cure
from integration.proofs.mistakes.job import Job
from integration.proofs.mistakes.neighbours import Neighbours
from integration.proofs.mistakes.steps import (
    converts,
    edits,
    gives_key,
    no_statement,
    reading,
    removes,
    replays_after,
    runs,
    sets,
)

STREAMS = "stream store toTable"
FORMAT = "batch stream store foreachBatch"
ALL = f"{FORMAT} toTable"
CONFLICT, MISSING, MISMATCH = "CONFIG_CONFLICT", "CONFIG_MISSING", "TABLE_MISMATCH"
VALUE, TYPE, UNSUPPORTED = "VALUE_INVALID", "TYPE_UNSUPPORTED", "SPARK_UNSUPPORTED"

IDS = [0, 1, 2, 3]
ONCE = {"exactly_once": "on"}
DIRECT = {"atomic": "off"}
VERSION = {"txnAppId": "job", "txnVersion": "1"}
ROW_IDS = {"sf_row_id": ...}
LATER_ROWS = {"ts": TIMES[1:], "id": IDS[1:]} | ROW_IDS
NO_KEYS = "[NO_DEDUP_KEYS]"
NEW_TABLE = r"a new table with .*?(timestamp=.* and exactly_once=on)"
JSON = {"json_column": "value", "json_schema": "v LONG"}
MESSAGES = {"value": "to_json(named_struct('v', id))"}
COUNTS = {"count": 4 * [1]}
WIDE = {"v": f"if(id = 3, {2**40}, id)"}
STORED_WIDE = {"v": [0, 1, 2, 2**40]}
HALVES = {"v": "id + 0.5D"}
STORED_HALVES = {"v": [number + 0.5 for number in IDS]}
MAP = {"v": "map('a, b', id)"}
STORED_MAP = {"v": [f'{{"a, b":{number}}}' for number in IDS]}
SECONDS = [time[:20] + "000000Z" for time in TIMES]

LOCAL_DAY = ("2023-12-31T18:30", "2024-01-01T18:30")
DYNAMIC = {"partition_overwrite_mode": "dynamic"}

SET = sets(r"[Ss]et (\w+)=(\w+)")
NOT_ONCE = removes(r"[Rr]emove (exactly_once)")
ENABLE_KEYS = runs(r"run (ALTER TABLE \S+ DEDUP .*?\))")
ADD_ROW_ID = [runs(r"run (ALTER .*? UUID)"), runs(r"and then (ALTER .*?\))")]
USE_ACK = [sets(r"Use (commit_on)=(\w+)"), removes(r"and remove ([\w, ]+)")]
WIDEN = runs(r"run (ALTER .*? TYPE \w+)")
UPDATE = edits(r'se outputMode\("(update)"\)', "mode")
APPEND = edits(r'has a watermark, use outputMode\("(\w+)"\)', "mode")
UPDATE_KEYS = sets(r"(?:with|use|needs) (update_keys)", "id")
TO_TIME = r"convert it with (\S+\(.*? AS \S+\))"
NO_UNIT = removes(r"needs no (timestamp_unit)")
NO_SLOTS = removes(r"Remove (.*?) from this write")
LETTERS = [sets(r"set `(on_row_error)=(\w+)`"), sets(r"and `(dead_letter_dir)`", "{work}/letters")]


def counted(rows: Any) -> Any:
    return rows.groupBy("ts", "id").count()


def counted_until_final(rows: Any) -> Any:
    return counted(rows.withWatermark("ts", "0 seconds"))


def sends_rest(job: Job, _: str) -> None:
    """Adds a micro-batch with all rows but the first, which the job has written before the cure."""
    job.shape = lambda rows: rows
    job.feed.add({"id": number} for number in IDS[1:])


def moves_to_new_table(job: Job, settings: str) -> None:
    """Keeps the checkpoint, so the new table gets only later rows."""
    job.options |= dict(re.findall(r"(\w+)=(\w+)", settings))
    job.table += "_new"
    job.name_in_catalog += "_new"
    job.neighbours = Neighbours(job.server, job.table)


def passes_watermark(job: Job, _: str) -> None:
    job.feed.add([{"id": 100}])


def names_its_rows(job: Job) -> None:
    job.partitioning = ()
    del job.options["partition_overwrite_mode"]
    job.options["replaceWhere"] = "id IN (0, 1, 2, 3) AND to_date(ts) = '2024-01-01'"


def one_ticker(context: str) -> Cure:
    words = r"also delete the rows with other values of id\. .* set replaceWhere to a condition"
    return Cure(
        f"some tickers with partitionBy in {context}",
        context,
        MISMATCH,
        [no_statement, reading(words, names_its_rows)],
        DYNAMIC,
        table=[],
        mode="overwrite",
        calls={"partitioning": ["id"]},
    )


def removes_version(job: Job, *keys: str) -> None:
    for key in keys:
        del job.options[key]


_EXACTLY_ONCE = (
    Cure(
        "a version in an overwrite",
        "batch foreachBatch",
        CONFLICT,
        [reading(r"(\w+) and (\w+) apply only .* Remove them from an overwrite", removes_version)],
        VERSION | DYNAMIC,
        table=[],
        keyed=False,
        mode="overwrite",
        replaces=LOCAL_DAY,
    ),
    Cure(
        "a version in a direct write",
        "batch foreachBatch",
        CONFLICT,
        [removes(r"cannot be used with (\w+); remove that option")],
        VERSION | DIRECT,
        table=[],
        keyed=False,
    ),
    Cure(
        "a version in an upsert",
        "batch foreachBatch",
        CONFLICT,
        [reading(r"(\w+) and (\w+) cannot be used with table .* Remove them", removes_version)],
        VERSION,
        table=[],
    ),
    Cure(
        "linger in an exact write",
        "stream batch",
        CONFLICT,
        [removes(r"Remove (linger_millis)")],
        {"linger_millis": "100"},
        table=[],
        keyed=False,
    ),
    Cure(
        "once in an overwrite",
        "foreachBatch",
        CONFLICT,
        [NOT_ONCE],
        ONCE | DYNAMIC,
        table=[],
        keyed=False,
        mode="overwrite",
        replaces=LOCAL_DAY,
    ),
    Cure(
        "once in a batch: a key for a new table",
        "batch",
        CONFLICT,
        [NOT_ONCE, gives_key()],
        ONCE,
        keyed=False,
    ),
    Cure(
        "once in a batch: a key for an old table",
        "batch",
        CONFLICT,
        [NOT_ONCE, gives_key()],
        ONCE,
        table=[],
        keyed=False,
    ),
    Cure(
        "once in a batch: atomic",
        "batch",
        CONFLICT,
        [removes(r"replace (\w+) with atomic"), sets(r"with (atomic)=(\w+), and repeat only")],
        ONCE,
        keyed=False,
        repeats=False,
    ),
    Cure(
        "once with the server's time",
        "stream store",
        CONFLICT,
        [
            removes(r"Remove (\w+)"),
            converts(r"add a column with (\S+) before writeStream", "ts"),
            sets(r"name it in (\w+)", "ts"),
        ],
        ONCE | {"timestamp": None, "server_timestamp": "on"},
        {"ts": None},
        ROW_IDS | {"ts": ...},
        keyed=False,
    ),
    Cure(
        "once with keys",
        STREAMS,
        CONFLICT,
        [NOT_ONCE, gives_key()],
        ONCE | {"dedup_keys": "id", "create_table": "on"},
        table=[],
        keyed=False,
    ),
    Cure(
        "once in update mode",
        "stream toTable",
        CONFLICT,
        [NOT_ONCE, UPDATE_KEYS, gives_key()],
        ONCE,
        stored=COUNTS,
        keyed=False,
        mode="update",
        shape=counted,
    ),
    Cure(
        "once into an old table",
        STREAMS,
        MISMATCH,
        ADD_ROW_ID,
        ONCE,
        stored=ROW_IDS,
        table=[],
        keyed=False,
    ),
    Cure(
        "once with ids",
        "stream store",
        CONFLICT,
        [sets(r"key with (\w+)=(\w+)"), removes(r"in place of (\w+)")],
        ONCE,
        {"sf_row_id": "id"},
        {"sf_row_id": IDS},
        keyed=False,
    ),
    Cure(
        "once with a map",
        "stream store",
        TYPE,
        [SET],
        ONCE,
        MAP,
        STORED_MAP | ROW_IDS,
        keyed=False,
    ),
)

_KEYS = (
    Cure(
        "no keys with atomic=off",
        "stream foreachBatch",
        NO_KEYS,
        [removes(r"once, remove (atomic)=off"), sends_rest],
        DIRECT,
        keyed=False,
        shape=lambda rows: rows.where("id = 0"),
    ),
    Cure(
        "no keys: once",
        "store",
        NO_KEYS,
        [reading(NEW_TABLE, moves_to_new_table), sends_rest],
        stored=LATER_ROWS,
        keyed=False,
        shape=lambda rows: rows.where("id = 0"),
    ),
    Cure(
        "no keys with json",
        "store",
        NO_KEYS,
        [reading(NEW_TABLE, moves_to_new_table), sends_rest],
        JSON,
        MESSAGES,
        LATER_ROWS | {"v": IDS[1:]},
        keyed=False,
        shape=lambda rows: rows.where("id = 0"),
    ),
    Cure(
        "no keys in spite of dedup_keys",
        FORMAT,
        MISMATCH,
        [ENABLE_KEYS],
        {"create_table": "on", "dedup_keys": "id"},
        table=[],
        keyed=False,
    ),
    Cure(
        "no keys in update mode",
        STREAMS,
        NO_KEYS,
        [ENABLE_KEYS],
        DIRECT,
        keyed=False,
        mode="update",
    ),
    Cure(
        "require_dedup",
        ALL,
        MISMATCH,
        [ENABLE_KEYS],
        {"require_dedup": "on"},
        table=[],
        keyed=False,
    ),
    Cure(
        "versions without keys",
        "batch stream foreachBatch toTable",
        MISMATCH,
        [gives_key()],
        {"version_column": "v"},
        {"v": "explode(array(2, 1))"},
        {"v": 4 * [2]},
        keyed=False,
    ),
    Cure(
        "keys with the server's time",
        FORMAT,
        CONFLICT,
        [sets(r"set (\w+) instead", "ts"), removes(r"instead of (\w+)")],
        {"timestamp": None, "server_timestamp": "on"},
    ),
    Cure(
        "rows without a key column",
        ALL,
        MISMATCH,
        [converts("give them that column", "id", "v")],
        columns={"id": None, "v": "id"},
        stored={"v": IDS},
        table=["v LONG"],
    ),
)

_MODES = (
    Cure(
        "complete: update",
        "stream toTable",
        UNSUPPORTED,
        [UPDATE, UPDATE_KEYS, gives_key()],
        stored=COUNTS,
        keyed=False,
        mode="complete",
        shape=counted,
    ),
    Cure(
        "complete with store",
        "store",
        UNSUPPORTED,
        [UPDATE, UPDATE_KEYS, *USE_ACK, gives_key()],
        stored=COUNTS,
        keyed=False,
        mode="complete",
        shape=counted,
    ),
    Cure(
        "complete: append",
        STREAMS,
        UNSUPPORTED,
        [APPEND, passes_watermark],
        stored=COUNTS,
        table=["count LONG"],
        mode="complete",
        shape=counted_until_final,
    ),
    Cure(
        "update without keys",
        "stream toTable",
        MISSING,
        [UPDATE_KEYS, gives_key()],
        stored=COUNTS,
        keyed=False,
        mode="update",
        shape=counted,
    ),
    Cure(
        "update into a table without keys",
        "toTable stream",
        MISMATCH,
        [ENABLE_KEYS],
        {"update_keys": "id"},
        stored=COUNTS,
        table=["count LONG"],
        keyed=False,
        mode="update",
        shape=counted,
    ),
    Cure(
        "update with store: ack",
        "store toTable",
        CONFLICT,
        USE_ACK,
        STORE | {"update_keys": "id"},
        table=[],
        mode="update",
    ),
    Cure(
        "update with store: the table's key",
        "store toTable",
        CONFLICT,
        [removes(r"Or remove (\w+)"), gives_key()],
        STORE | {"update_keys": "id"},
        keyed=False,
        mode="update",
    ),
    Cure(
        "update_keys in append mode",
        STREAMS,
        CONFLICT,
        [removes(r"or remove (\w+)"), gives_key()],
        {"update_keys": "id"},
        keyed=False,
    ),
    Cure(
        "update_keys in a batch",
        "batch foreachBatch",
        CONFLICT,
        [removes(r"(\w+) applies only to streams; remove it"), gives_key()],
        {"update_keys": "id"},
        keyed=False,
    ),
    Cure(
        "versions with store",
        "batch store foreachBatch toTable",
        CONFLICT,
        USE_ACK,
        STORE | {"version_column": "v"},
        {"v": "explode(array(2, 1))"},
        {"v": 4 * [2]},
        table=["v INT"],
    ),
    Cure(
        "versions without SQL",
        "batch",
        CONFLICT,
        [removes(r"Remove (sql_path)")],
        {"sql_path": "off", "version_column": "v"},
        {"v": "explode(array(2, 1))"},
        {"v": 4 * [2]},
        table=["v INT"],
    ),
    Cure(
        "versions with durable commits",
        "batch",
        CONFLICT,
        [removes(r"Remove (request_durable_ack)"), sets(r"and set (commit_on)=(\w+)")],
        {"request_durable_ack": "local", "version_column": "v"},
        {"v": "explode(array(2, 1))"},
        {"v": 4 * [2]},
        table=["v INT"],
    ),
    Cure(
        "atomic with store",
        "batch foreachBatch writeTo",
        CONFLICT,
        [NO_SLOTS],
        STORE | {"atomic": "on"},
        table=[],
    ),
    Cure(
        "overwrite",
        "batch foreachBatch",
        UNSUPPORTED,
        [SET],
        DYNAMIC | {"allow_truncate": "off"},
        table=[],
        keyed=False,
        mode="overwrite",
        replaces=LOCAL_DAY,
    ),
    Cure(
        "store without a name",
        "batch",
        MISSING,
        [sets(r"for example (\w+)=(\w+)")],
        {**STORE, "sender_id": None},
        table=[],
    ),
)

_TABLES = (
    Cure(
        "toTable with keys: an old table",
        "toTable writeTo",
        MISMATCH,
        [ENABLE_KEYS, removes(r"and remove (\w+)")],
        {"dedup_keys": "id", "partition_by": "HOUR"},
        table=[],
        keyed=False,
    ),
    Cure("toTable with a map", "toTable", TYPE, [SET], columns=MAP, stored=STORED_MAP),
    Cure(
        "a new column",
        ALL,
        MISMATCH,
        [runs(r"or (ALTER TABLE \S+ ADD COLUMN)", "{} v LONG")],
        {"new_columns": "error"},
        {"v": "id"},
        {"v": IDS},
        table=[],
    ),
    Cure("a narrow column", ALL, VALUE, [WIDEN], columns=WIDE, stored=STORED_WIDE, table=["v INT"]),
    Cure("fractions in a LONG", ALL, VALUE, [WIDEN], {}, HALVES, STORED_HALVES, ["v LONG"]),
    Cure("numbers as text", ALL, MISMATCH, [WIDEN], {}, HALVES, STORED_HALVES, ["v VARCHAR"]),
    Cure(
        "numbers as text on purpose",
        ALL,
        MISMATCH,
        [sets(r"add (?=`v` \w+ to (column_types))(`v` \w+)")],
        columns=HALVES,
        stored={"v": [str(half) for half in STORED_HALVES["v"]]},
        table=["v SYMBOL"],
    ),
    Cure(
        "a narrow column in an overwrite",
        "batch",
        VALUE,
        [WIDEN],
        DYNAMIC,
        WIDE,
        STORED_WIDE,
        table=["v INT"],
        mode="overwrite",
        replaces=LOCAL_DAY,
    ),
    Cure(
        "a narrow column_types",
        ALL,
        VALUE,
        [sets(r"choose (?=\w+ in (column_types))(\w+)", "v {}"), WIDEN],
        {"column_types": "v INT"},
        WIDE,
        STORED_WIDE,
        table=["v INT"],
    ),
    Cure(
        "a narrow column: dead letters",
        ALL,
        VALUE,
        [*LETTERS, replays_after(WIDEN)],
        columns=WIDE,
        stored=STORED_WIDE,
        table=["v INT"],
    ),
    Cure(
        "a short TTL",
        ALL,
        VALUE,
        [runs("raise the TTL", "ALTER TABLE … SET TTL 1 YEAR")],
        table=[],
        prepare="ALTER TABLE {} SET TTL 2 DAYS",
    ),
    Cure(
        "an ordinary column as the time",
        ALL,
        MISMATCH,
        [converts("select it under both names", "ts", "v"), sets(r"set (timestamp)=(\w+)")],
        {"timestamp": "v"},
        {"ts": None, "v": f"timestamp_micros({MICROS})"},
        {"v": TIMES},
        table=["v TIMESTAMP"],
    ),
)

_VALUES = (
    Cure(
        "a double of seconds that is too fine",
        ALL,
        VALUE,
        [SET],
        {"timestamp_unit": "s"},
        {"ts": f"({MICROS} + 0.5D) / 1e6"},
        table=[],
    ),
    Cure(
        "a double of milliseconds in an ordinary column",
        ALL,
        MISMATCH,
        [converts(TO_TIME, "v"), NO_UNIT],
        {"timestamp_unit": "ms"},
        {"v": f"{MICROS} / 1e3"},
        {"v": TIMES},
        table=["v TIMESTAMP"],
    ),
    Cure(
        "a decimal of nanoseconds in an ordinary column",
        ALL,
        MISMATCH,
        [converts(TO_TIME, "v")],
        {"timestamp_unit": "ns"},
        {"v": f"{MICROS} * 1000BD"},
        {"v": TIMES},
        table=["v TIMESTAMP"],
    ),
    Cure(
        "a number without a unit",
        ALL,
        VALUE,
        [SET],
        columns={"ts": f"{MICROS} div 1000"},
        stored={"ts": SECONDS},
        table=[],
    ),
    Cure(
        "numbers with two units",
        ALL,
        VALUE,
        [sets(r"give each its own in (\w+)", "ts s, v ms")],
        columns={"ts": f"{MICROS} div 1000000", "v": f"{MICROS} div 1000"},
        stored={"ts": SECONDS, "v": SECONDS},
        table=["v TIMESTAMP"],
    ),
    Cure(
        "a time that is too fine",
        ALL,
        VALUE,
        [SET],
        {"timestamp_unit": "ns"},
        {"ts": f"{MICROS} * 1000 + 999"},
        table=[],
    ),
    Cure(
        "a null flag",
        ALL,
        VALUE,
        [SET],
        columns={"v": "nullif(id > 1, false)", "w": "nullif(id, 1)"},
        stored={"v": [False, False, True, True], "w": [0, None, 2, 3]},
        table=["v BOOLEAN", "w LONG"],
    ),
    Cure(
        "infinity",
        ALL,
        VALUE,
        [SET],
        columns={"v": "if(id = 1, double('inf'), id)"},
        stored={"v": [0, None, 2, 3]},
        table=["v DOUBLE"],
    ),
    Cure(
        "a map",
        ALL,
        TYPE,
        [SET],
        columns=MAP,
        stored=STORED_MAP,
        table=["v VARCHAR"],
    ),
    Cure(
        "a struct and a list",
        FORMAT,
        TYPE,
        [sets(r"as columns, set (\w+)=(\w+)")],
        columns={"s": "struct(id)", "v": "array('a, b')"},
        stored={"s_id": IDS, "v": 4 * ['["a, b"]']},
    ),
    Cure(
        "a bad name", FORMAT, "NAME_INVALID", [SET], columns={"avg(v)": "id"}, stored={"avg_v": IDS}
    ),
    Cure(
        "json that is an array",
        ALL,
        VALUE,
        [sets(r"set (json_rows)=(\S+)")],
        JSON,
        {"value": "to_json(array(named_struct('v', id)))"},
        {"v": IDS},
        table=["v LONG"],
    ),
)

_DECISIONS = (
    one_ticker("batch"),
    one_ticker("saveAsTable"),
    Cure(
        "timestamps as numbers in a new table",
        "batch",
        MISSING,
        [
            no_statement,
            sets(r"name it in (\w+)", "ts"),
            sets(r"unit of numbers in (\w+)", "us"),
        ],
        {"timestamp": None},
        {"ts": MICROS},
        repeats=False,
    ),
)

CURES = (*_EXACTLY_ONCE, *_KEYS, *_MODES, *_TABLES, *_VALUES, *_DECISIONS)

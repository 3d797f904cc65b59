"""Programs for a release meet the errors that they met then, and leave the same rows."""

import json
from pathlib import Path

import pytest

from integration.suites.compat.test_programs import PROGRAMS, output
from questdb_sf._engine.jar import jar_path

RESULTS = {
    "fb678d5": {
        "null keys": True,
        "went on": [True, 1],
        "events": [["DROP", "bytes", 1, ".rejected"]],
        "text in row": "TableError",
        "text in write": "TableError",
        "fraction": "TableError",
        "infinity": "DataError",
    },
    "3535b3ed": {
        "too large": ["DataError", "VALUE_INVALID", None],
        "text": ["DataError", "VALUE_INVALID", 0],
        "went on": [True, 0],
        "halt": ["DataError", "VALUE_INVALID", None],
        "no key": ["TableError", "TABLE_MISMATCH", None],
        "null keys": True,
    },
    "cfa512c2": {
        "went on": [True, 1],
        "events": [["DROP", "bytes", 1]],
        "letters": [["bytes"]],
        "halt": ["ValueMismatchError", "VALUE_INVALID"],
        "no key": ["TableError", "TABLE_MISMATCH"],
        "null keys": True,
        "durable": ["DeliveryError", "DURABLE_ACK_UNAVAILABLE"],
    },
}


@pytest.fixture
def addr(server):
    """Every program must leave the same rows in these tables."""
    rest = "ts TIMESTAMP) TIMESTAMP(ts) PARTITION BY DAY WAL"
    server.sql(f"CREATE TABLE bytes (n BYTE, {rest}")
    server.sql(f"CREATE TABLE keyed (site SYMBOL, n LONG, {rest} DEDUP UPSERT KEYS(ts, site)")
    yield server.addr
    server.assert_rows("bytes", "n", [[1], [2]])
    server.assert_rows("keyed", "site, n", [[None, 0], ["a", 1], [None, 2]])


@pytest.mark.parametrize("release", RESULTS)
def test_python(python, addr, tmp_path, release):
    lines = python(PROGRAMS / release / "errors.py", addr, tmp_path)
    assert [json.loads(line) for line in lines] == [RESULTS[release]]


@pytest.mark.parametrize(
    ("step", "seen"), [("", "DROP"), ("on_schema_error=halt;", "VALUE_INVALID")]
)
def test_a_handler_of_3535b3ed_needs_its_upgrade_step(python, server, tmp_path, step, seen):
    """A known break, which its errors.py avoids: 3535b3ed raised the error without the step."""
    server.sql("CREATE TABLE bytes (n BYTE, ts TIMESTAMP) TIMESTAMP(ts) PARTITION BY DAY WAL")
    stored = f"ws::addr={server.addr};sf_dir={tmp_path}/sf;sf_min_free_bytes=0;{step}"
    assert python(PROGRAMS / "3535b3ed/handler.py", stored) == [seen]


def test_java(addr, tmp_path):
    program = Path(__file__).parent / "java/fb678d5/Errors.java"
    lines = output(["java", "-cp", jar_path(), program, addr, tmp_path], tmp_path)
    assert lines == ["DROP bytes 1", "text refused"]
    assert len(list(tmp_path.glob(".rejected/*.qwp"))) == 1

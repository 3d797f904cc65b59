"""Statements that are too long for a URL work up to 1 MiB, and longer ones are refused for their length."""

from __future__ import annotations

from typing import Any

import pytest

from questdb_sf.spark import failure
from tests.harness.server import ServerProcess

pytestmark = pytest.mark.spark

MIB = 1 << 20
SENDABLE = (
    "x, 'ab' s, 'é'::VARCHAR v, 'ab'::SYMBOL \"a b\", 1.25::DECIMAL(12,2) d, 1::DECIMAL(40,0) huge,"
    " ARRAY[[1.5]] a, #u3 g, ##101 bits, '1.2.3.4'::IPv4 ip, 7::TIMESTAMP_NS ns, 7::DATE dt, 'c' c"
)


def read(spark: Any, server: ServerProcess, **options: str) -> Any:
    return spark.read.format("questdb-sf").options(addr=server.addr, **options).load()


def query(columns: str, padding: str = "") -> str:
    return f"SELECT {columns} FROM long_sequence(3) WHERE x::VARCHAR != 'no{padding}'"


@pytest.mark.parametrize(
    ("columns", "padding"),
    [
        (SENDABLE, "é" * 12_000),
        (f"{SENDABLE}, 1.5::DECIMAL(4,1) small, from_base64('AAH/') b", "x" * (MIB - 2000)),
        (f"{SENDABLE}, 1.5::DECIMAL(9,3) small, interval(1, 2) i, null nothing", "x" * 70_000),
    ],
    ids=["sendable", "small decimal", "interval"],
)
def test_a_long_query_reads_like_a_short_one(
    spark: Any, server: ServerProcess, columns: str, padding: str
) -> None:
    short, long = (read(spark, server, query=query(columns, text)) for text in ("", padding))
    assert long.schema.json() == short.schema.json()
    assert long.drop("i").collect() == short.drop("i").collect()
    assert long.count() == 3


@pytest.mark.parametrize(
    ("text", "code", "said"),
    [
        (query("x", "é" * (MIB // 2)), "LIMIT_EXCEEDED", "10486"),
        (query("absent", "x" * 70_000), "SERVER_REJECTED", "absent"),
        (f"SELECT * FROM absent WHERE s = '{'x' * 70_000}'", "TABLE_MISSING", "absent"),
    ],
    ids=["too long", "no column", "no table"],
)
def test_a_long_query_fails_for_its_own_reason(
    spark: Any, server: ServerProcess, text: str, code: str, said: str
) -> None:
    with pytest.raises(Exception, match=code) as caught:
        read(spark, server, query=text).count()
    assert said in str(failure(caught.value))

"""Runs seeded random statements on a Delta table and on a QuestDB table. It needs Delta's Spark.

Each must give Delta's rows and counts, or be rejected and change nothing. It prints how many did each, as JSON.
"""

from __future__ import annotations

import json
import os
import random
import sys
from collections import Counter
from typing import Any

from questdb_sf.spark import failure
from tests.harness import delta

COLUMNS = "ts TIMESTAMP, k STRING, id BIGINT, x DOUBLE, n INT"
ON = (
    "t.ts = s.ts AND t.k <=> s.k",
    "t.ts = s.ts AND t.k <=> s.k",
    "t.ts = s.ts AND t.k = s.k",
    "t.id = s.id",
    "t.id <=> s.id AND t.ts >= TIMESTAMP '2026-03-08 00:00:00'",
    "t.ts = s.ts AND t.k <=> s.k AND t.n > 1",
)
MATCHED_IF = ("s.n > t.n", "t.x IS NULL", "NOT (s.x <=> t.x)", "t.n IN (1, 2)")
SETS = ("*", "n = t.n + s.n", "x = coalesce(s.x, t.x), n = s.n", "x = NULL", "x = t.n, id = s.id")
INSERTS = ("*", "(ts, k, n) VALUES (s.ts, s.k, 7)")
UPDATES = (
    "SET n = n + 1",
    "SET x = x * 0.5, n = id WHERE k IS NULL OR n > 2",
    "SET x = 19.99 WHERE to_date(ts) = '2026-03-08'",
    "SET k = 'a' WHERE n = 1",
)


def _row(draw: random.Random, hour: int, key: str, number: int) -> str:
    """The hours lie around a clock change."""
    time = f"TIMESTAMP '2026-03-07 21:00:00Z' + INTERVAL {5 * hour} HOURS"
    x, n = draw.choice(["NULL", "0.5", "2"]), draw.choice(["NULL", "1", "2", "3"])
    return f"({time}, string({key}), {number}L, double({x}), int({n}))"


def _values(rows: list[str]) -> str:
    return f"VALUES {', '.join(rows)} AS v(ts, k, id, x, n)"


def _clauses(draw: random.Random) -> str:
    update, insert = "WHEN MATCHED{} THEN UPDATE SET {}", "WHEN NOT MATCHED{} THEN INSERT {}"
    by_source = "WHEN NOT MATCHED BY SOURCE{} THEN {}"
    offered = [
        f"WHEN MATCHED AND {draw.choice(MATCHED_IF)} THEN DELETE",
        update.format(f" AND {draw.choice(MATCHED_IF)}", draw.choice(SETS)),
        draw.choice([update.format("", draw.choice(SETS))] * 3 + ["WHEN MATCHED THEN DELETE"]),
        insert.format(" AND s.n > 1", draw.choice(INSERTS)),
        insert.format("", draw.choice(INSERTS)),
        draw.choice(
            [by_source.format(" AND t.n > 1", "DELETE"), by_source.format("", "UPDATE SET n = 0")]
        ),
    ]
    chosen = draw.sample(range(len(offered)), draw.randint(1, 4))
    return " ".join(offered[at] for at in sorted(chosen))


def case(draw: random.Random) -> tuple[str, str]:
    """Returns stored rows, and a statement in which ``{}`` is the table."""
    places = [(hour, key) for hour in range(4) for key in ("'a'", "'b'", "NULL")]
    stored = [_row(draw, *places[at], at) for at in draw.sample(range(len(places)), 7)]
    if draw.random() < 0.2:
        return _values(stored), f"UPDATE {{}} {draw.choice(UPDATES)}"
    chosen = draw.sample(range(len(places)), 5)
    source = [_row(draw, *places[at], at) for at in chosen]
    hour, key = places[chosen[0]]
    if draw.random() < 0.15:  # A key is repeated.
        source.append(_row(draw, hour, key, chosen[0]))
    elif draw.random() < 0.2:  # A timestamp has moved.
        source[0] = _row(draw, hour + 1, key, chosen[0])
    merge = f"MERGE INTO {{}} t USING ({_values(source)}) s ON {draw.choice(ON)} {_clauses(draw)}"
    return _values(stored), merge


def _rows(spark: Any, query: str) -> Counter[tuple[Any, ...]]:
    return Counter(map(tuple, spark.sql(query).collect()))


def compare(spark: Any, number: int, stored: str, statement: str, folder: str) -> str:
    """Returns how the statement has ended on QuestDB."""
    ours, theirs = f"questdb.merged_{number}", f"delta.`{folder}/{number}`"
    spark.sql(f"CREATE TABLE {ours} ({COLUMNS}) TBLPROPERTIES (timestamp 'ts', dedup_keys 'k')")
    try:
        spark.sql(f"INSERT INTO {ours} {stored}")
        try:
            counts = spark.sql(statement.format(ours)).collect()
        except Exception as error:
            found = failure(error)
            assert found is not None and found.code.value == "SPARK_UNSUPPORTED", error
            assert _rows(spark, f"TABLE {ours}") == _rows(spark, stored), statement
            return "rejected"
        spark.sql(f"CREATE TABLE {theirs} USING delta AS {stored}")
        try:
            their_counts = spark.sql(statement.format(theirs)).collect()
        except Exception as error:
            # Delta rejects a second match even if no clause applies to it.
            assert "MULTIPLE_SOURCE_ROW" in str(error), error
            return "only Delta rejects"
        assert _rows(spark, f"TABLE {ours}") == _rows(spark, f"TABLE {theirs}"), (stored, statement)
        assert counts[0].asDict() == their_counts[0].asDict(), (stored, statement)
        return "equal"
    finally:
        spark.sql(f"DROP TABLE {ours}")


def main(seed: str, count: str, folder: str) -> None:
    spark = delta.session({}, catalog={"addr": os.environ["QUESTDB_ADDR"]})
    draw = random.Random(seed)
    endings = [compare(spark, number, *case(draw), folder) for number in range(int(count))]
    stored = _values([_row(draw, hour, "'a'", hour) for hour in range(4)])
    source = _values([_row(draw, hour, "'a'", 9) for hour in (1, 2, 5)])
    reload = (
        f"MERGE INTO {{}} t USING ({source}) s ON FALSE WHEN NOT MATCHED THEN INSERT *"
        " WHEN NOT MATCHED BY SOURCE AND t.id > 0 THEN DELETE"
    )
    assert compare(spark, int(count), stored, reload, folder) == "equal"
    print(json.dumps(Counter(endings)))


if __name__ == "__main__":
    main(*sys.argv[1:])

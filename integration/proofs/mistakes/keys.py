"""Trials of the rules by which rows replace each other only in an upsert that the user has asked for."""

from __future__ import annotations

import json
import re
from collections.abc import Callable
from typing import Any

from pyspark.sql.functions import expr, lit

from integration.proofs.mistakes.stories import SECOND_DAY, Scene, error_of


def _allowed(message: str) -> dict[str, str]:
    (code,) = set(re.findall(r"set allow=(\w+)", message))
    return {"allow": code}


def _rows(scene: Scene, columns: str = "ts, id, v") -> list[tuple[Any, ...]]:
    return sorted(tuple(row) for row in scene.sql(f"SELECT {columns} FROM {{}}"))


def _rejected(scene: Scene, write: Callable[[], object], code: str) -> str:
    before = _rows(scene)
    message = error_of(write)
    assert code in message, message
    assert _rows(scene) == before, "the rejected write has changed the table"
    return message


def _give_keys(scene: Scene) -> None:
    scene.sql("ALTER TABLE {} DEDUP ENABLE UPSERT KEYS(ts, id)")


def _derived_append(scene: Scene) -> str:
    scene.give_ids()
    day = scene.read().where(SECOND_DAY)
    message = _rejected(
        scene, lambda: scene.save(day.withColumn("v", lit(5)), "append"), "TABLE_MISMATCH"
    )
    for _ in range(2):
        scene.save(day.withColumn("v", lit(5)).select("*", "sf_row_id"), "append")
        scene.assert_days(2, 10, 2, 2, 2, 2)
    return message


def _ids_of_a_query(scene: Scene) -> str:
    scene.give_ids()
    query = f"SELECT * FROM {scene.table} WHERE ts IN '2026-01-03' AND v = 1"
    stored = scene.spark.read.load(format="questdb-sf", addr=scene.server.addr, query=query)
    joined = scene.stream(scene.rows(3, value=3)).join(stored.drop("v"), ["ts", "id"])
    message = _rejected(scene, lambda: scene.run(joined), "TABLE_MISMATCH")
    scene.run(joined.drop("sf_row_id"), exactly_once="on")
    scene.assert_days(2, 2, 8, 2, 2, 2)
    return message


def _overwrite_from_a_cache(scene: Scene) -> str:
    def correct(rows: Any) -> None:
        rows = rows.where(SECOND_DAY).cache()
        try:
            scene.reload(rows.withColumn("v", lit(5)), replaceWhere=SECOND_DAY)
        finally:
            rows.unpersist()

    scene.give_ids()
    ids = _rows(scene, "ts, id, sf_row_id")
    message = _rejected(scene, lambda: correct(scene.read()), "would lose their IDs")
    for _ in range(2):
        correct(scene.read().selectExpr("*", "sf_row_id"))
        scene.assert_days(2, 10, 2, 2, 2, 2)
        assert _rows(scene, "ts, id, sf_row_id") == ids
    return message


def _null_ids(scene: Scene) -> str:
    scene.give_ids()
    rows = scene.rows(2).selectExpr("*", "string(NULL) sf_row_id")
    message = _rejected(scene, lambda: scene.save(rows, "append"), "NULL_DEDUP_KEY")
    (filled,) = set(re.findall(r"fill the column with (.*?) and set atomic=on", message))
    scene.save(rows.withColumn("sf_row_id", expr(filled)), "append", atomic="on")
    message += _rejected(scene, lambda: scene.run(scene.stream(rows)), "NULL_DEDUP_KEY")
    scene.run(scene.stream(rows).drop("sf_row_id"), exactly_once="on")
    scene.assert_days(2, 6, 2, 2, 2, 2)
    return message


def _repeated_ids(scene: Scene) -> str:
    scene.give_ids()
    source = scene.read().selectExpr("*", "sf_row_id").where(SECOND_DAY).localCheckpoint()
    split = source.withColumn("v", expr("explode(array(2L, 3L))"))
    message = _rejected(scene, lambda: scene.reload(split, replaceWhere=SECOND_DAY), "ROWS_MERGED")
    for _ in range(2):
        scene.reload(split.withColumn("sf_row_id", expr("uuid()")), replaceWhere=SECOND_DAY)
        scene.assert_days(2, 10, 2, 2, 2, 2)
    return message


def _equal_keys(write: Callable[..., object]) -> Callable[[Scene], str]:
    def story(scene: Scene) -> str:
        _give_keys(scene)
        versions = [scene.rows(*range(1, 7), value=value) for value in (5, 3)]
        rows = versions[0].union(versions[1]).coalesce(1)
        message = _rejected(scene, lambda: write(scene, rows), "ROWS_MERGED")
        for options, total in (({"version_column": "v"}, 10), (_allowed(message), 6)):
            for _ in range(2):
                write(scene, rows, **options)
                scene.assert_days(*6 * [total])
        return message

    return story


def _equal_keys_in_sql(scene: Scene) -> str:
    scene.sql("DROP TABLE {}")
    rows = "SELECT TIMESTAMP '2026-01-01 12:00:00Z' ts, 0L id, id + 1 v FROM range(0, 2, 1, 1)"
    properties = "TBLPROPERTIES (timestamp 'ts', dedup_keys 'id')"
    create = f"CREATE OR REPLACE TABLE {scene.name} {properties} AS {rows}"
    message = error_of(lambda: scene.spark.sql(create))
    assert not scene.spark.catalog.tableExists(scene.name)
    setting = f"spark.sql.catalog.{scene.name.partition('.')[0]}.allow"
    scene.spark.sql(f"SET {setting}={_allowed(message)['allow']}")
    try:
        for _ in range(2):
            scene.spark.sql(create)
            scene.assert_days(2)
    finally:
        scene.spark.sql(f"RESET {setting}")
    return message


def _feed(scene: Scene, message: object) -> Any:
    return scene.spark.createDataFrame([(json.dumps(message),)], "value STRING")


_JSON = {"json_column": "value", "json_schema": "ts TIMESTAMP, id LONG, v LONG"}
_SEVENTH = "2026-01-07T12:00:00Z"


def _missing_json_key(scene: Scene) -> str:
    _give_keys(scene)
    feed = _feed(scene, {"ts": _SEVENTH, "v": 7})
    message = _rejected(scene, lambda: scene.save(feed, "append", **_JSON), "NULL_DEDUP_KEY")
    for _ in range(2):
        scene.save(feed, "append", **_JSON, **_allowed(message))
        scene.assert_days(*6 * [2], 7)
    return message


def _rows_of_one_message(scene: Scene) -> str:
    _give_keys(scene)
    feed = _feed(scene, [{"ts": _SEVENTH, "id": 0, "v": value} for value in (3, 4)])
    options = _JSON | {"json_rows": "$"}
    message = _rejected(scene, lambda: scene.save(feed, "append", **options), "ROWS_MERGED")
    scene.sql("ALTER TABLE {} ADD COLUMN n INT")
    scene.sql("ALTER TABLE {} DEDUP ENABLE UPSERT KEYS(ts, id, n)")
    options |= {"json_schema": options["json_schema"] + ", n INT", "json_fields": "n #"}
    for _ in range(2):
        scene.save(feed, "append", **options)
        scene.assert_days(*6 * [2], 7)
    return message


def _insert_without_ids(scene: Scene) -> str:
    scene.give_ids()
    insert = (
        "INSERT INTO {{}} (ts, id, v{}) SELECT '2026-01-02T12:00', x, 1{} FROM long_sequence(2)"
    )
    message = _rejected(scene, lambda: scene.sql(insert.format("", "")), "QUERY_FAILED")
    scene.sql(insert.format(", sf_row_id", ", " + re.findall(r"fill it with (\S+)", message)[0]))
    scene.assert_days(2, 4, 2, 2, 2, 2)
    return message


ALL: dict[str, Callable[[Scene], str]] = {
    "an append of derived rows": _derived_append,
    "an append of copied row IDs": _ids_of_a_query,
    "an overwrite that would lose its row IDs": _overwrite_from_a_cache,
    "null row IDs": _null_ids,
    "repeated row IDs": _repeated_ids,
    "an INSERT without row IDs": _insert_without_ids,
    "equal keys in an overwrite": _equal_keys(Scene.reload),
    "equal keys in an atomic append": _equal_keys(
        lambda scene, rows, **options: scene.save(rows, "append", atomic="on", **options)
    ),
    "equal keys in CREATE TABLE AS": _equal_keys_in_sql,
    "a missing JSON key": _missing_json_key,
    "equal keys in one message": _rows_of_one_message,
}

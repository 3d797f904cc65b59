"""Trials of the advice for a table that is filled from Kafka: backfills, and a new BOOLEAN field."""

from __future__ import annotations

import re
from collections import Counter
from collections.abc import Callable
from typing import Any

from pyspark.sql.functions import expr

from integration.proofs.mistakes.stories import Scene, error_of
from questdb_sf.spark import prepare

_OPTIONS = {"create_table": "on", "dedup_keys": "topic,partition,offset", "symbols": "topic"}
_NOON = "TIMESTAMP '2026-01-02 12:00:00Z'"
_LIVE = Counter({(9, 1, 1): 1, (9, 2, 2): 1})
_VALUES = [(1, None), (None, 1), (2, 2), (2, 2)]
"""Of each device, all at one timestamp. A plain hash confuses the first two, and the others are identical."""
_DEVICES = (0, 1)
_NULLS = ("string(NULL) topic", "int(NULL) partition", "bigint(NULL) offset")
_CONSTANTS = ("'history' topic", "0 partition", "0L offset")


def _feed(scene: Scene) -> None:
    scene.sql("DROP TABLE {}")
    values = (f"{_NOON} ts", "9 device", "int(id) a", "int(id) b")
    keys = ("'live' topic", "0 partition", "id offset")
    scene.run(scene.stream(scene.spark.range(1, 3).selectExpr(*values, *keys)), **_OPTIONS)


def _file(scene: Scene, device: int, *keys: str) -> Any:
    listed = ", ".join(map(str, _VALUES)).replace("None", "NULL")
    rows = scene.spark.sql(f"SELECT {_NOON} ts, {device} device, * FROM VALUES {listed} t(a, b)")
    return rows.selectExpr("*", *keys)


def _pasted(message: str, rows: Any) -> Any:
    (code,) = set(re.findall(r'add: (rows = .*?\.drop\("row_hash"\))', message))
    names = {"rows": rows}
    exec(code, names)
    return names["rows"]


def _assert_rows(scene: Scene, expected: Counter[Any]) -> None:
    found = Counter(tuple(row) for row in scene.sql("SELECT device, a, b FROM {}"))
    assert found == expected, f"the table has {found}"


def _backfill(scene: Scene, message: str, write: Callable[[Any, int], None], *keys: str) -> str:
    """Loads each device's file twice, and splits it differently each time."""
    history = Counter((device, *values) for device in _DEVICES for values in _VALUES)
    for tasks in (1, 2):
        for device in _DEVICES:
            write(_pasted(message, _file(scene, device, *keys).repartition(tasks)), device)
        _assert_rows(scene, _LIVE + history)
    return message


def _without_columns(scene: Scene) -> str:
    _feed(scene)
    rows = _file(scene, 0)
    writes: list[Callable[[], object]] = [
        lambda: scene.save(rows, "append"),
        lambda: scene.save(rows, "append", **_OPTIONS),
        lambda: scene.save(rows, "append", create_table="on", dedup_keys=_OPTIONS["dedup_keys"]),
        lambda: rows.writeTo(scene.name).append(),
        lambda: rows.writeTo(scene.name).overwrite(expr("device = 0")),
    ]
    messages = list(map(error_of, writes))
    for message in messages:
        assert message.count("add: rows = ") == 1, message
    return _backfill(scene, messages[0], lambda rows, _: rows.writeTo(scene.name).append())


def _null_keys(scene: Scene) -> str:
    _feed(scene)
    message = error_of(lambda: scene.save(_file(scene, 0, *_NULLS), "append"))
    assert "NULL_DEDUP_KEY" in message, message
    _assert_rows(scene, _LIVE)
    return _backfill(scene, message, lambda rows, _: scene.save(rows, "append"), *_NULLS)


def _constant_keys(scene: Scene) -> Any:
    _feed(scene)
    values = (f"{_NOON} ts", "0 device", "int(id) a", "0 b")
    return scene.spark.range(0, 500, 1, 1).selectExpr(*values, *_CONSTANTS)


def _merged(scene: Scene) -> str:
    message = error_of(lambda: scene.save(_constant_keys(scene), "append"))
    assert "ROWS_MERGED" in message, message
    scene.spark.sql(f"DELETE FROM {scene.name} WHERE topic = 'history'")
    return _backfill(scene, message, lambda rows, _: scene.save(rows, "append"), *_CONSTANTS)


def _merged_atomically(scene: Scene) -> str:
    def append(rows: Any, _: int = 0) -> None:
        scene.save(rows, "append", atomic="on")

    message = error_of(lambda: append(_constant_keys(scene)))
    assert "500 new rows" in message, message
    _assert_rows(scene, _LIVE)
    return _backfill(scene, message, append, *_CONSTANTS)


def _overwrite_for_each_device(scene: Scene) -> str:
    def overwrite(rows: Any, device: int) -> None:
        rows.writeTo(scene.name).overwrite(expr(f"device = {device}"))

    _feed(scene)
    message = error_of(lambda: overwrite(_file(scene, 0, *_NULLS), 0))
    assert "ROWS_MERGED" in message, message
    return _backfill(scene, message, overwrite, *_NULLS)


def _copied_keys(scene: Scene) -> str:
    def derived(device: int) -> Any:
        rows = scene.read().where("device = 9")
        keys = ("topic", "partition AS partition", "bigint(offset) AS offset")
        return rows.selectExpr("ts", f"{device} device", "a", "b", *keys)

    _feed(scene)
    message = error_of(derived(5).writeTo(scene.name).append)
    assert "KAFKA_KEYS_COPIED" in error_of(lambda: scene.save(derived(5), "append", atomic="on"))
    scene.save(derived(9), "append", allow=re.findall(r"set allow=(\w+)", message)[0])
    _assert_rows(scene, _LIVE)
    for _ in range(2):
        scene.save(_pasted(message, derived(5)), "append")
        _assert_rows(scene, _LIVE + Counter({(5, 1, 1): 1, (5, 2, 2): 1}))
    return message


def _new_flag(keeps_nulls: bool) -> Callable[[Scene], str]:
    def story(scene: Scene) -> str:
        letters = str(scene.work / f"letters-{scene.table}")
        options = _OPTIONS | {"json_column": "value", "json_schema": "a INT"}
        options |= {"on_row_error": "dead_letter", "dead_letter_dir": letters}

        def start(*messages: tuple[int, str]) -> None:
            rows = scene.spark.createDataFrame(messages, "offset LONG, value STRING")
            stream = scene.stream(rows.selectExpr("*", f"{_NOON} ts", "'t' topic", "0 partition"))
            place = {"addr": scene.server.addr, "table": scene.table, "timestamp": "ts"}
            prepare(stream, options | place)
            scene.run(stream, **options)

        scene.sql("DROP TABLE {}")
        start((0, '{"a": 0}'))
        options["json_schema"] += ", open BOOLEAN"
        new = [(1, '{"a": 1, "open": true}'), (2, '{"a": 2}')]
        message = error_of(lambda: start(*new))
        if keeps_nulls:
            options["json_schema"] = "a INT, open " + re.findall(r"field as (\w+)", message)[0]
        else:
            options.update(re.findall(r"set (nulls_\w+)=(\w+)", message))
        missing, true = (None, "true") if keeps_nulls else (False, True)
        for _ in range(2):
            start(*new)
        found = [row[0] for row in scene.sql('SELECT "open" FROM {} ORDER BY a')]
        assert found == [missing, true, missing], found
        return message

    return story


ALL: dict[str, Callable[[Scene], str]] = {
    "a backfill without Kafka's columns": _without_columns,
    "null Kafka keys": _null_keys,
    "constant Kafka keys": _merged,
    "constant Kafka keys in an atomic append": _merged_atomically,
    "Kafka keys in an overwrite for each device": _overwrite_for_each_device,
    "copied Kafka keys": _copied_keys,
    "a new flag that defaults to false": _new_flag(keeps_nulls=False),
    "a new flag that keeps its nulls": _new_flag(keeps_nulls=True),
}

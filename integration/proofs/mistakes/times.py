"""Trials of the advice for dates, local times, nanoseconds and units. They are told like :mod:`.stories`."""

from __future__ import annotations

import re
from collections.abc import Callable
from typing import Any

from integration.proofs.mistakes.stories import Scene, error_of

UPSERT = "ON t.ts = s.ts WHEN MATCHED THEN UPDATE SET * WHEN NOT MATCHED THEN INSERT *"
NOON = "TIMESTAMP_NTZ '2026-01-05 12:00:00'"


def _session(scene: Scene, **options: str) -> Any:
    """A session in New York, whose catalog has these options."""
    spark = scene.spark.newSession()
    spark._jvm.SparkSession.setActiveSession(spark._jsparkSession)
    catalog = "spark.sql.catalog." + scene.name.partition(".")[0]
    spark.conf.set(catalog, "org.questdbsf.spark.QuestDbCatalog")
    for key, value in {"addr": scene.server.addr, **options}.items():
        spark.conf.set(f"{catalog}.{key}", value)
    spark.conf.set("spark.sql.session.timeZone", "America/New_York")
    return spark


def _create(scene: Scene, time: str = "TIMESTAMP") -> None:
    scene.sql("DROP TABLE {}")
    keys = "TIMESTAMP(ts) PARTITION BY DAY WAL DEDUP UPSERT KEYS(ts)"
    scene.sql(f"CREATE TABLE {{}} (ts {time}, v LONG) {keys}")


def _assert_rows(scene: Scene, *rows: str) -> None:
    found = scene.sql("SELECT to_str(ts::timestamp, 'yyyy-MM-dd HH:mm'), v FROM {}")
    assert [f"{time} {value}" for time, value in found] == list(rows), found


def _options(pattern: str, message: str) -> dict[str, str]:
    return dict(re.findall(pattern, message)[:1])


def _without_zone(value: str, pattern: str, stored: str, **given: str) -> Callable[[Scene], str]:
    def story(scene: Scene) -> str:
        _create(scene)
        insert = f"INSERT INTO {scene.name} SELECT {value}, 1"
        merge = f"MERGE INTO {scene.name} t USING (SELECT {value} ts, 2 v) s {UPSERT}"
        before = _session(scene, **given)
        message = error_of(lambda: before.sql(insert))
        advised = _options(pattern, message)
        of_merge = error_of(lambda: before.sql(merge))
        assert "select a stored row" in of_merge and not _options(pattern, of_merge), of_merge
        spark = _session(scene, **given, **advised)
        for statement in (insert, merge) * 2:
            spark.sql(statement)
        _assert_rows(scene, f"2026-01-05 {stored} 2")
        return message

    return story


def _merge_into_a_recorded_zone(scene: Scene) -> str:
    scene.sql("DROP TABLE {}")
    spark = _session(scene, ntz_zone="Europe/Oslo")
    properties = "TBLPROPERTIES (timestamp 'ts', dedup_keys 'ts')"
    spark.sql(f"CREATE TABLE {scene.name} {properties} AS SELECT {NOON} ts, 1L v")
    merge = f"MERGE INTO {scene.name} t USING (SELECT {NOON} ts, 2 v) s {UPSERT}"
    message = error_of(lambda: spark.sql(merge))
    advised = _session(scene, **dict(re.findall(r"(\w+)=([\w/]+)", message)))
    for _ in range(2):
        advised.sql(merge)
    _assert_rows(scene, "2026-01-05 11:00 2")
    return message


def _repeated_hour(scene: Scene) -> str:
    _create(scene)
    spark = _session(scene)

    def load(kind: str, *times: str, **options: str) -> None:
        lines = [(f'{{"ts": "2026-04-05 {time}", "v": {n}}}',) for n, time in enumerate(times)]
        options |= {"json_column": "value", "json_schema": f"ts {kind}, v LONG"}
        scene.save(spark.createDataFrame(lines, "value STRING"), "append", **options)

    local = ("01:30", "02:30", "02:30")
    message = error_of(lambda: load("TIMESTAMP_NTZ", *local, ntz_zone="Australia/Sydney"))
    spark.conf.set("spark.sql.session.timeZone", re.findall(r"timeZone to ([\w/]+)", message)[0])
    for _ in range(2):
        load("TIMESTAMP", "01:30", "02:30+11:00", "02:30+10:00")
    _assert_rows(scene, "2026-04-04 14:30 0", "2026-04-04 15:30 1", "2026-04-04 16:30 2")
    return message


def _nanoseconds(scene: Scene) -> str:
    _create(scene, "TIMESTAMP_NS")
    spark = _session(scene)
    source = "(SELECT {} ts, id v FROM range(4, 7))"
    time = "make_timestamp(2026, 1, id, 12, 0, 0, 'UTC')"
    merge = f"MERGE INTO {scene.name} t USING {source} s {UPSERT}"
    first = error_of(lambda: spark.sql(f"UPDATE {scene.name} SET ts = now()"))
    conversion = re.findall(r"value with (.*?), or", first)[0]
    delete = f"DELETE FROM {scene.name} WHERE ts < '2026-01-05'"
    second = error_of(lambda: spark.sql(delete))
    for _ in range(2):
        _session(scene).sql(merge.format(conversion.replace("...", time)))
        _session(scene, **_options(r"Set (nanos)=(\w+)", second)).sql(delete)
    _assert_rows(scene, "2026-01-05 12:00 5", "2026-01-06 12:00 6")
    return first + second


def _dates_for_a_date_column(scene: Scene) -> str:
    _create(scene)
    scene.sql("ALTER TABLE {} ADD COLUMN due DATE")
    spark = _session(scene)
    rows = spark.sql(f"SELECT TIMESTAMP '2026-01-01' ts, 1L v, {_DAY} due")
    message = error_of(lambda: scene.save(rows, "append"))
    advised = _options(_TYPE, message)
    for _ in range(2):
        scene.save(rows, "append", **advised)
    read = spark.read.load(scene.table, "questdb-sf", addr=scene.server.addr, **advised)
    assert read.where(f"due = {_DAY}").count() == 1, read.collect()
    return message


def _date_as_digits(digits: int, stored: str) -> Callable[[Scene], str]:
    def story(scene: Scene) -> str:
        _create(scene)
        rows = _session(scene).sql(f"SELECT {digits} ts, 1L v")
        message = error_of(lambda: scene.save(rows, "append"))
        parsed = re.findall(r"parse it with (.*?'\))", message)[0].replace("...", "ts")
        for _ in range(2):
            scene.save(rows.selectExpr(f"{parsed} ts", "v"), "append")
        _assert_rows(scene, f"2026-01-05 {stored} 1")
        return message

    return story


def _date_in_a_message(digits: int, stored: str) -> Callable[[Scene], str]:
    def story(scene: Scene) -> str:
        _create(scene)
        feed = _session(scene).sql(f"""SELECT '{{"ts": {digits}, "v": 1}}' value""")
        options = {"json_column": "value", "json_schema": "ts TIMESTAMP, v LONG"}
        message = error_of(lambda: scene.save(feed, "append", **options))
        form = re.findall(r"such as '(\w+)'", message)[0]
        for _ in range(2):
            scene.save(feed, "append", json_formats=f"ts {form}", **options)
        _assert_rows(scene, f"2026-01-05 {stored} 1")
        return message

    return story


def _seconds_before_1970(scene: Scene) -> str:
    _create(scene)
    scene.sql("ALTER TABLE {} ADD COLUMN born TIMESTAMP")
    rows = _session(scene).sql("SELECT TIMESTAMP '2026-01-01' ts, 1L v, -157766400L born")
    message = error_of(lambda: scene.save(rows, "append"))
    option = re.findall(r"its unit in (\w+)", message)[0]
    for _ in range(2):
        scene.save(rows, "append", **{option: "born s"})
    assert (found := scene.sql("SELECT year(born) FROM {}")) == [(1965,)], found
    return message


def _small_number(scene: Scene) -> str:
    _create(scene)
    rows = _session(scene).sql("SELECT 86400 ts, 1L v")
    message = error_of(lambda: scene.save(rows, "append"))
    option = re.findall(r"its unit in (\w+)", message)[0]
    for _ in range(2):
        scene.save(rows, "append", **{option: "ts s"})
    _assert_rows(scene, "1970-01-02 00:00 1")
    return message


def _in_own_session(story: Callable[[Scene], str]) -> Callable[[Scene], str]:
    """Gives the thread its session back, which the next trial needs."""

    def told(scene: Scene) -> str:
        try:
            return story(scene)
        finally:
            scene.spark._jvm.SparkSession.setActiveSession(scene.spark._jsparkSession)

    return told


_UTC, _TYPE = r"set (ntz_zone)=(UTC)", r"set (column_types)='(.*?)'"
_DAY = "DATE '2026-01-05'"
_STORIES = {
    "a local time in UTC": _without_zone(NOON, _UTC, "12:00"),
    "a local time in the session's zone": _without_zone(NOON, r"(ntz_zone)=(\w+/\w+)", "17:00"),
    "a date for a TIMESTAMP column": _without_zone(_DAY, _TYPE, "00:00"),
    "a date beside another zone": _without_zone(_DAY, _TYPE, "00:00", ntz_zone="Asia/Tokyo"),
    "a merge into a recorded zone": _merge_into_a_recorded_zone,
    "a repeated hour": _repeated_hour,
    "nanoseconds as a time": _nanoseconds,
    "a date for a DATE column": _dates_for_a_date_column,
    "a date as digits": _date_as_digits(20260105, "05:00"),
    "a date and an hour as digits": _date_as_digits(2026010509, "14:00"),
    "a date as digits in a message": _date_in_a_message(202601050930, "14:30"),
    "a date and an hour in a message": _date_in_a_message(2026010509, "14:00"),
    "seconds before 1970 in an ordinary column": _seconds_before_1970,
    "a small number as a timestamp": _small_number,
}
ALL = {name: _in_own_session(story) for name, story in _STORIES.items()}

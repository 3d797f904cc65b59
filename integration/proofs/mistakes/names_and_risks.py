"""Trials of the errors for an ambiguous name, and for a risk that needs an explicit setting."""

from __future__ import annotations

import re
from collections.abc import Callable

import pytest

from integration.proofs.mistakes.stories import DAYS, Scene
from questdb_sf.spark import await_visible
from tests.harness.gateway import Gateway
from tests.harness.waiting import PATIENCE_SECONDS

_KEYS = "DEDUP ENABLE UPSERT KEYS(ts, id)"


def _rejection(job: Callable[[], object], code: str) -> str:
    with pytest.raises(Exception, match=code) as caught:
        job()
    return str(caught.value)


def _found(words: str, message: str) -> tuple[str, ...]:
    found = re.search(words, message)
    assert found, f"the message does not say /{words}/: {message}"
    return found.groups()


def _assert_table(scene: Scene, table: str, first_day: int) -> None:
    """Compares all rows. Only those of the first day may have another value than 1."""
    scene.server.await_applied(table)
    rows = scene.sql(f'SELECT day(ts), id, v FROM "{table}" ORDER BY ts, id')
    days = range(1, DAYS + 1)
    expected = [(day, key, first_day if day == 1 else 1) for day in days for key in (0, 1)]
    assert [tuple(row) for row in rows] == expected, f"{table} has {rows}"


def _upsert_with_setting(scene: Scene, code: str, words: str, **options: str) -> str:
    """Follows an error that names an option, for an upsert of the first day."""
    scene.sql(f"ALTER TABLE {{}} {_KEYS}")
    options = {"addr": scene.server.addr, "timestamp": "ts", **options}

    def job() -> None:
        scene.rows(1, value=2).write.save(scene.table, "questdb-sf", "append", **options)

    message = _rejection(job, code)
    _assert_table(scene, scene.table, 1)
    key, value = _found(words, message)
    options[key] = value
    job()
    job()
    if "sf_dir" in options:
        await_visible(scene.spark, PATIENCE_SECONDS, table=scene.table)
    _assert_table(scene, scene.table, 2)
    return message


def _ambiguous_name(scene: Scene) -> str:
    namesake = f"default.{scene.table}"
    scene.sql(f"ALTER TABLE {{}} {_KEYS}")
    scene.sql(f'CREATE TABLE "{namesake}" (LIKE {{}})')
    scene.sql(f'INSERT INTO "{namesake}" SELECT * FROM {{}}')

    def append(name: str, value: int) -> None:
        scene.rows(1, value=value).writeTo(name).append()

    message = _rejection(lambda: append(scene.name.replace(".", ".default."), 9), "NAME_INVALID")
    quoted, plain = _found(r"write (\S+) instead.* write (\S+) instead", message)
    for _ in range(2):
        append(quoted, 2)
        append(plain, 3)
    _assert_table(scene, namesake, 2)
    _assert_table(scene, scene.table, 3)
    return message


def _clear_credentials(scene: Scene) -> str:
    addr = f"[::ffff:127.0.0.1]:{scene.server.port}"  # this host, in a form that counts as remote
    words = r"trust the network, set (\w+)=(\w+)"
    return _upsert_with_setting(
        scene, "CONFIG_MISSING", words, addr=addr, username="u", password="p"
    )


def _blocked_sql(scene: Scene) -> str:
    with Gateway(scene.server) as gateway:
        gateway.status = lambda request: 403 if "/exec" in request else None
        words = r"without checks, set (\w+)=(\w+)"
        return _upsert_with_setting(scene, "CONFIG_MISSING", words, addr=gateway.addr)


def _on_databricks(scene: Scene, **options: str) -> str:
    mark, conf = "spark.databricks.cluster.profile", scene.spark._jsc.sc().conf()
    conf.set(mark, "singleNode")
    try:
        words = r"set (\w+_is_persistent)=(\w+)"
        return _upsert_with_setting(scene, "CONFIG_CONFLICT.*Databricks", words, **options)
    finally:
        conf.remove(mark)


def _managed_slots(scene: Scene) -> str:
    slots = {"sf_dir": str(scene.work / scene.table), "sf_min_free_bytes": "0"}
    return _on_databricks(scene, commit_on="store", sender_id="job", **slots)


def _managed_dead_letters(scene: Scene) -> str:
    letters = str(scene.work / scene.table)
    return _on_databricks(scene, on_row_error="dead_letter", dead_letter_dir=letters)


RISKS: dict[str, Callable[[Scene], str]] = {
    "a table with the prefix default": _ambiguous_name,
    "credentials without TLS": _clear_credentials,
    "blocked SQL": _blocked_sql,
}
ALONE: dict[str, Callable[[Scene], str]] = {
    "slots on a managed platform": _managed_slots,
    "dead letters on a managed platform": _managed_dead_letters,
}
"""These change a setting of the whole application, so no other trial may run meanwhile."""

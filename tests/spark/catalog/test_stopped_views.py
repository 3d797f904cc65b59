"""A statement leaves each materialized view right, or is rejected until the user chooses what the view loses."""

from __future__ import annotations

import re
from concurrent.futures import ThreadPoolExecutor
from contextlib import nullcontext

import pytest

from questdb_sf.spark import execute
from tests.harness.database import QuestDb
from tests.harness.healthy import SLOW_STEP
from tests.harness.releases import Release
from tests.harness.waiting import eventually

pytestmark = pytest.mark.spark

RECREATE = "CREATE TABLE {t} (ts TIMESTAMP, v INT) TIMESTAMP(ts) PARTITION BY DAY WAL"
LIMIT = "ALTER MATERIALIZED VIEW {t}_v SET REFRESH LIMIT 50 YEARS; "
CHOICES = ("VIEW_HISTORY_LOST", "VIEW_LEFT_STALE")
HARMLESS = [
    "INSERT INTO {t} (ts, v) VALUES ('2026-01-05', 1)",
    "ALTER TABLE {t} ADD COLUMN more LONG",
]
HARMLESS_FROM_10_4 = [
    "UPDATE {t} SET v = 2",
    "ALTER TABLE {t} DROP PARTITION WHERE ts < '2026-01-04'",
    "ALTER TABLE {t} DROP COLUMN note",
    "ALTER TABLE {t} ALTER COLUMN note TYPE STRING",
    "ALTER TABLE {catalog}.{t} DROP COLUMN note",
]
ONLY_NAMED = [
    "DROP TABLE {t}; " + RECREATE,
    "REFRESH MATERIALIZED VIEW {t}_v FULL",
    "DROP TABLE {catalog}.{t}; " + RECREATE,
]
STATEMENTS = [
    *ONLY_NAMED,
    *HARMLESS,
    *HARMLESS_FROM_10_4,
    "TRUNCATE TABLE {t}",
    LIMIT + "TRUNCATE TABLE {t}",
    "ALTER TABLE \"{t}\" DROP PARTITION WHERE ts = '2026-01-04'",
    "ALTER TABLE {t} DETACH PARTITION LIST '2026-01-04'",
    "ALTER TABLE {t} ALTER COLUMN v TYPE DOUBLE",
    "ALTER TABLE {t} RENAME COLUMN v TO w; ALTER TABLE {t} RENAME COLUMN w TO v",
    "RENAME TABLE {t} TO {t}_old; " + RECREATE,
    LIMIT + "TRUNCATE TABLE {catalog}.{t}",
    "ALTER TABLE {catalog}.{t} ALTER COLUMN v TYPE DOUBLE",
    "ALTER TABLE {catalog}.{t} RENAME TO {t}_old; " + RECREATE,
    "DELETE FROM {catalog}.{t} WHERE ts >= '2026-01-04 00:00:00Z' AND ts < '2026-01-05 00:00:00Z'",
]


@pytest.mark.parametrize("release", [None, "10.4"])
def test_each_view_follows_or_rejects(spark, server, table, spark_log, release):
    def has_first_day(name):
        return bool(db.sql(f"SELECT 1 FROM {name} WHERE ts = '2026-01-01'"))

    def has_copy(view):
        copies = db.sql(f"SELECT table_name FROM tables() WHERE table_name ~ '^{view}_copy'")
        return any(has_first_day(copy) for [copy] in copies)

    def follow_advice(view, views):
        # The latest advice holds, because a table may have been created again.
        said = "\n".join([spark_log(), *failed_reads])
        named = re.findall(
            rf"(?:\[VIEW_INVALID\]|TABLE_SUSPENDED).*?view '{view}' (.*) run: (.*)", said
        )
        if not named:
            return
        words, statements = named[-1]
        for advised in statements.split("; "):
            execute(spark, advised, addr=db.addr)
        if "Then drop the view, and create it again" in words:
            [[definition]] = db.sql(f"SHOW CREATE MATERIALIZED VIEW {view}")
            for step in (f"DROP MATERIALIZED VIEW {view}", definition, f"SELECT * FROM {view}"):
                execute(spark, step, addr=db.addr)
            if view == views[0]:
                with pytest.raises(Exception, match="TABLE_SUSPENDED") as caught:
                    execute(spark, f"SELECT * FROM {views[1]}", addr=db.addr)
                failed_reads.append(str(caught.value))

    def run(statement, name, allow):
        text = statement.format(t=name, catalog=table + allow)
        if "{catalog}" in statement:
            spark.sql(text)
        else:
            execute(spark, text, {"addr": db.addr, "allow": allow})

    def run_or_allow(statement, name, choice):
        """Returns the code that the statement has needed, if any."""
        log = f"SELECT count() FROM wal_transactions('{name}')"
        before = None if statement == RECREATE else db.sql(log)
        try:
            run(statement, name, "")
        except Exception as error:
            assert re.search("VIEW_HISTORY_LOST|VIEW_LEFT_STALE", str(error)), error
            assert db.sql(log) == before, statement
            has_setting = f"SET spark.sql.catalog.{table}.allow=VIEW_" in str(error)
            assert has_setting == ("{catalog}" in statement), error
            allow = choice if f"allow={choice}" in str(error) else "VIEW_LEFT_STALE"
            run(statement, name, allow)
            return allow
        return ""

    def trial(numbered):
        name, statements = f"{table}_{numbered[0]}x", numbered[1]
        views = [f"{name}_v", f"{name}_w"]
        columns = "(ts TIMESTAMP, v INT, note VARCHAR) TIMESTAMP(ts)"
        db.sql(f"CREATE TABLE {name} {columns} PARTITION BY DAY WAL")
        days = ", ".join(f"('2026-01-0{day}', 1, 'n')" for day in (1, 3, 4, 5))
        db.sql(f"INSERT INTO {name} VALUES {days}")
        for view, base in zip(views, (name, views[0]), strict=True):
            query = f"SELECT ts, sum(v) v FROM {base} SAMPLE BY 1d"
            db.sql(f"CREATE MATERIALIZED VIEW {view} AS ({query}) PARTITION BY MONTH")
        eventually("the views are filled", lambda: has_first_day(views[1]))
        db.sql(f"ALTER TABLE {name} SET TTL 3 DAYS")  # The first day becomes history.
        db.await_applied(name)

        choice = CHOICES[numbered[0] % 2]
        needed = {run_or_allow(statement, name, choice) for statement in statements.split("; ")}
        is_harmless = statements in HARMLESS or (release and statements in HARMLESS_FROM_10_4)
        assert (needed == {""}) == bool(is_harmless or statements in ONLY_NAMED), statements
        if is_harmless or (needed <= {"", "VIEW_HISTORY_LOST"} and statements not in ONLY_NAMED):
            warned = re.findall(rf"WARN.*{name}.*", spark_log())
            assert not [line for line in warned if not SLOW_STEP.search(line)], statements
        for view in views:
            follow_advice(view, views)
            is_given_up = "VIEW_HISTORY_LOST" in needed or (
                statements.startswith("REFRESH") and view == views[0]
            )
            assert has_first_day(view) or has_copy(view) or is_given_up, statements
        if "DOUBLE" in statements:  # The upper view's types change only with the lower view's.
            assert f'VIEW "{views[1]}" FULL' not in spark_log(), statements
        value = 1.5 if "DOUBLE" in statements else 1
        db.sql(f"INSERT INTO {name} (ts, v) VALUES ('2026-01-06', {value})")
        db.await_applied(name)
        sums = "SELECT ts, sum(v) FROM {} WHERE ts >= '2026-01-04' SAMPLE BY 1d".format
        eventually(
            f"the views equal their table after {statements}",
            lambda: db.sql(sums(views[0])) == db.sql(sums(views[1])) == db.sql(sums(name)),
        )

    db, failed_reads = QuestDb(), []
    with Release(server, release) if release else nullcontext(server) as front:
        db.port = front.port
        for allow in ("", *CHOICES):
            catalog = f"spark.sql.catalog.{table}{allow}"
            spark.conf.set(catalog, "org.questdbsf.spark.QuestDbCatalog")
            spark.conf.set(f"{catalog}.addr", db.addr)
            spark.conf.set(f"{catalog}.allow", allow)
        with ThreadPoolExecutor(8) as pool:
            list(pool.map(trial, enumerate(STATEMENTS)))
        for kind, letter in (("MATERIALIZED VIEW", "M"), ("TABLE", "T")):
            own = f"table_name ~ '^{table}_' AND table_type = '{letter}'"
            for [name] in db.sql(f"SELECT table_name FROM tables() WHERE {own}"):
                db.sql(f"DROP {kind} {name}")

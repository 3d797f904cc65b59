"""Collations and lengths come back, and the record follows its table or says why it cannot."""

from __future__ import annotations

import re

import pytest

from questdb_sf import dead_letters
from tests.harness.relay import Relay
from tests.harness.spark import end_writes, time_zone
from tests.harness.waiting import eventually

pytestmark = pytest.mark.spark

RECORD = "questdb_sf_types"
TIMES = (
    "TIMESTAMP '2025-03-01 12:00:00' ts, DATE '2025-03-01' due,"
    " TIMESTAMP_NTZ '2025-03-01 09:30:00' wall"
)
AS_WRITTEN = [("2025-03-01", "2025-03-01 09:30:00")]


@pytest.fixture
def sql(spark, server, table):
    """Runs a statement in New York, with ``@`` for the test's table."""
    spark.conf.set("spark.sql.catalog.declared", "org.questdbsf.spark.QuestDbCatalog")
    spark.conf.set("spark.sql.catalog.declared.addr", server.addr)
    with time_zone(spark, "America/New_York"):
        yield lambda text: [
            tuple(row) for row in spark.sql(text.replace("@", f"declared.{table}")).collect()
        ]


@pytest.fixture
def save(server, table):
    def save(frame, **options):
        options = {"addr": server.addr, "table": table, "timestamp": "ts", **options}
        frame.write.format("questdb-sf").mode("append").options(**options).save()

    return save


def texts(sql, name="@"):
    return {row[0]: row[1] for row in sql(f"DESCRIBE {name}") if re.search("char|string", row[1])}


def test_lengths_pad_and_refuse(sql, server, table):
    sql(
        "CREATE TABLE @ (ts TIMESTAMP, kind CHAR(6), code VARCHAR(3)) TBLPROPERTIES (symbols 'kind')"
    )
    rows = "(1, 'Böök', 'é😀é   '), (2, 'Böök    ', 'a '), (3, NULL, '')"
    sql(f"INSERT INTO @ SELECT timestamp_seconds(col1), col2, col3 FROM VALUES {rows}")
    server.assert_rows(table, "kind, code", [["Böök  ", "é😀é"], ["Böök  ", "a "], [None, ""]])
    server.sql(f"INSERT INTO {table} VALUES (now(), 'Böök', 'b')")
    assert sql("SELECT kind, count(*) FROM @ WHERE kind = 'Böök' GROUP BY 1") == [("Böök  ", 3)]
    for verb, value in (("INTO", "'abcd'"), ("OVERWRITE", "1234")):
        with pytest.raises(Exception, match=r"VALUE_INVALID.*'code'.*VARCHAR\(3\)"):
            sql(f"INSERT {verb} @ VALUES (now(), NULL, {value})")
    sql("ALTER TABLE @ ALTER COLUMN code TYPE VARCHAR(4)")
    sql("INSERT OVERWRITE @ VALUES (now(), 'a', 'abcd')")
    sql("ALTER TABLE @ RENAME COLUMN kind TO sort")
    sql("ALTER TABLE @ ADD COLUMNS (kind CHAR(2), gone CHAR(1))")
    sql("ALTER TABLE @ DROP COLUMN gone")
    server.sql(f"ALTER TABLE {table} ADD COLUMN gone VARCHAR")
    sql("CREATE TABLE @_copy AS SELECT * FROM @")
    kept = {"sort": "char(6)", "code": "varchar(4)", "kind": "char(2)", "gone": "string"}
    assert texts(sql) == texts(sql, "@_copy") == kept


@pytest.mark.nightly
def test_lengths_hold_in_an_outage_and_in_a_replay(spark, sql, save, server, table, tmp_path):
    sql("CREATE TABLE @ (ts TIMESTAMP, kind CHAR(3))")
    with Relay(server) as relay:
        stored = {"commit_on": "store", "sf_dir": str(tmp_path / "sf"), "sender_id": "outage"}
        save(spark.sql("SELECT now() ts, 'a' kind"), addr=relay.addr, **stored)
        relay.open()
        server.await_count(table, 1)
        end_writes(spark)
    letters = tmp_path / "letters"
    too_long = spark.sql("SELECT now() ts, 'bcde' kind")
    save(too_long, on_row_error="dead_letter", dead_letter_dir=str(letters))
    (letter,) = letters.glob("*.jsonl")
    letter.write_text(letter.read_text().replace("bcde", "b"))
    dead_letters.replay(letters, f"ws::addr={server.addr};")
    server.assert_rows(table, "kind", [["a  "], ["b  "]])


def test_the_letters_of_a_write_without_the_record_are_replayed_without_it(
    spark, sql, save, server, table, tmp_path
):
    sql("CREATE TABLE @ (ts TIMESTAMP, kind CHAR(3), v INT) TBLPROPERTIES (column_types 'v BYTE')")
    letters = tmp_path / "letters"
    off = {"record_types": "off", "on_row_error": "dead_letter", "dead_letter_dir": str(letters)}
    save(spark.sql("SELECT now() ts, 'a' kind, 300 v"), **off)
    with Relay(server) as relay:  # without a server, the row gets into a frame
        stored = {"commit_on": "store", "sf_dir": str(tmp_path / "sf"), "sender_id": "outage"}
        save(spark.sql("SELECT now() ts, 'bcde' kind, 300 v"), addr=relay.addr, **stored, **off)
        relay.open()
        eventually("the frame's letter", lambda: list(letters.glob("[!.]*.qwp")))
        end_writes(spark)
    server.sql(f"ALTER TABLE {table} ALTER COLUMN v TYPE LONG")
    server.await_applied(table)
    assert [one.left for one in dead_letters.replay(letters, server.addr)] == [[], []]
    server.assert_rows(table, "kind, v", [["a", 300], ["bcde", 300]])


def test_a_collation_decides_what_is_equal(spark, sql, save, server, table):
    rows = "SELECT now() ts, explode(array('Oslo', 'OSLO', 'bergen')) city"
    if spark.version < "4":
        sql("CREATE TABLE @ (ts TIMESTAMP, city VARCHAR(9))")
        server.sql(f"UPDATE {RECORD} SET spark_type = 'STRING COLLATE UTF8_LCASE'")
        sql(f"INSERT INTO @ {rows}")
        for statement in ("SELECT count(*) FROM @", "DELETE FROM @"):
            with pytest.raises(Exception, match=r"TYPE_UNSUPPORTED.*column_types='city VARCHAR'"):
                sql(f"{statement} WHERE city = 'Oslo'")
        assert sql("SELECT count(ts) FROM @") == [(3,)]
        read = spark.read.load(table, "questdb-sf", addr=server.addr, column_types="city VARCHAR")
        assert read.where("city = 'Oslo'").count() == 1
        return
    collated = spark.sql(rows).selectExpr("ts", "city COLLATE UTF8_LCASE AS city")
    save(collated, create_table="on", symbols="city")
    assert sql("SELECT count(*) FROM @ WHERE city = 'oslo'") == [(2,)]
    assert sorted(sql("SELECT count(*) FROM @ GROUP BY city")) == [(1,), (2,)]
    assert sql("SELECT min(city) FROM @") == [("bergen",)]
    assert sql("SELECT count(*) FROM (SELECT DISTINCT city FROM @ LIMIT 2)") == [(2,)]
    sql("ALTER TABLE @ ALTER COLUMN city TYPE STRING COLLATE sr_Cyrl_SRB_CI")
    assert texts(sql) == {"city": "string collate sr_Cyrl_SRB_CI"}


def test_a_damaged_entry_is_named(spark, sql, save, server, table):
    sql(f"CREATE TABLE @ AS SELECT {TIMES}, 'a' note")
    read = spark.read.format("questdb-sf").options(addr=server.addr, table=table)
    named = f"TABLE_MISMATCH.*column 'wall' of table '{table}' is damaged"
    for damage in ("ntz_zone = NULL", "ntz_zone = 'Mars/Olympus'", "spark_type = 'CHAR(2)'"):
        server.sql(f"UPDATE {RECORD} SET {damage} WHERE column_name = 'wall'")
        with pytest.raises(Exception, match=named):
            read.load()
        with pytest.raises(Exception, match=named):
            save(spark.sql(f"SELECT {TIMES}"))
    assert read.option("column_types", "wall TIMESTAMP").load().count() == 1
    sql("DROP TABLE @")


def test_a_write_is_rejected_once_the_record_is_gone(sql, server):
    sql(f"CREATE TABLE @ AS SELECT {TIMES}")
    server.sql(f"DROP TABLE {RECORD}")
    with pytest.raises(Exception, match=r"CONFIG_MISSING.*column_types='due DATE'"):
        sql(f"INSERT INTO @ SELECT {TIMES}")
    assert sql("SELECT count(*) FROM @") == [(1,)]


def test_a_time_among_days_names_the_cure(spark, sql, save, server, table):
    sql(f"CREATE TABLE @ AS SELECT {TIMES}")
    noon = spark.sql(f"SELECT ts, ts due FROM (SELECT {TIMES})")
    with pytest.raises(Exception, match=r"VALUE_INVALID.*record_types=off"):
        save(noon)
    save(noon, record_types="off")
    with pytest.raises(Exception, match=r"VALUE_INVALID.*column_types='due TIMESTAMP'"):
        sql("SELECT due FROM @")
    read = spark.read.format("questdb-sf").options(addr=server.addr, column_types="due TIMESTAMP")
    assert len(read.load(table).collect()) == 2


@pytest.mark.real
def test_the_record_follows_a_rebase(spark, sql, new_server):
    def rebase(name):
        server.await_applied(name)
        server.sql(f"ALTER TABLE {name} SUSPEND WAL")
        server.sql(f"ALTER TABLE {name} REBASE WAL")

    def times(name):
        return sql(f"SELECT DISTINCT string(due), string(wall) FROM rebased.{name}")

    server = new_server(environment={"QDB_CAIRO_WAL_APPLY_SUSPENDED_WRITE_DENIED": "true"}).start()
    spark.conf.set("spark.sql.catalog.rebased", "org.questdbsf.spark.QuestDbCatalog")
    spark.conf.set("spark.sql.catalog.rebased.addr", server.addr)
    sql("CREATE TABLE rebased.a (ts TIMESTAMP NOT NULL, due TIMESTAMP, wall TIMESTAMP)")
    sql(f"REPLACE TABLE rebased.a AS SELECT {TIMES}")
    rebase("a")
    rebase("a")
    server.sql("INSERT INTO a SELECT * FROM a")
    assert times("a") == AS_WRITTEN

    sql("ALTER TABLE rebased.a RENAME TO C")
    rebase("C")
    instants = spark.sql(f"SELECT ts, timestamp(due), timestamp(wall) FROM (SELECT {TIMES})")
    write = instants.write.format("questdb-sf").mode("append")
    write.options(addr=server.addr, table="c", timestamp="ts").save()
    assert times("c") == AS_WRITTEN

    rebase("C")
    end_writes(spark)
    server.stop()  # which ends the counts that prove a rebase
    server.start()
    with pytest.raises(Exception, match=r"TABLE_MISMATCH.*table 'C'.*column_types") as doubt:
        times("c")
    server.sql(re.search("INSERT INTO [^;]+", str(doubt.value))[0])
    assert times("c") == AS_WRITTEN

"""MERGE and UPDATE. ``MergeCommitTest`` has the rules of the commit, and ``test_delta.py`` compares with Delta."""

from __future__ import annotations

import pytest

from questdb_sf.spark import failure
from tests.harness.gateway import Gateway
from tests.harness.spark import time_zone
from tests.harness.warning_codes import logged

pytestmark = pytest.mark.spark
NOON = "TIMESTAMP '2026-01-05 12:00:00Z'"
KEYS = "ON t.ts = s.ts AND t.k = s.k"
UPSERT = "WHEN MATCHED THEN UPDATE SET * WHEN NOT MATCHED THEN INSERT *"


class Target:
    """A table with a catalog of its own, and the rows a and b at noon."""

    def __init__(self, spark, server, table, columns="", values="", keys="k", **options):
        self.spark, self.server, self.table = spark, server, table
        self.name = f"m_{table}.{table}"
        spark.conf.set(f"spark.sql.catalog.m_{table}", "org.questdbsf.spark.QuestDbCatalog")
        for key, value in {"addr": server.addr, **options}.items():
            spark.conf.set(f"spark.sql.catalog.m_{table}.{key}", value)
        server.sql(
            f"CREATE TABLE {table} (ts TIMESTAMP, k SYMBOL, n INT{columns}) TIMESTAMP(ts)"
            f" PARTITION BY DAY WAL DEDUP UPSERT KEYS(ts, {keys})"
        )
        rows = (f"('2026-01-05T12', '{k}', {n}{values})" for k, n in (("a", 1), ("b", 2)))
        server.sql(f"INSERT INTO {table} VALUES {', '.join(rows)}")

    def merge(self, rows, rest=f"{KEYS} {UPSERT}"):
        return f"MERGE INTO {self.name} t USING (VALUES {rows} AS v(ts, k, n)) s {rest}"

    def rows(self, columns="k, n"):
        self.server.settle(self.table)
        return self.server.sql(f"SELECT {columns} FROM {self.table} ORDER BY k")

    def transactions(self):
        query = f"SELECT sequencerTxn FROM wal_tables() WHERE name = '{self.table}'"
        return self.server.sql(query)[0][0]

    def assert_rejected(self, statement, fact):
        from pyspark.errors import UnsupportedOperationException

        before = self.transactions()
        with pytest.raises(UnsupportedOperationException, match=fact) as caught:
            self.spark.sql(statement)
        assert failure(caught.value).code.value == "SPARK_UNSUPPORTED"
        assert self.transactions() == before


@pytest.mark.oldest_spark
def test_a_merge_takes_the_first_clause_in_one_quiet_transaction(spark, server, table):
    target = Target(spark, server, table)
    statement = target.merge(
        f"({NOON}, 'a', 5), ({NOON}, 'b', 1), ({NOON}, 'c', 3), ({NOON}, 'd', 0)",
        f"{KEYS} WHEN MATCHED AND s.n > t.n THEN UPDATE SET n = t.n + s.n"
        " WHEN MATCHED THEN UPDATE SET n = NULL WHEN NOT MATCHED AND s.n > 0 THEN INSERT *",
    )
    persisted = spark.sparkContext._jsc.getPersistentRDDs
    before, log = set(persisted()), (spark.work / "spark.log").read_text(errors="replace")
    assert "as one upsert" in spark.sql(f"EXPLAIN {statement}").first()[0]
    assert target.transactions() == 1
    with time_zone(spark, "Asia/Kolkata"):
        assert tuple(spark.sql(statement).first()) == (3, 2, 0, 1)
    assert target.rows() == [["a", 6], ["b", None], ["c", 3]]
    assert target.transactions() == 2
    assert set(persisted()) <= before
    assert logged((spark.work / "spark.log").read_text(errors="replace")[len(log) :]) == []


@pytest.mark.oldest_spark
def test_deletes_by_a_join_count_each_row_once(spark, server, table):
    target = Target(spark, server, table, ", flag BOOLEAN", ", true")
    server.sql(
        f"INSERT INTO {table} VALUES ('2026-01-07', 'c', 3, true), ('2026-01-08', 'd', 4, true)"
    )
    persisted = spark.sparkContext._jsc.getPersistentRDDs
    before, log = set(persisted()), (spark.work / "spark.log").read_text(errors="replace")
    statement = target.merge(
        f"({NOON}, 'a', 0), ({NOON}, 'a', 0), ({NOON}, 'e', 5)",
        f"{KEYS} WHEN MATCHED THEN DELETE"
        " WHEN NOT MATCHED THEN INSERT (ts, k, n, flag) VALUES (s.ts, s.k, s.n, 'false')"
        " WHEN NOT MATCHED BY SOURCE AND n = 3 THEN DELETE"
        " WHEN NOT MATCHED BY SOURCE AND n = 4 THEN UPDATE SET n = '40'",
    )
    assert spark.sql(statement).first().asDict() == {
        "num_affected_rows": 4,
        "num_updated_rows": 1,
        "num_deleted_rows": 2,
        "num_inserted_rows": 1,
    }
    assert target.rows("k, n, flag") == [["b", 2, True], ["d", 40, True], ["e", 5, False]]
    listed = "k IN (SELECT * FROM VALUES 'b', 'e', 'e', NULL) AND flag"
    assert tuple(spark.sql(f"DELETE FROM {target.name} WHERE {listed}").first()) == (1,)
    assert target.rows() == [["d", 40], ["e", 5]]
    assert set(persisted()) <= before
    assert logged((spark.work / "spark.log").read_text(errors="replace")[len(log) :]) == []


@pytest.mark.oldest_spark
def test_a_deleted_key_may_be_inserted_again(spark, server, table):
    target = Target(spark, server, table)
    server.sql(f"INSERT INTO {table} VALUES ('2026-01-05T12', NULL, 3)")
    reload = "ON FALSE WHEN NOT MATCHED THEN INSERT * WHEN NOT MATCHED BY SOURCE"
    rows = f"({NOON}, NULL, 5), ({NOON}, 'c', 6)"
    statement = target.merge(rows, f"{reload} AND n > 1 THEN DELETE")
    assert tuple(spark.sql(statement).first()) == (4, 0, 2, 2)
    before = target.transactions()
    assert tuple(spark.sql(statement).first()) == (4, 0, 2, 2)
    assert target.transactions() == before + 1
    assert target.rows() == [[None, 5], ["a", 1], ["c", 6]]
    twice = target.merge(f"({NOON}, 'a', 7), ({NOON}, 'a', 8)", f"{reload} THEN DELETE")
    target.assert_rejected(twice, "4 rows have only 3 different")
    updated = f"{reload} AND n = 1 THEN UPDATE SET n = 0 WHEN NOT MATCHED BY SOURCE THEN DELETE"
    target.assert_rejected(target.merge(f"({NOON}, 'a', 7)", updated), "row that is updated")


@pytest.mark.oldest_spark
def test_each_rejection_changes_nothing(spark, server, table):
    target = Target(spark, server, table, ", flag BOOLEAN", ", true", mergeSchema="true")
    update, row = f"UPDATE {target.name} SET", f"({NOON}, 'a', 5)"
    insert = "WHEN NOT MATCHED THEN INSERT (ts, k, flag) VALUES (s.ts, s.k, true)"
    for statement, fact in {
        f"{update} n = n / 2": r"does not fit.*try_cast\(round\(...\) AS INT\)",
        f"{update} ts = now()": "timestamp 'none', dedup_keys 'k'",
        f"{update} n = '3.5'": "CAST",
        f"{update} n = string(n)": "CAST",
        f"{update} k = 'c' WHERE n = 1": "changes column 'k'",
        f"{update} flag = NULL": "cannot hold a null",
        target.merge(row): r"the source lacks \[flag\]",
        target.merge(row, f"ON t.n = s.n {insert}"): "has not matched",
        target.merge(row, f"{KEYS} WHEN MATCHED THEN UPDATE SET n = length(input_file_name())"): (
            r"USING \(SELECT \*, input_file_name\(\) AS file"
        ),
        f"MERGE INTO {target.name} t USING (SELECT *, 1 AS volts FROM {target.name}) s {KEYS} {UPSERT}": (
            rf"ALTER TABLE {target.name} ADD COLUMNS \(volts INT\)"
        ),
    }.items():
        target.assert_rejected(statement, fact)


@pytest.mark.oldest_spark
def test_a_merge_has_one_clock_and_reads_only_its_keys(spark, server, table):
    with Gateway(server) as gateway:
        columns = ", since TIMESTAMP, until TIMESTAMP"
        target = Target(spark, server, table, columns, ", NULL, NULL", addr=gateway.addr)
        spark.sql(
            f"MERGE INTO {target.name} t USING (SELECT {NOON} ts, 'a' k, current_timestamp() since) s"
            f" {KEYS} WHEN MATCHED THEN UPDATE SET since = s.since, until = now()"
        )
        [hashed] = [one for one in gateway.requests if 'INTO "questdb_sf_read_' in one]
    assert "'a'" in hashed
    [[since, until], _] = target.rows("since, until")
    assert since is not None
    assert since == until


def test_a_table_without_a_time_is_merged_by_its_keys(spark, server, table):
    name = Target(spark, server, table).name + "_keys"
    spark.sql(
        f"CREATE TABLE {name} (k STRING, since DATE) TBLPROPERTIES (timestamp 'none', dedup_keys 'k')"
    )
    for key in "dbca":
        spark.sql(f"INSERT INTO {name} VALUES ('{key}', NULL)")
    log = (spark.work / "spark.log").read_text(errors="replace")
    spark.sql(
        f"MERGE INTO {name} t USING (VALUES 'a', 'b', 'e' AS v(k)) s ON t.k = s.k"
        " WHEN MATCHED AND s.k = 'a' THEN DELETE WHEN MATCHED THEN UPDATE SET since = '9999-12-31'"
        " WHEN NOT MATCHED THEN INSERT (k) VALUES (s.k)"
    )
    rows = spark.sql(f"SELECT k, string(since) FROM {name}").collect()
    assert dict(rows) == {"b": "9999-12-31", "c": None, "d": None, "e": None}
    assert logged((spark.work / "spark.log").read_text(errors="replace")[len(log) :]) == []


def test_an_update_keeps_each_other_value(spark, server, table, tmp_path):
    columns = (
        ", ns TIMESTAMP_NS, c CHAR, d DATE, ip IPV4, p DECIMAL(40, 2), g GEOHASH(3c), a DOUBLE[]"
    )
    values = ", '2026-01-05T12:00:00.000000001', NULL, '2026-01-05T01:02:03.004Z', NULL, 1.25m, #u33, ARRAY[1.5]"
    options = {"timestamp_unit": "s", "on_row_error": "dead_letter"}
    target = Target(spark, server, table, columns, values, dead_letter_dir=str(tmp_path), **options)
    others = "ts, ns, c, d, ip, p, g, a"
    before = target.rows(others)
    spark.sql(f"UPDATE {target.name} SET n = n * 2 WHERE n > (SELECT min(n) FROM {target.name})")
    assert target.rows() == [["a", 1], ["b", 4]]
    assert target.rows(others) == before


def test_a_value_that_spark_reads_inexactly_is_not_written_back(spark, server, table):
    value = ", '2026-01-05T12:00:00.000000001'"
    target = Target(spark, server, table, ", ns TIMESTAMP_NS", value, nanos="truncate")
    target.assert_rejected(f"UPDATE {target.name} SET n = 0", "alter column 'ns'")
    # An insert that has the value of the row which it replaces must not hide that.
    server.sql(f"INSERT INTO {table} VALUES ('2026-01-05T12', 'c', 3, '2026-01-05T12')")
    clauses = (
        "ON FALSE WHEN NOT MATCHED THEN INSERT (ts, k, ns) VALUES (s.ts, s.k, s.ts)"
        " WHEN NOT MATCHED BY SOURCE AND k = 'a' THEN UPDATE SET n = 0"
        " WHEN NOT MATCHED BY SOURCE AND k = 'c' THEN DELETE"
    )
    target.assert_rejected(target.merge(f"({NOON}, 'c', 0)", clauses), "alter column 'ns'")


@pytest.mark.oldest_spark
def test_a_cached_table_with_padded_keys_is_read_anew_and_refreshed(spark, server, table):
    name = Target(spark, server, table).name + "_padded"
    spark.sql(
        f"CREATE TABLE {name} (ts TIMESTAMP, k CHAR(3), n INT) TBLPROPERTIES (dedup_keys 'k')"
    )
    spark.sql(f"INSERT INTO {name} VALUES ({NOON}, 'a', 1)")
    spark.sql(f"CACHE TABLE {name}")
    try:
        server.sql(f"INSERT INTO {table}_padded VALUES ('2026-01-05T12', 'a  ', 5)")
        spark.sql(f"UPDATE {name} SET k = 'a', n = n + 1")
        assert [row[1:] for row in spark.table(name).collect()] == [("a  ", 6)]
    finally:
        spark.catalog.clearCache()


def test_row_ids_are_kept_or_generated(spark, server, table):
    target = Target(spark, server, table, ", sf_row_id UUID", ", rnd_uuid4()", keys="sf_row_id")
    before = target.rows("sf_row_id")
    spark.sql(target.merge(f"({NOON}, 'a', 5), ({NOON}, 'c', 6), ({NOON}, 'd', 7)"))
    assert target.rows() == [["a", 5], ["b", 2], ["c", 6], ["d", 7]]
    assert target.rows("sf_row_id")[:2] == before

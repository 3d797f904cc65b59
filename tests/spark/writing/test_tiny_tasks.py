"""A direct write of many tiny tasks gets one hint."""


def test_many_tiny_tasks_get_one_hint(spark, server, table, spark_log):
    def hints_after(rows, atomic="off"):
        frame = spark.range(0, rows, 1, 32).selectExpr("id", "timestamp_seconds(id) AS ts")
        options = {"addr": server.addr, "timestamp": "ts", "create_table": "on"}
        frame.write.format("questdb-sf").mode("append").options(**options).save(
            table, atomic=atomic
        )
        return [line for line in spark_log().splitlines() if "coalesce(" in line]

    assert hints_after(2) == [], "empty tasks make no transactions"
    assert hints_after(32_000) == []
    assert hints_after(64, atomic=None) == [], "the default is one transaction"
    (hint,) = hints_after(64)
    assert "32 tasks wrote only 64 rows" in hint
    assert hints_after(64) == [hint]

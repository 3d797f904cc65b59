"""Tables of QuestDB 10.3 and later, through an imitation."""

import pytest

from tests.harness.imitation import Imitation, quarter_hours
from tests.spark.catalog.test_reruns import Days, dynamic

pytestmark = pytest.mark.spark


@pytest.fixture
def quarters(spark, server, table):
    with Imitation(server, "10.3.0", quarter_hours) as relay:
        yield Days(spark, server, table, relay)


def test_partitions_of_minutes_are_created_and_replaced_one_by_one(spark, quarters):
    name = quarters.name
    spark.sql(
        f"CREATE TABLE {name} (ts TIMESTAMP, v BIGINT)"
        " TBLPROPERTIES (timestamp 'ts', partition_by '15 minutes')"
    )
    assert any("PARTITION BY 15 MINUTES" in one for one in quarters.relay.statements)
    hours = spark.range(72).selectExpr("timestamp_seconds(1767225600 + id * 3600) ts", "1L v")
    hours.write.saveAsTable(name, mode="overwrite")
    with dynamic(spark):
        quarters.row(5).write.insertInto(name, overwrite=True)
    assert quarters.sums() == [24, 24, 28]
    spark.sql(f"DELETE FROM {name} WHERE ts < '2026-01-01 03:15'")
    assert (quarters.sums(), quarters.left()) == ([20, 24, 28], [])

"""A table that a release created in a schema is found under that schema, with its recorded types."""

from datetime import date

import pytest

from tests.compat.later_writer import catalog
from tests.compat.releases import DATA
from tests.compat.test_later_forms import restore
from tests.harness.spark import time_zone


@pytest.mark.parametrize(
    "release", sorted(file.parts[-3] for file in DATA.glob("*/tables/silver.invoices.json"))
)
def test_a_table_with_a_prefix_is_read_and_written(spark, server, table, release):
    restore(server, release, "silver.invoices")
    name = f"{catalog(spark, table, server.addr)}.silver.invoices"
    with time_zone(spark, "America/New_York"):
        spark.sql(f"INSERT INTO {name} VALUES (now(), DATE '2026-03-01', 'DE')")
        rows = spark.table(name).select("due", "code").orderBy("due").collect()
    assert rows == [(date(2026, 2, 1), "FRA"), (date(2026, 3, 1), "DE")]
    server.assert_count("silver.invoices", 2)

"""The catalog takes as many columns as a frame can carry, though their definition is too long for a URL."""

from __future__ import annotations

from typing import Any

import pytest

from tests.harness.server import ServerProcess

pytestmark = pytest.mark.spark


def test_a_table_of_2048_columns(spark: Any, server: ServerProcess, table: str) -> None:
    spark.conf.set("spark.sql.catalog.wide", "org.questdbsf.spark.QuestDbCatalog")
    spark.conf.set("spark.sql.catalog.wide.addr", server.addr)
    names = [f"reading_of_sensor_{n}" for n in range(2047)]
    spark.sql(f"CREATE TABLE wide.{table} (ts TIMESTAMP, {' INT, '.join(names)} INT)")
    for verb, first in (("INTO", 0), ("OVERWRITE", 1)):
        values = range(first, first + len(names))
        listed = ", ".join(map(str, values))
        spark.sql(f"INSERT {verb} wide.{table} VALUES (timestamp_seconds(1), {listed})")
        rows = spark.sql(f"SELECT * FROM wide.{table}").collect()
        assert [row[1:] for row in rows] == [tuple(values)]

"""A message repeats only about 200 characters of a user's text, whichever option it was given in."""

from __future__ import annotations

import re

import pytest
from pyspark.errors import PySparkException

from questdb_sf.spark._options import tables


def longest_repeats(attempt, options, text):
    """Returns the messages of the options that repeat too much, and how many options were refused."""
    too_long, refused = {}, 0
    for option in options:
        try:
            attempt({option["key"]: text})
        except PySparkException as error:
            refused += 1
            message = str(error).splitlines()[0]
            if re.search("[xX ]{201}", message):
                too_long[option["key"]] = re.sub("[xX ]{20,}", "…", message)
    return too_long, refused


@pytest.mark.parametrize(
    "text",
    ["x" * 3000, pytest.param("xx " * 1000 + "x", marks=pytest.mark.nightly)],
    ids=["word", "words"],
)
def test_a_long_option_is_cut(spark, server, table, text):
    server.sql(f"CREATE TABLE {table} (id LONG, ts TIMESTAMP) TIMESTAMP(ts) PARTITION BY DAY WAL")
    rows = spark.range(0).selectExpr("id", "timestamp_seconds(id) AS ts")
    usual = {"addr": server.addr, "table": table, "timestamp": "ts", "create_table": "on"}

    def write(wrong):
        rows.write.format("questdb-sf").mode("append").options(**usual | wrong).save()

    def read(wrong):
        source = {} if "query" in wrong else {"table": table}
        spark.read.format("questdb-sf").options(**{"addr": server.addr} | source | wrong).load()

    # A message gives the place of dead letters whole.
    of_writes = [one for one in tables()["options"] if one["key"] != "dead_letter_dir"]
    for attempt, options in ((write, of_writes), (read, tables()["read_options"])):
        too_long, refused = longest_repeats(attempt, options, text)
        assert too_long == {}
        assert refused > len(options) / 2

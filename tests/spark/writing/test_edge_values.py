"""The edge values of every column type arrive unchanged through the sink."""

import pytest

from tests.harness.spark import finish, keyed, write_stream
from tests.harness.ways import (
    ROWS,
    columns_for,
    converted,
    create,
    creating,
    differences,
    save,
    source_of,
    types_in,
)

pytestmark = pytest.mark.spark


@pytest.mark.oldest_spark
def test_a_batch_takes_the_types_of_the_table(spark, server, table):
    columns = columns_for("spark")
    create(server, table, columns)
    save(converted(source_of(spark, columns), columns), server, table, timestamp_unit="ns")
    assert differences(server, table, columns) == []


@pytest.mark.parametrize("commit_on", ["ack", "store"])
def test_a_stream_creates_the_table(spark, server, table, tmp_path, commit_on):
    columns, files = columns_for("spark", made=True), str(tmp_path / "source")
    source = source_of(spark, columns)
    source.write.option("maxRecordsPerFile", ROWS // 2).parquet(files)
    stream = spark.readStream.schema(source.schema).option("maxFilesPerTrigger", 1).parquet(files)
    options = keyed(server.addr, tmp_path / "slots", commit_on, table=table, dedup_keys="ts,n")
    options |= creating(columns)
    finish(write_stream(converted(stream, columns), tmp_path / "cp", options, availableNow=True))
    assert differences(server, table, columns) == []
    assert types_in(server, table) == {name: kind.column for name, kind in columns.items()}

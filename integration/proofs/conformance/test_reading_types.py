"""Every type is read as it was written, and writing what was read loses nothing."""

from __future__ import annotations

from typing import Any

import pytest

from tests.harness import ways
from tests.harness.server import ServerProcess


@pytest.mark.parametrize("api", ["spark", "arrow"])
def test_every_type_comes_back_and_survives_a_copy(
    spark: Any, server: ServerProcess, api: str
) -> None:
    columns = ways.columns_for(api)
    ways.create(server, "written", columns)
    if api == "spark":
        source = ways.converted(ways.source_of(spark, columns), columns)
        ways.save(source, server, "written", timestamp_unit="ns")
    else:
        ways.by_arrow(server, "written", columns)
    frame = ways.load(spark, server, table="written")
    assert ways.read_differences(frame, columns) == []
    types = ways.types_in(server, "written")
    assert {name: frame.schema[name].metadata["questdb.type"] for name in columns} == types

    ways.save(frame, server, "copied", create_table="on")
    assert ways.read_differences(ways.load(spark, server, table="copied"), columns) == []
    assert ways.differences(server, "copied", columns) == []
    # STRING holds the same text as VARCHAR, and clients create only that.
    created = {name: kind.replace("STRING", "VARCHAR") for name, kind in types.items()}
    assert ways.types_in(server, "copied") == created
    times = "SELECT ts FROM {} ORDER BY n"
    assert server.sql(times.format("copied")) == server.sql(times.format("written"))

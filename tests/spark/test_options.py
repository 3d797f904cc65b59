"""``SinkOptions`` and the JVM refuse the same options. ``SfOptionsTest`` has the rules."""

from __future__ import annotations

import json
from typing import Any

import pytest

from questdb_sf.errors import QuestDBSfError
from questdb_sf.spark import (
    SinkOptions,
    failure,
)
from tests.unit.test_spark_api import WRONG


@pytest.mark.parametrize("options", WRONG, ids=lambda o: json.dumps(o)[:60])
def test_python_refuses_with_the_code_of_the_jvm(spark: Any, options: dict[str, str]) -> None:
    with pytest.raises(QuestDBSfError) as here:
        SinkOptions.of(options)
    frame = spark.range(1).selectExpr("timestamp_seconds(id) AS ts")
    with pytest.raises(Exception) as there:
        frame.write.format("questdb-sf").options(**options).mode("append").save()
    found = failure(there.value)
    assert found is not None, there.value
    assert found.code == here.value.code

"""Sessions with Delta Lake, which has an environment of its own."""

from __future__ import annotations

import os
from collections.abc import Mapping
from typing import Any

from tests.harness.class_archives import SHARED_SPARK_JVM
from tests.harness.server import REPOSITORY

PYTHON = REPOSITORY / "build/venvs/4.3/bin/python"
"""``tools/setup.sh delta`` installs it."""


def environment(addr: str) -> dict[str, str]:
    """Returns the variables for a program of this repository that runs in :data:`PYTHON`."""
    return {key: value for key, value in os.environ.items() if "SPARK_" not in key} | {
        "TZ": "America/New_York",
        "QUESTDB_ADDR": addr,
        "SPARK_LOCAL_IP": "127.0.0.1",
        "PYTHONPATH": f"{REPOSITORY / 'python/src'}{os.pathsep}{REPOSITORY}",
    }


def session(more: Mapping[str, str], catalog: dict[str, str] | None = None) -> Any:
    """Starts a local session with Delta and the connector."""
    from delta import configure_spark_with_delta_pip
    from pyspark.sql import SparkSession

    from questdb_sf.spark import configure

    settings = {
        "spark.sql.extensions": "io.delta.sql.DeltaSparkSessionExtension",
        "spark.sql.catalog.spark_catalog": "org.apache.spark.sql.delta.catalog.DeltaCatalog",
        "spark.databricks.delta.snapshotPartitions": "1",
        "spark.sql.shuffle.partitions": "3",
        "spark.jars.ivy": str(REPOSITORY / "build/ivy-delta"),
        "spark.jars.ivySettings": str(
            REPOSITORY / "integration/suites/applications/ivysettings.xml"
        ),
        "spark.ui.enabled": "false",
        "spark.driver.defaultJavaOptions": SHARED_SPARK_JVM,  # these programs run for minutes too
        **more,
    }
    builder = SparkSession.builder.master("local[2]").config(map=settings)
    return configure_spark_with_delta_pip(configure(builder, catalog=catalog)).getOrCreate()

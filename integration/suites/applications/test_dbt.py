"""dbt-spark creates and reruns incremental models through the catalog."""

from __future__ import annotations

import json
import os
import subprocess
from pathlib import Path

import pytest

from questdb_sf.spark import jar_path
from tests.harness.server import REPOSITORY, ServerProcess
from tests.harness.waiting import PATIENCE_SECONDS

pytestmark = pytest.mark.nightly

DBT = REPOSITORY / "build/venvs/4.3/bin/dbt"
ROWS = "SELECT count(*) n, sum(v) v, ts, to_date(ts) day FROM {{ ref('events') }}"
MODELS = {
    "events": "{{ config(materialized='ephemeral', event_time='ts') }} SELECT * FROM public.raw",
    "by_overwrite": (
        "{{ config(materialized='incremental', incremental_strategy='insert_overwrite',"
        f" partition_by='day') }}}} {ROWS}"
        " {% if is_incremental() %} WHERE ts >= '2026-01-03' {% endif %} GROUP BY ts"
    ),
    "by_microbatch": (
        "{{ config(materialized='incremental', incremental_strategy='microbatch', event_time='ts',"
        f" batch_size='day', begin='2026-01-01', partition_by='day') }}}} {ROWS} GROUP BY ts"
    ),
}


def write_project(folder: Path, addr: str) -> None:
    settings = {
        "spark.master": "local[2]",
        "spark.jars": str(jar_path()),
        "spark.ui.enabled": "false",
        "spark.sql.shuffle.partitions": "2",
        "spark.sql.session.timeZone": "UTC",
        "spark.sql.defaultCatalog": "questdb",
        "spark.sql.catalog.questdb": "org.questdbsf.spark.QuestDbCatalog",
        "spark.sql.catalog.questdb.addr": addr,
    }
    output = {"type": "spark", "method": "session", "host": "NA", "schema": "public"}
    profile = {
        "target": "local",
        "outputs": {"local": output | {"server_side_parameters": settings}},
    }
    project = {"name": "p", "profile": "p", "flags": {"send_anonymous_usage_stats": False}}
    (folder / "profiles.yml").write_text(json.dumps({"p": profile}))
    (folder / "dbt_project.yml").write_text(json.dumps(project))
    (folder / "models").mkdir()
    for name, text in MODELS.items():
        (folder / f"models/{name}.sql").write_text(text)


def test_both_kinds_of_model_run_twice(server: ServerProcess, tmp_path: Path) -> None:
    assert DBT.exists(), "this test needs dbt: run `tools/setup.sh dbt`"
    write_project(tmp_path, server.addr)
    environment = {key: value for key, value in os.environ.items() if "SPARK_" not in key}
    environment |= {"SPARK_LOCAL_IP": "127.0.0.1", "DO_NOT_TRACK": "1", "TZ": "Asia/Kolkata"}
    server.sql("CREATE TABLE raw (ts TIMESTAMP, v LONG) TIMESTAMP(ts) PARTITION BY DAY WAL")

    def run(value: int, start: str, sums: list[int]) -> None:
        hours = "timestamp_sequence('2026-01-01', 3600000000L)"
        server.sql(f"INSERT INTO raw SELECT {hours}, {value} FROM long_sequence(72)")
        window = ["--event-time-start", start, "--event-time-end", "2026-01-04"]
        subprocess.run(
            [DBT, "run", *window],
            cwd=tmp_path,
            env=environment,
            timeout=3 * PATIENCE_SECONDS,
            check=True,
        )
        for model in ("by_overwrite", "by_microbatch"):
            found = server.sql(f"SELECT day, sum(v), count() FROM {model} ORDER BY day")
            assert [row[1:] for row in found] == [[total, 24] for total in sums], model

    run(1, "2026-01-01", [24, 24, 24])
    run(2, "2026-01-03", [24, 24, 72])

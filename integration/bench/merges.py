"""MERGE beside Delta Lake's. ``merge_job.py`` runs both, in the newest Spark that Delta accepts."""

from __future__ import annotations

import json
import subprocess
from collections.abc import Collection

from integration.bench.rig import Rig
from integration.bench.rounds import Comparison, Sample
from tests.harness import delta
from tests.harness.server import REPOSITORY

KEYS = ("merge_vs_delta", "merge_keys_vs_delta", "merge_delete_vs_delta", "merge_million_vs_delta")


def merge(rig: Rig, keys: Collection[str]) -> dict[str, Comparison]:
    """Rows of which half are new, into the last of ten days or into a dimension, until they are visible."""
    subprocess.run([REPOSITORY / "tools/setup.sh", "delta"], check=True)
    effort, table = rig.effort, rig.new_table("merged", "DEDUP UPSERT KEYS(ts, symbol)")
    each_day = effort.rows // 4
    small, few = f"{2 * effort.warm_up}:{effort.rounds}", f"1:{min(effort.rounds, 3)}"
    sizes = {
        "merge_vs_delta": f"upsert:1000:{small}",
        "merge_keys_vs_delta": f"dimension:100:{small}",
        "merge_delete_vs_delta": f"delete:1000:{few}",
        "merge_million_vs_delta": f"upsert:{each_day}:{few}",  # each turn grows the day
    }
    keys = [key for key in KEYS if key in keys]
    arguments = [table, rig.work / table, str(each_day), *(sizes[key] for key in keys)]
    done = subprocess.run(
        [delta.PYTHON, "-m", "integration.bench.merge_job", *map(str, arguments)],
        cwd=rig.work,
        env=delta.environment(rig.database.addr),
        stdout=subprocess.PIPE,
        text=True,
        check=True,
    )
    rig.database.sql(f"DROP TABLE {table}")
    return {
        key: Comparison.of_rates(*([Sample(*one) for one in side] for side in sides))
        for key, sides in zip(keys, json.loads(done.stdout.splitlines()[-1]), strict=True)
    }

"""Two streams on two executors, in the Python of one Spark. Answers each line of its input with their counters."""

from __future__ import annotations

import json
import os
import sys
from pathlib import Path

import pyspark

from questdb_sf.spark import counters
from tests.harness import class_archives, tab
from tests.harness.spark import ROW, fast_settings, keyed, session


def main(work: Path, addr: str, names: dict[str, str]) -> None:
    os.environ["SPARK_HOME"] = str(Path(pyspark.__file__).parent)
    os.environ["SPARK_LOCAL_IP"] = "127.0.0.1"
    class_archives.use_in_children()
    settings = {
        "spark.master": "local-cluster[2,1,1024]",
        "spark.cores.max": "2",
        "spark.scheduler.minRegisteredResourcesRatio": "1",
        "spark.locality.wait": "0",
    }
    spark = session("market data", work, settings=settings | fast_settings())
    queries = {}
    for commit_on, name in names.items():
        options = keyed(addr, work / "slots", commit_on, table=f"{commit_on}_{work.name}")
        source = spark.readStream.json(str(work / commit_on), ROW).repartition(2)
        writer = source.writeStream.format("questdb-sf").queryName(name)
        queries[commit_on] = writer.start(
            checkpointLocation=str(work / f"checkpoint-{commit_on}"), **options
        )
    for _ in sys.stdin:
        said = {mode: vars(counters(query)) | {"id": query.id} for mode, query in queries.items()}
        print(json.dumps({"address": tab.address(spark), **said}, default=str), flush=True)
    spark.stop()


if __name__ == "__main__":
    main(Path(sys.argv[1]), sys.argv[2], json.loads(sys.argv[3]))

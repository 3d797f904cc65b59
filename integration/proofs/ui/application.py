"""The application that the browser watches through an outage."""

from __future__ import annotations

from pathlib import Path
from typing import Any

from questdb_sf.spark import counters
from tests.harness import class_archives, tab
from tests.harness.spark import ROW, fast_settings, keyed, session


class TwoStreams:
    """Runs in a remote driver, with two executors.

    :param names: the name of the query for each ``commit_on``
    """

    def __init__(self, work: Path, addr: str, names: dict[str, str]) -> None:
        class_archives.use_in_children()
        settings = {
            "spark.master": "local-cluster[2,1,1024]",
            "spark.cores.max": "2",
            "spark.scheduler.minRegisteredResourcesRatio": "1",
            "spark.locality.wait": "0",
        }
        self._spark = session("market data", work, settings=settings | fast_settings())
        self._queries: dict[str, Any] = {}
        for commit_on, name in names.items():
            options = keyed(addr, work / "slots", commit_on, table=f"{commit_on}_{work.name}")
            source = self._spark.readStream.json(str(work / commit_on), ROW).repartition(2)
            writer = source.writeStream.format("questdb-sf").queryName(name)
            self._queries[commit_on] = writer.start(
                checkpointLocation=str(work / f"checkpoint-{commit_on}"), **options
            )

    def address(self) -> str:
        return tab.address(self._spark)

    def counters(self) -> dict[str, dict[str, Any]]:
        """Returns the counters and the ``id`` of the query for each ``commit_on``."""
        return {
            mode: vars(counters(query)) | {"id": query.id} for mode, query in self._queries.items()
        }

    def stop(self) -> None:
        self._spark.stop()

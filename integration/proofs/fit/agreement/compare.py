"""Sends series through every way in, and has each case judged."""

from __future__ import annotations

import itertools
from collections import defaultdict
from collections.abc import Mapping, Sequence
from contextlib import ExitStack
from pathlib import Path
from typing import Any

from integration.proofs.fit.agreement import tables
from integration.proofs.fit.agreement.entries import Passage, Report, can_express
from integration.proofs.fit.agreement.judge import Seen, judge, observe
from integration.proofs.fit.agreement.model import WAYS, Case, Row, Series, Way
from integration.proofs.fit.findings import Findings
from tests.harness.database import QuestDb
from tests.harness.relay import Relay
from tests.harness.spark import end_writes

Tables = Mapping[str, Sequence[Series]]
Batches = Mapping[tuple[Way, str], Sequence[Row]]
"""The rows of each way and table."""


def run(
    spark: Any, server: QuestDb, work: Path, suite: Sequence[Series], findings: Findings
) -> None:
    """Enters the cases of a suite in the findings. All ways share the tables, which are dropped at the end."""
    by_table = defaultdict(list)
    for series in suite:
        by_table[f"fit_{series.table.name}"].append(series)
    ids = itertools.count()
    batches = {
        (way, table): [
            Row(next(ids), case, way)
            for series in all_series
            for case in series.cases
            if can_express(way, case)
        ]
        for way in WAYS
        for table, all_series in by_table.items()
    }
    for table, all_series in by_table.items():
        tables.create(spark, server, table, all_series)
    report = _send(spark, server, work / "agreement", by_table, batches)
    found = {table: tables.read(server, table, series) for table, series in by_table.items()}
    seen: dict[Case, dict[Way, Seen]] = defaultdict(dict)
    for (way, table), rows in batches.items():
        cells = {
            row.id: [copy[row.case.series.column] for copy in found[table][row.id]] for row in rows
        }
        for row, one in observe(rows, cells, report.refusals, report.counted.get((way, table), 0)):
            seen[row.case][way] = one
    for case, by_way in seen.items():
        judge(case, by_way, findings)
    for table in by_table:
        server.sql(f"DROP TABLE {table}")


def _send(spark: Any, server: QuestDb, work: Path, by_table: Tables, batches: Batches) -> Report:
    report = Report()
    with ExitStack() as stack:
        relay = stack.enter_context(Relay(server))
        catalog = stack.enter_context(tables.catalog(spark, server))
        stack.callback(end_writes, spark)

        def written(name: str, addr: str) -> Passage:
            passage = stack.enter_context(Passage(spark, catalog, addr, work / name, report))
            for (way, table), rows in batches.items():
                if way.passage == name and rows:
                    passage.write(table, rows)
            return passage

        # The letters come first, while the tables are too narrow for them.
        letters = written("replay", server.addr)
        letters.deliver()
        for table, all_series in by_table.items():
            if server.settled_count(table) != bool(all_series[0].table.newest):
                raise RuntimeError(f"table '{table}' took rows that were to become dead letters")
            tables.widen(server, table, all_series)
        outage = written("outage", relay.addr)
        letters.replay()
        direct = written("direct", server.addr)
        relay.open()
        for passage in (direct, outage):
            passage.deliver()
            passage.collect()
    return report

"""Makes Spark plan a few rows as it would plan many on a cluster, and reads what it has planned."""

from __future__ import annotations

import re
from collections.abc import Iterator, Sequence
from contextlib import contextmanager
from typing import Any

from integration.proofs.plans.queries import BROADCAST, COALESCED, KEYS, SKEW, STATIC, Query
from integration.proofs.plans.shapes import SHAPES
from tests.harness.waiting import PATIENCE_SECONDS

_ADAPTIVE = {
    STATIC: {"enabled": "false"},
    BROADCAST: {"autoBroadcastJoinThreshold": "10m"},
    COALESCED: {},
    SKEW: {
        "forceOptimizeSkewedJoin": "true",
        "skewJoin.skewedPartitionFactor": "2",
        "skewJoin.skewedPartitionThresholdInBytes": "2k",
        "advisoryPartitionSizeInBytes": "4k",
    },
}
_SIGNS = {
    BROADCAST: "BroadcastHashJoin",
    COALESCED: "AQEShuffleRead coalesced",
    SKEW: r"Join\(skew=true\)",
}


def settings(query: Query) -> dict[str, str]:
    """The settings of a query's session."""
    adaptive = {"enabled": "true", "coalescePartitions.minPartitionSize": "4k"}
    adaptive |= _ADAPTIVE[query.adaptive]
    return {f"spark.sql.adaptive.{key}": value for key, value in adaptive.items()} | {
        "spark.sql.shuffle.partitions": str(query.partitions),
        # Only adaptive execution may choose a broadcast.
        "spark.sql.autoBroadcastJoinThreshold": "-1",
    }


@contextmanager
def parallelism(spark: Any, cores: int) -> Iterator[None]:
    """Changes the application's parallelism. Its scheduler looks the setting up each time, which saves new JVMs."""
    live = spark.sparkContext._jsc.sc().conf()
    live.set("spark.default.parallelism", str(cores))
    try:
        assert spark.sparkContext.defaultParallelism == cores, "Spark has kept its parallelism"
        yield
    finally:
        live.remove("spark.default.parallelism")


class Executions:
    """The statements and micro-batches that begin from now on, as Spark's SQL tab has them."""

    def __init__(self, spark: Any) -> None:
        self._bus = spark.sparkContext._jsc.sc().listenerBus()
        self._store = spark._jsparkSession.sharedState().statusStore()
        self._first = self._next_id()

    def _next_id(self) -> int:
        self._bus.waitUntilEmpty(1000 * PATIENCE_SECONDS)
        known = self._store.executionsList()
        return 0 if known.isEmpty() else known.last().executionId() + 1

    def final_plans(self, name: str) -> list[str]:
        """The plans of the stream with this name, or of the jobs with this description."""
        found = map(self._store.execution, range(self._first, self._next_id()))
        return [
            one.physicalPlanDescription().partition("== Initial Plan ==")[0]
            for one in (option.get() for option in found if option.isDefined())
            if name in one.description().split()
        ]


def adaptations(plans: Sequence[str]) -> list[str]:
    """What adaptive execution has done in these plans."""
    return [name for name, sign in _SIGNS.items() if re.search(sign, "\n".join(plans))]


def lacking(query: Query, plans: Sequence[str]) -> list[str]:
    """The patterns that a query's plans must have, and do not."""
    due = ["Scan"]
    # Below a shuffle of the sink, Spark may drop the query's own sort or shuffle. Keys need none.
    if query.write == KEYS:
        due.append(SHAPES[query.shape].operator)
    if query.witness:
        due += [_SIGNS[query.adaptive], rf"hashpartitioning\(.*, {query.partitions}\)"]
    return [sign for sign in due if not re.search(sign, "\n".join(plans))]

"""The choices that make up a query, and the queries of each part."""

from __future__ import annotations

import random
from collections.abc import Iterator
from itertools import combinations, product
from typing import NamedTuple

from integration.proofs.plans.shapes import SHAPES
from integration.proofs.plans.ticks import TIMES

NEWEST, OLDEST, EXECUTORS = PARTS = ("4.3", "3.5", "executors")
ONCE, KEYS, VERSIONS, OVERWRITE = "exactly_once", "dedup_keys", "version_column", "overwrite"
DIRECT, FOREACH, BATCH = "direct", "foreachBatch", "batch"
STATIC, BROADCAST, COALESCED, SKEW = ADAPTIVE = ("static", "broadcast", "coalesced", "skew_join")
SIZES = ((2, 2), (2, 17), (16, 16), (16, 5), (200, 200), (200, 5))
"""The parallelism, and the shuffle partitions."""


class Query(NamedTuple):
    """If it is a ``witness``, its final plans must show its shuffle partitions and its adaptive change."""

    shape: str
    write: str
    way: str
    times: str
    adaptive: str
    parallelism: int
    partitions: int
    witness: bool = False

    def __str__(self) -> str:
        words = (self.shape, self.write, self.way, self.times, self.adaptive)
        return f"{' '.join(words)} {self.parallelism}/{self.partitions}" + " witness" * self.witness

    def choices(self) -> tuple[object, ...]:
        """One value of each factor that is covered in pairs."""
        equal = self.parallelism == self.partitions
        return (self.write, self.way), self.times, self.adaptive, self.parallelism, equal


def _witnesses(part: str) -> list[Query]:
    """Joins that already have the distribution which the write asks for, until Spark adapts them."""
    way = FOREACH if part == OLDEST else DIRECT  # Spark 3.5 adapts no stream's own plan.
    usual = Query("join_time", ONCE, way, "skewed", BROADCAST, 16, 16, witness=True)
    found = [
        usual,
        usual._replace(adaptive=SKEW, way=FOREACH),
        usual._replace(shape="join_both", write=VERSIONS),
        usual._replace(shape="join_key", write=OVERWRITE, way=BATCH, adaptive=SKEW),
        usual._replace(shape="join_key", write=KEYS, adaptive=COALESCED, partitions=200),
    ]
    if part != EXECUTORS:
        found.append(usual._replace(parallelism=2, partitions=2))
        found.append(usual._replace(parallelism=200, partitions=200))
    return found


_FURTHER = {
    NEWEST: [
        Query("any_copy", ONCE, DIRECT, "few", STATIC, 2, 2),
        Query("uuid", ONCE, DIRECT, "few", COALESCED, 16, 16),
        Query("distinct", ONCE, DIRECT, "skewed", STATIC, 16, 200),
    ],
    OLDEST: [
        Query("any_copy", ONCE, FOREACH, "few", COALESCED, 16, 16),
        Query("uuid", ONCE, FOREACH, "skewed", STATIC, 2, 2),
        Query("join_both", VERSIONS, FOREACH, "skewed", SKEW, 16, 16),
    ],
    EXECUTORS: [
        Query("any_copy", ONCE, FOREACH, "few", COALESCED, 16, 16),
        Query("repartition", KEYS, DIRECT, "unique", STATIC, 16, 16),
        Query("distinct", ONCE, DIRECT, "constant", STATIC, 16, 5),
    ],
}


def _candidates(name: str, write: str) -> Iterator[Query]:
    shape = SHAPES[name]
    ways = [DIRECT, FOREACH]
    if write == OVERWRITE:
        ways = [BATCH]
    elif shape.batch_only:
        ways = [FOREACH]
    for way, times, adaptive, size in product(ways, TIMES, ADAPTIVE, SIZES):
        query = Query(name, write, way, times, adaptive, *size)
        # Each partition of a state writes up to four files in each micro-batch.
        if not (shape.in_stream and query.partitions == 200):
            yield query


def _pairs(query: Query) -> set[object]:
    return set(combinations(query.choices(), 2))


def _pairs_with_shape(query: Query) -> set[object]:
    return {(query.shape, choice) for choice in query.choices()}


def generate(seed: int) -> dict[str, list[Query]]:
    """Gives each shape each write on both Sparks. Keys promise nothing for a result that varies, so it gets none.

    Each query adds the most pairs of choices that its Spark still lacks, and then the most choices that its shape has
    not met. A parallelism of 200 costs several times as much, so it is taken only for a pair.
    """
    chance = random.Random(seed)
    parts = {part: _witnesses(part) + _FURTHER[part] for part in PARTS}
    due = [
        (name, write)
        for name, write in product(SHAPES, (ONCE, KEYS, VERSIONS, OVERWRITE))
        if write in (ONCE, OVERWRITE) or not SHAPES[name].steady
    ]
    covered: set[object] = set()
    met: set[object] = set()

    def worth(query: Query) -> tuple[int, bool, int, float]:
        new_pairs, new_to_shape = _pairs(query) - covered, _pairs_with_shape(query) - met
        return len(new_pairs), query.parallelism < 200, len(new_to_shape), chance.random()

    for part in (NEWEST, OLDEST):
        covered.clear()
        covered.update(*map(_pairs, parts[part]))
        for name, write in chance.sample(due, len(due)):
            query = max(_candidates(name, write), key=worth)
            parts[part].append(query)
            covered.update(_pairs(query))
            met.update(_pairs_with_shape(query))
    return parts

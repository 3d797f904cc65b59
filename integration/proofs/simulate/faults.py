"""The faults that the driver's simulation must find. Release 0.6.0 had the first five, and 0.7.0 the last ten.

A fault replaces a snippet that occurs exactly once in a source file. If you change that code, update the snippet here.
"""

from __future__ import annotations

from integration.proofs.selftest.faults import Fault


def fault(name: str, source: str, old: str, new: str) -> Fault:
    """Takes the source file's path within the package ``spark``, without its ending."""
    file = f"jvm/spark/src/main/java/org/questdbsf/spark/{source}.java"
    return Fault(name, file, old, new, proofs=(), simulated=True)


DRIVER_FAULTS = (
    fault(
        "other writes evict a failed stream",
        "monitor/state/QueryTable",
        "old.isStream() == query.isStream() && isEvictable(old)",
        "old.isStream() ? old.failure.needsAttention() : isEvictable(old)",
    ),
    fault(
        "await_visible forgets the table of an evicted write",
        "monitor/state/QueryTable",
        "evictedTables.add(query.caller, query.refreshWrittenTables());",
        "",
    ),
    fault(
        "one failed read turns the ledger off",
        "losses/LedgerSync",
        "boolean shouldRetry = retries.failed(e, onStreamThread, run.hasEnded());",
        "if (!run.isLoaded()) { run.begin(run.firstBatch(), true); workQueue.stop(() -> {}); }"
        " boolean shouldRetry = run.isLoaded() && retries.failed(e, onStreamThread, run.hasEnded());",
    ),
    fault(
        "await_visible judges dead letters by the latest rows",
        "monitor/state/DropRules",
        "if (ofQuery.isMostlyDropped()) {",
        "if (currentDestinations.stream().anyMatch(d -> d.drops.recentShare.isMostlyDropped())) {",
    ),
    fault(
        "an adopted backlog counts only with its dropped rows",
        "monitor/state/DropShare",
        "unjudged.rows += rows;",
        "",
    ),
    fault(
        "await_visible returns although the feed has become stale",
        "monitor/state/DropRules",
        "if (isBroken || isStale) {",
        "if (isBroken) {",
    ),
    fault(
        "await_visible returns although the feed has broken",
        "monitor/state/DropRules",
        "if (isBroken || isStale) {",
        "if (isStale) {",
    ),
    fault(
        "a commit after its executor's removal leaves no orphan",
        "monitor/state/ReportMerger",
        "slots.orphan(group, snapshot.executor().id(), driver.now);",
        "",
    ),
    fault(
        "a late report winds the counters back",
        "monitor/state/WriteState",
        "snapshot.number() <= last.number",
        "snapshot.number() == last.number",
    ),
    fault(
        "a drained slot releases the rows of a later lane",
        "store/driver/SlotProgress",
        "lane.incarnation < drainedBelow.getOrDefault(lane.place, NEVER_DRAINED)",
        "drainedBelow.containsKey(lane.place)",
    ),
    fault(
        "the ledger takes waiting rows for delivered",
        "monitor/state/StreamState",
        "firstUndelivered = Math.min(firstUndelivered, slot.batch());",
        "",
    ),
    fault(
        "the writes of a foreachBatch are kept for ever",
        "monitor/state/QueryTable",
        "writes.remove(old.id(), old);",
        "",
    ),
    fault(
        "a stream ignores what other writes know of its server",
        "monitor/state/QueryHealth",
        "queryVerdict.or(sharedServerVerdict)",
        "queryVerdict",
    ),
    fault("an audit fails in silence", "monitor/state/QueryHealth", ".or(found.audit())", ""),
    fault(
        "only the last table of a foreachBatch counts",
        "monitor/state/LastWrites",
        "old.batch < batch - 1",
        "true",
    ),
    fault(
        "await_visible asks with the last login",
        "monitor/state/WrittenTables",
        "new Key(login.endpoints(), login.credentials())",
        "new Key(login.endpoints(), null)",
    ),
    fault(
        "await_visible passes a feed that has broken",
        "monitor/state/Visibility",
        "fatalVerdict.or(recentDropsVerdict)",
        "fatalVerdict",
    ),
    fault(
        "a refused login counts as an answer",
        "monitor/state/ServerTroubles",
        "if (found.isOk()) {",
        "if (found.isOk() || found.causeKind() == CauseKind.LOGIN) {",
    ),
    fault(
        "a batch that waits has no age", "monitor/state/QueryState", "health.batchWaits()", "false"
    ),
    fault(
        "a stream misses the writes of its other threads",
        "monitor/state/DriverState",
        "if (stream == null) {",
        "if (stream == null || stream.newestWrite != null) {",
    ),
    fault(
        "await_visible fails after a catch-up",
        "monitor/state/DropRules",
        "totals.withoutExpired()",
        "totals",
    ),
    fault(
        "await_visible raises twice for the same letters",
        "monitor/state/QueryState",
        "health.drops.goodRowsFlow()",
        "false",
    ),
)

"""The faults that ``make selftest`` injects, and the proofs (test runs) that must fail with each.

A fault replaces a snippet that occurs exactly once in a source file. If you change that code, update the snippet here.
"""

from __future__ import annotations

from dataclasses import dataclass

from integration.proofs.kills.scenario import Blow, Plan

ENGINE = "jvm/engine/src/main/java/org/questdbsf"
CORE = f"{ENGINE}/deliver/core"


@dataclass(frozen=True)
class Demo:
    """``examples/demo/run.py``."""


@dataclass(frozen=True)
class Scenario:
    """One scenario of ``make integration``."""

    name: str
    commit_on: str


@dataclass(frozen=True)
class Drops:
    """The first rounds of ``make drops`` with a seed."""

    rounds: int
    seed: int


@dataclass(frozen=True)
class Fit:
    """A sample of ``make fit``."""

    cases: int
    seed: int


@dataclass(frozen=True)
class JUnit:
    """Engine test classes, of which at least one must fail."""

    classes: tuple[str, ...]


Proof = Plan | Scenario | Demo | Drops | Fit | JUnit


@dataclass(frozen=True)
class Fault:
    """Replaces ``old`` with ``new`` in ``file``. All of ``proofs`` must then fail.

    :param simulated: whether the random histories of ``make simulate`` must find it too
    """

    name: str
    file: str
    old: str
    new: str
    proofs: tuple[Proof, ...]
    simulated: bool = False


def kill(scenario: str, mode: str, cut: float = 0, pause: float = 0, more: int = 0) -> Plan:
    """Returns a plan with a single kill, timed so that data is at risk."""
    blow = Blow(after=5, wait=0.1, cut=cut, heal=0.5, pause=pause, down=0.2, more=more)
    return Plan(scenario, mode, 0, 0, (blow,), 0)


# Frames are lost on their way before the server is frozen and killed.
SERVER_KILLED = kill("server", "ack", pause=1.0)
SERVER_KILLED_LATE = kill("server", "store", pause=0.5, more=4)
# Rows written while the server is unreachable exist only in the slots.
DRIVER_KILLED = kill("driver", "store", cut=0.5, more=3)
EXECUTOR_KILLED = kill("executor", "store", cut=0.5, more=3)
CONTAINER_KILLED = Scenario("sigkill", "ack")
CONTAINER_KILLED_LATE = Scenario("sigkill", "store")
SPARK_KILLED = Scenario("spark_killed_in_outage", "store")
# The server discards acknowledged rows in these rounds.
TABLES_DROPPED = Drops(rounds=200, seed=1)
VALUES_FITTED = Fit(cases=200, seed=1)
HISTORIES = JUnit(("org.questdbsf.sim.HistoriesTest",))

FAULTS = (
    Fault(
        "a frame is left out at a reconnect",
        f"{CORE}/Session.java",
        "inFlight.begin(context.head());",
        "inFlight.begin(context.head() + (context.counters.framesSent() > context.head() ? 1 : 0));",
        (SERVER_KILLED, CONTAINER_KILLED),
        simulated=True,
    ),
    Fault(
        "a frame counts as acknowledged when it is sent",
        f"{CORE}/FrameTransmitter.java",
        "    count(fsn);\n",
        "    count(fsn);\n    context.ring.acknowledge(fsn);\n",
        (SERVER_KILLED_LATE, CONTAINER_KILLED_LATE),
        simulated=True,
    ),
    Fault(
        "the watermark is written before the acknowledgement",
        f"{ENGINE}/slot/log/RingMaintenance.java",
        "Marks marks = state.marks(state.ackedFsn);\n    if (marks.equals(written)",
        "Marks marks = state.marks(state.publishedFsn());\n    if (marks.equals(written)",
        (DRIVER_KILLED, SPARK_KILLED),
    ),
    Fault(
        "recovery forgets the last frame",
        f"{ENGINE}/slot/recovery/SlotValidator.java",
        "long published = framed.get(framed.size() - 1).scan().lastFsn();",
        "long published = framed.get(framed.size() - 1).scan().lastFsn() - 1;",
        # A kill run loses no row to this: the witness notices, and the slot is refused.
        (JUnit(("org.questdbsf.slot.recovery.SlotRecoveryTest",)),),
    ),
    Fault(
        "recovery takes every frame as acknowledged",
        f"{ENGINE}/slot/recovery/SlotRecovery.java",
        "segments, decision.publishedFsn(), decision.ackedFsn(),",
        "segments, decision.publishedFsn(), decision.publishedFsn(),",
        (EXECUTOR_KILLED,),
    ),
    Fault(
        "a byte of a replayed frame is altered",
        f"{CORE}/FrameTransmitter.java",
        "      context.emit(original);\n",
        # FrameHistory.isReplay records the frame, so a further call would spoil the counters.
        "      long sentOnce = context.counters.framesSent() - context.counters.framesReplayed();\n"
        "      bytes[offset + original.length() - 8] ^= fsn < sentOnce ? 1 : 0;\n"
        "      context.emit(original);\n",
        (Demo(),),
        simulated=True,
    ),
    Fault(
        "an acknowledgement counts for one frame too many",
        f"{CORE}/AckTracker.java",
        "acknowledge(context.plan.boundary(inFlight.fsnOf(sequence)));",
        "acknowledge(context.plan.boundary(inFlight.fsnOf(sequence)) + 1);",
        (JUnit(("org.questdbsf.deliver.RandomScriptTest",)),),
        simulated=True,
    ),
    Fault(
        "the dictionary is not sent again on a new connection",
        f"{CORE}/FrameTransmitter.java",
        "if (symbols.inEachFrame() || !inFlight.fresh()) {",
        "if (symbols.inEachFrame() || context.counters.framesSent() > 0) {",
        (JUnit(("org.questdbsf.deliver.CutsTest",)),),
        simulated=True,
    ),
    Fault(
        "the CRC is not checked where a frame is read",
        f"{ENGINE}/slot/log/RingReader.java",
        "good = (int) crc.getValue() == expectedCrc;",
        "good = true;",
        (JUnit(("org.questdbsf.slot.dir.SlotTest",)),),
    ),
    Fault(
        "the CRC is not checked where a segment is scanned",
        f"{ENGINE}/slot/recovery/SegmentScanner.java",
        "return (int) crc.getValue() == expected ? length : 0;",
        "return length;",
        (JUnit(("org.questdbsf.slot.recovery.SegmentScannerTest",)),),
    ),
    Fault(
        "torn bytes are not zeroed",
        f"{ENGINE}/slot/recovery/SlotRecovery.java",
        "if (last.scan().tornBytes() > 0) {",
        "if (last.scan().tornBytes() < 0) {",
        (JUnit(("org.questdbsf.slot.recovery.SlotRecoveryTest",)),),
    ),
    Fault(
        "frames are not forced",
        f"{ENGINE}/slot/log/RingMaintenance.java",
        "          storage.force(at);\n",
        "          storage.usableBytes();\n",
        (JUnit(("org.questdbsf.slot.dir.DiskFaultTest",)),),
    ),
    Fault(
        "names of new segments are not forced",
        f"{ENGINE}/slot/log/RingMaintenance.java",
        "if (!namesDirty || forceNames()) {",
        "if (!namesDirty || storage.durable()) {",
        (JUnit(("org.questdbsf.slot.dir.DiskFaultTest",)),),
    ),
    Fault(
        "dictionary not forced: frames reach the disk before their symbols",
        f"{ENGINE}/slot/log/RingMaintenance.java",
        "state.coverage.store(true);",
        "state.coverage.store(false);",
        (JUnit(("org.questdbsf.sender.SlotFormatsTest",)),),
    ),
    Fault(
        "gap in a delta: a connection does not get the symbols that no frame carries",
        f"{CORE}/FrameTransmitter.java",
        "Math.max(peek.deltaStart(), symbols.catchUp())",
        "peek.deltaStart()",
        (JUnit(("org.questdbsf.sender.SlotFormatsTest",)),),
        simulated=True,
    ),
    Fault(
        "a segment is unlinked before the watermark is forced",
        f"{ENGINE}/slot/log/RingMaintenance.java",
        "if (storage.durable() && !forceMarks(acked)) {",
        "if (storage.durable() && state.diskFailed()) {",
        (JUnit(("org.questdbsf.slot.dir.DiskFaultTest",)),),
    ),
    Fault(
        "no audit: every OK settles its frames",
        f"{CORE}/AckTracker.java",
        "OkAudit.Evidence verdict = audit.validate(ok.sequence(), named, now);",
        "audit.validate(ok.sequence(), named, now);\n    OkAudit.Evidence verdict = OkAudit.Evidence.PROVEN;",
        (TABLES_DROPPED, JUnit(("org.questdbsf.deliver.AckAuditTest",))),
        simulated=True,
    ),
    Fault(
        "a rejected OK still releases its frames",
        f"{CORE}/AckTracker.java",
        "    context.counters.acksRejected.increment();\n",
        "    context.counters.acksRejected.increment();\n    ring.acknowledge(last);\n",
        (TABLES_DROPPED,),
        simulated=True,
    ),
    Fault(
        "an OK of several frames needs one transaction",
        f"{ENGINE}/ack/OkAudit.java",
        "release.get().commitsEachFrame() ? table.commits : 1",
        "1",
        (JUnit(("org.questdbsf.deliver.AckAuditTest", "org.questdbsf.ack.OkAuditTest")),),
        simulated=True,
    ),
    Fault(
        "an OK that may be for another table counts without a lookup",
        f"{CORE}/HeldOks.java",
        "verdict == OkAudit.Evidence.PROVEN && !tables.awaitsRecord()",
        "verdict != null",
        (JUnit(("org.questdbsf.deliver.AckAuditTest",)),),
        simulated=True,
    ),
    Fault(
        "a replaced table is written to through the old connection",
        f"{CORE}/HeldOks.java",
        "leaving |= lookup.result() == LookupResult.REPLACED;",
        "",
        (JUnit(("org.questdbsf.admission.TableReplacedTest",)),),
        simulated=True,
    ),
    Fault(
        "no refit: frames are sent as they were stored",
        f"{CORE}/FrameConverter.java",
        "converted = match.convert(frame, keptFrom).orElse(null);",
        "converted = null;",
        (VALUES_FITTED,),
        simulated=True,
    ),
    Fault(
        "no key check: rows may lack a DEDUP key",
        f"{ENGINE}/admission/SchemaMatch.java",
        "facts.dedupKeys().forEach(key -> keys.add(Names.fold(key)));",
        "",
        (VALUES_FITTED,),
    ),
    Fault(
        "a slow lookup counts against the acknowledgement timeout",
        f"{CORE}/Session.java",
        "&& !held.coverAllSent();",
        "&& !(held.areStuck() && held.coverAllSent());",
        (HISTORIES,),
        simulated=True,
    ),
    Fault(
        "a slow lookup at a close leaves complete OKs undecided",
        f"{CORE}/Session.java",
        "nanos == 0 && lookups.mayAcceptComplete()",
        "nanos == 0 && held.areStuck()",
        (HISTORIES,),
        simulated=True,
    ),
    Fault(
        "a refused login holds OKs for good",
        f"{CORE}/HeldOks.java",
        "            sql == Sql.REFUSES_LOGIN\n                || sql",
        "            sql == Sql.REFUSES_LOGIN && one.complete\n                || sql",
        (HISTORIES,),
        simulated=True,
    ),
    Fault(
        "slots catch up in any order",
        f"{CORE}/FrameTransmitter.java",
        "hasRows && isOutOfOrder(fsn, table)",
        "!hasRows && isOutOfOrder(fsn, table)",
        (HISTORIES,),
        simulated=True,
    ),
    Fault(
        "an adopted slot forgets its batches",
        f"{ENGINE}/order/SlotOrder.java",
        "mark == null ? Stamp.UNKNOWN : mark.getValue()",
        "Stamp.UNKNOWN",
        (HISTORIES,),
        simulated=True,
    ),
    Fault(
        "changed keys are not validated",
        f"{ENGINE}/admission/TableCheck.java",
        "same && seen.table().isDefinedAs(before)",
        "same",
        (HISTORIES,),
        simulated=True,
    ),
    Fault(
        "a writer's own new column holds its frames back",
        f"{ENGINE}/admission/ConnectionTables.java",
        "!own.isEmpty() && one.newColumns.tryPut(own)",
        "own == null",
        (HISTORIES,),
        simulated=True,
    ),
    Fault(
        "a change of a column that the connection has added goes unnoticed",
        f"{ENGINE}/admission/NewColumns.java",
        "return differ;",
        "return false;",
        (HISTORIES,),
        simulated=True,
    ),
    Fault(
        "frames share an OK while no lookup has seen their table",
        f"{ENGINE}/admission/ConnectionTables.java",
        "&& one.writerUnknown",
        "&& false",
        (HISTORIES,),
        simulated=True,
    ),
    Fault(
        "a dead letter that fails ends the connection with frames in flight",
        f"{CORE}/FrameConverter.java",
        "if (context.followsOthers(fsn)) {",
        "if (fsn < 0) {",
        (HISTORIES,),
        simulated=True,
    ),
)

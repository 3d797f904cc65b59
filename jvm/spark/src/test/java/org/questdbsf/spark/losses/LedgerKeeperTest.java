package org.questdbsf.spark.losses;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import java.io.IOException;
import java.lang.reflect.Proxy;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.TimeUnit;
import java.util.function.Predicate;
import org.apache.hadoop.conf.Configuration;
import org.apache.hadoop.fs.FileSystem;
import org.apache.hadoop.fs.FileUtil;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.questdbsf.audit.Mark;
import org.questdbsf.error.Warning;
import org.questdbsf.error.WarningCode;
import org.questdbsf.fixture.ManualClock;
import org.questdbsf.fixture.Warnings;
import org.questdbsf.spark.Await;
import org.questdbsf.spark.report.ExecutorId;
import org.questdbsf.spark.report.IdDigest;
import org.questdbsf.spark.report.SlotStatus;
import org.questdbsf.spark.report.Snapshot;
import org.questdbsf.spark.report.Verdict;

/** The ledger's files from one run to the next, and the slots that a run has left. */
@Timeout(Await.TEST_SECONDS)
class LedgerKeeperTest {
  private static final String SLOT = "/sf/spark-q-0";
  private static final String OFFSET = "{\"rides\":{\"0\":17}}";

  @TempDir Path checkpoint;
  private final ManualClock clock = new ManualClock();
  private final List<Warning> warnings = new CopyOnWriteArrayList<>();
  private volatile Predicate<String> fails = method -> false;
  private StreamChecks checks;

  /** A first run that commits batches 0 to 3, and leaves the last two on disk. */
  @BeforeEach
  void firstRun() throws Exception {
    Files.createDirectories(checkpoint.resolve("commits"));
    Files.writeString(checkpoint.resolve("metadata"), "{}");
    start();
    Files.createFile(checkpoint.resolve("commits/3"));
    checks.began(new BatchStart(2, "2026-01-05T09:00:00Z", List.of(OFFSET)));
    checks.deliveredBefore(2, List.of(new SlotUse("host", "disk", SLOT, 300)));
    checks.close().get();
    assertEquals(List.of(), warnings);
  }

  @AfterEach
  void close() throws Exception {
    checks.close().get();
  }

  private void start() throws Exception {
    CompletableFuture<?> earlier =
        checks == null ? CompletableFuture.completedFuture(null) : checks.close();
    LedgerStorage files = failing(new LedgerFiles(checkpoint.toString(), new Configuration()));
    checks =
        new StreamChecks(
            "q",
            files,
            new ServerAudits(),
            Scheduler.background("ledger"),
            clock,
            warnings::add,
            () -> {});
    checks.checkRowIds();
    checks.open(earlier, Long.MAX_VALUE, false);
    state();
  }

  private LedgerStorage failing(LedgerFiles files) {
    return (LedgerStorage)
        Proxy.newProxyInstance(
            getClass().getClassLoader(),
            new Class<?>[] {LedgerStorage.class},
            (proxy, method, arguments) -> {
              if (method.getExceptionTypes().length > 0 && fails.test(method.getName())) {
                throw new IOException("refused");
              }
              return method.invoke(files, arguments);
            });
  }

  private void attempt(long batch, String offsets, Long rows) throws Exception {
    attempt(batch, offsets, 1, rows, null);
  }

  private void attempt(long batch, String offsets, long plannedAt, Long rows, IdDigest ids)
      throws Exception {
    Path log = Files.createDirectories(checkpoint.resolve("offsets"));
    clock.pass(TimeUnit.SECONDS.toNanos(1));
    String settings =
        "{\"batchTimestampMs\":%s,\"conf\":%s}".formatted(plannedAt, clock.epochMillis());
    Files.writeString(log.resolve("" + batch), "v1\n" + settings + "\n" + offsets);
    checks.attempted(batch, null, null);
    checks.attempted(batch, rows, ids);
    state();
  }

  /** Without a fact, there must be no warning. */
  private void assertWarned(WarningCode code, String fact) {
    if (fact == null) {
      assertEquals(List.of(), warnings);
    } else {
      Warnings.assertOnly(warnings, code, fact);
    }
  }

  private Verdict.State state() throws Exception {
    checks.settle(false).get();
    return checks.findings().alarm().state();
  }

  private void look(String host, String disk, Map<String, Long> created) {
    List<SlotStatus> listed =
        created.entrySet().stream()
            .map(slot -> SlotStatus.listed(slot.getKey(), slot.getValue()))
            .toList();
    var snapshot =
        new Snapshot(
            new ExecutorId(host, "1"), null, 0, 0, null, null, disk, listed, true, true, null, 0);
    checks.looked(new SeenSlots("/sf", snapshot));
  }

  private Path file(String name) {
    return checkpoint.resolve("questdb-sf").resolve(name);
  }

  @Test
  void hadoopCanCopyACheckpointThatItHasRestored(@TempDir Path backups) throws Exception {
    moveWithHadoop(file(""), backups.resolve("first"));
    moveWithHadoop(backups.resolve("first"), file(""));
    assertTrue(Files.exists(file(".ledger-0.json.crc")));
    start();
    checks.deliveredBefore(4, List.of());
    checks.close().get();
    moveWithHadoop(file(""), backups.resolve("second"));
  }

  private static void moveWithHadoop(Path from, Path to) throws Exception {
    Configuration conf = new Configuration();
    FileSystem local = FileSystem.getLocal(conf);
    var source = new org.apache.hadoop.fs.Path(from.toString());
    var target = new org.apache.hadoop.fs.Path(to.toString());
    assertTrue(FileUtil.copy(local, source, local, target, true, conf));
  }

  @ParameterizedTest
  @CsvSource({"host, copied", "new pod, disk"})
  void aSlotThatIsStillThereIsNoLoss(String host, String disk) throws Exception {
    start();
    assertEquals(300, checks.findings().unfound().get(0).rows());
    look(host, disk, Map.of(SLOT, clock.epochMillis() - 1));
    assertEquals(Verdict.State.OK, state());
    assertEquals(List.of(List.of(), List.of()), List.of(checks.findings().unfound(), warnings));
  }

  @ParameterizedTest
  @CsvSource({"/sf/another", SLOT})
  void aSlotThatIsMissingOrNewIsAnAlarmUntilItsFileIsDeleted(String madeByThisRun)
      throws Exception {
    start();
    look("host", null, Map.of(madeByThisRun, clock.epochMillis()));
    assertEquals(Verdict.State.LOST, state());
    JsonNode alarm = new ObjectMapper().readTree(file("lost-2.json").toFile());
    assertEquals(
        List.of(new Warning(WarningCode.DATA_LOSS, alarm.get("message").asText())), warnings);
    assertEquals("[" + OFFSET + "]", alarm.get("offsets").toString());
    for (String part :
        List.of("300 committed rows", "micro-batch is 2", "2026-01-05T09:00:00Z", OFFSET)) {
      Warnings.assertOnly(warnings, WarningCode.DATA_LOSS, part);
    }
    start();
    assertEquals(List.of(Verdict.State.LOST, 2), List.of(state(), warnings.size()));
    Files.delete(file("lost-2.json"));
    assertEquals(Verdict.State.OK, state());
    start();
    assertEquals(List.of(Verdict.State.OK, 2), List.of(state(), warnings.size()));
  }

  @Test
  void withoutAServerTheFilesTellOfWaitingRowsAndAlarms() throws Exception {
    LedgerFiles files = new LedgerFiles(checkpoint.toString(), new Configuration());
    assertTrue(files.doubt("q").orElseThrow().startsWith("300 committed rows"));
    start();
    look("host", null, Map.of());
    checks.deliveredBefore(4, List.of());
    assertEquals(Verdict.State.LOST, state());
    assertTrue(files.doubt("q").orElseThrow().startsWith("Rows were lost"));
    Files.delete(file("lost-2.json"));
    assertTrue(files.doubt("q").isEmpty());
  }

  @Test
  void aSlotOnAHostWithoutExecutorIsOrphanedUntilOneComes() throws Exception {
    start();
    look("elsewhere", "other", Map.of());
    assertEquals(Verdict.State.OK, state());
    clock.pass(TimeUnit.SECONDS.toNanos(31));
    assertEquals(Verdict.State.ORPHANED, state());
    start();
    assertEquals(
        List.of(Verdict.State.ORPHANED, 1), List.of(state(), checks.findings().unfound().size()));
    look("host", "disk", Map.of(SLOT, 0L));
    assertEquals(Verdict.State.OK, state());
    assertFalse(Files.exists(file("orphaned-2.json")));
  }

  @Test
  void aDamagedCopyIsNamedAndTheOtherIsUsed() throws Exception {
    start(); // both copies now have the slot
    checks.close().get();
    Files.writeString(
        file("ledger-0.json"), Files.readString(file("ledger-0.json")).replace("300", "301"));
    start();
    assertEquals(300, checks.findings().unfound().get(0).rows());
    start();
    assertWarned(WarningCode.LOSS_DETECTION_OFF, "ledger-0.json");
  }

  @ParameterizedTest
  @CsvSource({"missing,", "damaged,''", "damaged,'[1,\n2'", "damaged,'{}\n{}'"})
  void aLedgerThatCannotBeUsedGivesOneWarning(String word, String text) throws Exception {
    for (Path copy : List.of(file("ledger-0.json"), file("ledger-1.json"))) {
      Files.delete(copy);
      if (text != null) {
        Files.writeString(copy, text);
      }
    }
    start();
    start();
    assertEquals(List.of(Verdict.State.OK, 1), List.of(state(), warnings.size()));
    Warnings.assertOnly(
        warnings, WarningCode.LOSS_DETECTION_OFF, " is " + word + ", ", "before micro-batch 4");
  }

  @ParameterizedTest
  @CsvSource({"nextBatch", "load"})
  void anUnreadLedgerIsUnknownAndMissesNoLook(String method) throws Exception {
    fails = method::equals;
    start();
    look("host", "disk", Map.of());
    checks.deliveredBefore(4, List.of());
    assertEquals(Verdict.State.UNKNOWN, state());
    assertEquals("its files have not been read", checks.settle(true).get());
    fails = any -> false;
    assertEquals(Verdict.State.LOST, state());
    assertTrue(Files.exists(file("lost-2.json")));
  }

  @Test
  void marksFromBeforeTheReadFollowTheStoredMarks() {
    Mark old = new Mark("host", "t", 1, "t~1", 1, 0, null, null);
    Mark early = new Mark("host", "t", 1, "t~1", 2, 5000, null, null);
    Ledger stored = new Ledger(List.of(), List.of(), 3, 4);
    stored.add(old);
    stored.markDeliveredBefore(4);
    Ledger recent = new Ledger(List.of(), List.of(), 0, 0);
    recent.add(early);
    stored.append(recent, true);
    assertEquals(List.of(old, early), stored.marks());
    assertEquals(List.of(3L, 4L), stored.entries().stream().map(Ledger.Entry::from).toList());
  }

  @Test
  void theThreadWithTheCredentialsReadsAndSaves() throws Exception {
    Thread stream = Thread.currentThread();
    fails = any -> !stream.equals(Thread.currentThread());
    start();
    checks.lendThread();
    look("host", "disk", Map.of());
    checks.lendThread();
    LedgerFiles files = new LedgerFiles(checkpoint.toString(), new Configuration());
    assertTrue(files.doubt("q").orElseThrow().startsWith("Rows were lost"));
  }

  @Test
  void aLedgerThatCannotBeCreatedOnlyWarnsAndIsRetried() throws Exception {
    FileUtil.fullyDelete(file("").toFile());
    Files.delete(checkpoint.resolve("commits/3"));
    Files.createFile(file(""));
    start();
    checks.lendThread();
    assertEquals(Verdict.State.OK, state());
    assertNull(checks.settle(true).get());
    assertWarned(WarningCode.LOSS_DETECTION_OFF, "cannot be read or saved");
    Files.delete(file(""));
    state();
    assertTrue(Files.exists(file("ledger-0.json")) && Files.exists(file("ledger-1.json")));
  }

  @Test
  void aStoppedKeeperPassesNoAudit() throws Exception {
    assertEquals("its keeper has failed or stopped", checks.settle(true).get());
  }

  @ParameterizedTest
  @CsvSource({
    "10, 4, a, 10,",
    ", 4, a, 7,",
    "10, 4, a, ,",
    "10, 4, a, 7, micro-batches 4 to 5: batch 4 has come back with 7 rows instead of 10",
    ", 4, b, , micro-batches 4 to 5: batch 4 has come back with other offsets",
    "10, 3, a, 10, micro-batches 3 to 5"
  })
  void aBatchMustComeBackUnchanged(
      Long before, long batch, String offsets, Long rows, String warning) throws Exception {
    start();
    attempt(4, "a", before);
    attempt(5, "b", 10L);
    start();
    attempt(batch, offsets, rows);
    assertWarned(WarningCode.EXACTLY_ONCE_BROKEN, warning);
  }

  @ParameterizedTest
  @CsvSource({
    "1, 5, 2, 7,",
    "2, 5, 2, 7, planned again",
    "1, 6, 2, 7, other times",
    "1, 5, 2, 8, other ids",
    "1, 5, 0, 0,"
  })
  void equalOffsetsAndCountsDoNotHideAChange(
      long plannedAt, long groups, long letters, long destinations, String warning)
      throws Exception {
    start();
    attempt(4, "a", 1, 10L, new IdDigest(5, 2, 7));
    start();
    attempt(4, "a", 1, null, null);
    start();
    attempt(4, "a", plannedAt, 10L, new IdDigest(groups, letters, destinations));
    assertWarned(WarningCode.EXACTLY_ONCE_BROKEN, warning);
  }

  @Test
  void aCheckpointThatWasDeletedIsNotMadeAgain() throws Exception {
    start();
    FileUtil.fullyDeleteContents(checkpoint.toFile());
    checks.deliveredBefore(4, List.of());
    checks.end().get();
    assertEquals(List.of(0, 0), List.of(checkpoint.toFile().list().length, warnings.size()));
  }
}

package org.questdbsf.sender;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.questdbsf.fixture.Database.assertTrueEventually;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Function;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.questdbsf.admission.AdmissionCheck;
import org.questdbsf.error.ErrorCode;
import org.questdbsf.error.SfException;
import org.questdbsf.fixture.Database;
import org.questdbsf.fixture.FaultyDiskIo;
import org.questdbsf.fixture.Recorder;
import org.questdbsf.fixture.ScriptServer;
import org.questdbsf.fixture.Senders;
import org.questdbsf.fixture.SlotFiles;
import org.questdbsf.fixture.SlotFixture;
import org.questdbsf.qwp.decode.DecodedColumn;
import org.questdbsf.qwp.decode.DecodedTable;
import org.questdbsf.qwp.decode.QwpMessage;
import org.questdbsf.runtime.Clock;
import org.questdbsf.runtime.EngineContext;
import org.questdbsf.slot.dir.Slot;
import org.questdbsf.slot.dir.SlotDirectory;
import org.questdbsf.slot.files.MetadataFile;
import org.questdbsf.slot.files.SlotManifest;
import org.questdbsf.slot.files.SlotWitness;
import org.questdbsf.slot.files.SymbolFile;
import org.questdbsf.slot.io.DiskIo;
import org.questdbsf.slot.log.SegmentFormat;

/** Rows keep their symbols in slots of both formats, whatever happens to the slot in between. */
class SlotFormatsTest {
  private static final String NOBODY = "127.0.0.1:1";

  @TempDir Path directory;

  /** Keeps each row's symbol, and acknowledges the rows up to a number. */
  private static final class Server implements ScriptServer.Script {
    final Map<Long, String> symbols = new ConcurrentSkipListMap<>();
    final AtomicLong rows = new AtomicLong();
    volatile long acknowledgeBelow = Long.MAX_VALUE;

    @Override
    public void message(ScriptServer.Session session, long sequence, QwpMessage message) {
      for (DecodedTable table : message.tables()) {
        rows.addAndGet(table.rows());
        for (DecodedColumn column : table.columns()) {
          for (int row = 0; column.name().equals("own") && row < table.rows(); row++) {
            long n = Database.numbersOf(table).get(row);
            if (n >= acknowledgeBelow) {
              return;
            }
            symbols.put(n, column.getText(row));
          }
        }
      }
      session.ok(sequence);
    }

    void assertHas(long from, long to) {
      for (long n = from; n < to; n++) {
        assertEquals(symbol(n), symbols.get(n), "row " + n);
      }
    }
  }

  /** Every other row brings a new symbol; the rest need one from far earlier. */
  private static String symbol(long n) {
    return "symbol-" + (n % 2 == 0 ? n : n / 8 * 2);
  }

  private static void writeRow(Sender sender, long n) throws InterruptedException {
    sender.table("t").symbol("own", symbol(n)).longColumn(Database.NUMBER, n).atNow();
  }

  private static long write(Sender sender, long from, long to) throws InterruptedException {
    for (long n = from; n < to; n++) {
      writeRow(sender, n);
      if (n % 10 == 9) {
        sender.flush();
      }
    }
    return sender.flush();
  }

  private SenderBuilder builder(String address, String keys) {
    return Senders.builder(
            address,
            "sf_dir=%s;sf_min_free_bytes=0;close_flush_timeout_millis=0;auto_flush=off;%s"
                .formatted(directory, keys))
        .admission(AdmissionCheck.ADMIT_ALL);
  }

  private Server drained(Function<String, SenderBuilder> sender) throws Exception {
    Server script = new Server();
    try (ScriptServer server = new ScriptServer(script);
        Sender opened = sender.apply(server.address()).build()) {
      assertTrue(opened.drain(20_000));
    }
    return script;
  }

  private boolean hasManifest() {
    return Files.exists(directory.resolve("default").resolve(SlotManifest.FILE));
  }

  private static Map<String, String> contents(Path slot) throws IOException {
    Map<String, String> contents = new TreeMap<>();
    try (var files = Files.newDirectoryStream(slot)) {
      for (Path file : files) {
        contents.put(
            file.getFileName().toString(), HexFormat.of().formatHex(Files.readAllBytes(file)));
      }
    }
    return contents;
  }

  @ParameterizedTest
  @CsvSource({"1,2", "2,1", "2,2"})
  void aSlotKeepsItsFormatUntilItIsEmpty(int first, int second) throws Exception {
    try (Sender sender = builder(NOBODY, "sf_format=" + first).build()) {
      write(sender, 0, 100);
    }
    try (Sender sender = builder(NOBODY, "sf_format=" + second).build()) {
      write(sender, 100, 200);
    }
    assertEquals(first == 2, hasManifest());
    Server server = drained(address -> builder(address, "sf_format=" + second));
    server.assertHas(0, 200);
    assertEquals(200, server.rows.get());
    assertEquals(Set.of(".lock", ".lock.pid"), contents(directory.resolve("default")).keySet());
    try (Sender sender = builder(NOBODY, "sf_format=" + second).build()) {
      write(sender, 0, 1);
      assertEquals(second == 2, hasManifest());
    }
  }

  /** Leaves the rows from 1,500 to 2,000, which need symbols of segments that were deleted. */
  private void leavePartlyAcknowledged(EngineContext context, Runnable beforeClose)
      throws Exception {
    Server script = new Server();
    script.acknowledgeBelow = 1_500;
    try (ScriptServer server = new ScriptServer(script);
        Sender sender =
            builder(server.address(), "sf_max_segment_bytes=4k;").context(context).build()) {
      write(sender, 0, 2_000);
      sender.awaitAcked(149);
      Path first = directory.resolve("default").resolve(SegmentFormat.fileName(3));
      assertTrueEventually(() -> !Files.exists(first), "trimmed");
      sender.force();
      beforeClose.run();
    }
  }

  @Test
  void symbolsOutliveTheFramesThatBroughtThem() throws Exception {
    leavePartlyAcknowledged(EngineContext.shared(), () -> {});
    Server server = drained(address -> builder(address, ""));
    server.assertHas(1_500, 2_000);
    assertEquals(500, server.rows.get());
  }

  @Test
  void forcedFramesKeepTheirSymbolsThroughAPowerCut() throws Exception {
    FaultyDiskIo io = new FaultyDiskIo();
    try (EngineContext context = new EngineContext(Clock.SYSTEM, io)) {
      leavePartlyAcknowledged(
          context,
          () -> {
            synchronized (io) { // the keeper stands still
              for (int seed = 0; seed < 8; seed++) {
                cutPower(io, "cut" + seed, seed);
              }
            }
          });
    }
    try (EngineContext rebooted = new EngineContext(Clock.SYSTEM, FaultyDiskIo.afterReboot())) {
      for (int seed = 0; seed < 8; seed++) {
        String keys = "sender_id=cut" + seed;
        drained(address -> builder(address, keys).context(rebooted)).assertHas(1_500, 2_000);
      }
    }
  }

  private void cutPower(FaultyDiskIo io, String name, int seed) {
    try {
      io.cutPower(directory.resolve("default"), directory.resolve(name), new Random(seed));
    } catch (IOException e) {
      throw new java.io.UncheckedIOException(e);
    }
  }

  @Test
  void theDictionaryIsForcedBeforeTheFramesThatNeedIt() throws Exception {
    FaultyDiskIo io = new FaultyDiskIo();
    try (EngineContext context = new EngineContext(Clock.SYSTEM, io);
        Sender sender = builder(NOBODY, "sf_durability=flush").context(context).build()) {
      write(sender, 0, 5);
      List<String> log = io.log();
      int dictionary = log.indexOf("force " + SymbolFile.FILE);
      assertTrue(
          0 <= dictionary && dictionary < log.indexOf("forceMap " + SegmentFormat.fileName(0)),
          log::toString);
    }
  }

  @Test
  void withoutItsDictionaryATrimmedSlotIsRefusedUnchanged() throws Exception {
    leavePartlyAcknowledged(EngineContext.shared(), () -> {});
    Path slot = directory.resolve("default");
    Files.delete(slot.resolve(SymbolFile.FILE));
    Map<String, String> before = contents(slot);
    SfException e = assertThrows(SfException.class, () -> builder(NOBODY, "").build());
    assertEquals(ErrorCode.SLOT_REFUSED, e.code());
    assertEquals(before, contents(slot));
  }

  /** The Java client pads the file with zeros, and a crash may tear its last chunk. */
  @ParameterizedTest
  @ValueSource(ints = {-3, 4096})
  void aDictionaryGoesOnAfterItsLastValidChunk(int moreBytes) throws Exception {
    try (Sender sender = builder(NOBODY, "sf_max_segment_bytes=4k").build()) {
      write(sender, 0, 500);
    }
    Path file = directory.resolve("default").resolve(SymbolFile.FILE);
    byte[] bytes = Files.readAllBytes(file);
    Files.write(file, Arrays.copyOf(bytes, bytes.length + moreBytes));
    Server script = new Server();
    script.acknowledgeBelow = 900;
    try (ScriptServer server = new ScriptServer(script);
        Sender sender = builder(server.address(), "sf_max_segment_bytes=4k").build()) {
      write(sender, 500, 1_000);
      sender.awaitAcked(89);
    }
    drained(address -> builder(address, "")).assertHas(900, 1_000);
  }

  /** A frame that a crash took may leave its symbols in the dictionary. */
  @Test
  void aConnectionGetsTheSymbolsThatNoFrameCarries() throws Exception {
    Path slot = directory.resolve("default");
    try (Sender sender = builder(NOBODY, "").build()) {
      write(sender, 0, 10);
    }
    SlotFiles.copy(slot, directory.resolve("short"));
    try (Sender sender = builder(NOBODY, "").build()) {
      write(sender, 10, 20);
    }
    Files.write(
        directory.resolve("short").resolve(SymbolFile.FILE),
        Files.readAllBytes(slot.resolve(SymbolFile.FILE)));
    try (Sender sender = builder(NOBODY, "sender_id=short").build()) {
      write(sender, 10, 30);
    }
    drained(address -> builder(address, "sender_id=short")).assertHas(0, 30);
  }

  @ParameterizedTest
  @ValueSource(ints = {1, 2})
  void aNewDictionaryBeginsOnlyInAnEmptySlot(int format) throws Exception {
    String keys = "max_symbols_per_slot=20;sf_format=" + format;
    try (Sender sender = builder(NOBODY, keys).build()) {
      write(sender, 0, 200);
      assertEquals(100, sender.dictionary().size(), "in an outage it goes on");
    }
    Server script = new Server();
    script.acknowledgeBelow = 200;
    try (ScriptServer server = new ScriptServer(script);
        Sender sender = builder(server.address(), keys).build()) {
      assertTrue(sender.drain(20_000));
      write(sender, 200, 210);
      assertTrue(sender.dictionary().size() <= 10, "it has begun anew");
    }
    script.assertHas(0, 200);
    // Another client may send even acknowledged frames again, so none may be left.
    try (SlotFixture fix = new SlotFixture()) {
      SlotFiles.copy(directory.resolve("default"), fix.slot("s"));
      try (Slot slot = fix.open("s", DiskIo.PRODUCTION)) {
        assertEquals(List.of(20L, 1L), List.of(slot.report().baseFsn(), slot.report().frames()));
      }
    }
    drained(address -> builder(address, keys)).assertHas(200, 210);
  }

  @Test
  void aSlotOfFormatOneWaitsRatherThanRedefineItsSymbols() throws Exception {
    String keys = "sf_format=1;sf_max_segment_bytes=4k;sf_append_deadline_millis=50;";
    Recorder away = Recorder.accepting();
    away.upgrades = connection -> ScriptServer.Upgrade.refuse(503);
    try (ScriptServer server = new ScriptServer(away);
        Sender sender = builder(server.address(), keys).build()) {
      for (long n = 0; n < 600; n++) {
        writeRow(sender, n);
        if (n % 10 == 9) {
          Senders.flushPatiently(sender);
        }
      }
      SfException e = assertThrows(SfException.class, () -> write(sender, 600, 2_000));
      assertEquals(ErrorCode.BACKPRESSURE_TIMEOUT, e.code());
      sender.discard();
    }
    drained(address -> builder(address, keys)).assertHas(0, 600);
  }

  /** The first row needs the last id, and the ids below it do not fit its frame. */
  @Test
  void inAnOutageSymbolsGoAheadInFramesOfTheirOwn() throws Exception {
    try (Sender sender = builder(NOBODY, "sf_max_segment_bytes=4k;").build()) {
      for (long n = 1_999; n >= 0; n--) {
        sender.dictionary().idOf(symbol(n));
      }
      sender.dictionary().idOf("unused");
      write(sender, 0, 2_000);
    }
    drained(address -> builder(address, "")).assertHas(0, 2_000);
  }

  @Test
  void aSlotSendsTheBytesOfMemory() throws Exception {
    List<Long> bytes = new ArrayList<>();
    for (SenderBuilder builder :
        List.of(builder(NOBODY, ""), Senders.builder(NOBODY, "auto_flush=off;"))) {
      try (Sender sender = builder.build()) {
        write(sender, 0, 3_000);
        bytes.add(sender.counters().bytesWritten());
        sender.discard();
      }
    }
    assertEquals(bytes.get(0), bytes.get(1));
  }

  private void copyRecorded(String name) throws Exception {
    SlotFiles.copy(
        Path.of(getClass().getResource("/slots/" + name).toURI()), directory.resolve("default"));
  }

  @ParameterizedTest
  @CsvSource({
    "basic_unacked, 3, 4", "ack_watermark, 3, 1", "multi_segment, 19, 20", "two_sessions, 3, 4",
    "clean_close_unacked, 3, 4", "torn_flip, 2, 3", "torn_truncated_file, 2, 3",
        "dict_missing, 3, 4",
    "no_manifest_flags0, 19, 20", "wm_spec16, 3, 1", "spec_redefine, 2, 3"
  })
  void slotsOfTheReleasedClientAreSent(String name, long lastFsn, long frames) throws Exception {
    copyRecorded(name);
    Server script = new Server();
    try (ScriptServer server = new ScriptServer(script);
        Sender sender = builder(server.address(), "").build()) {
      assertEquals(lastFsn, sender.publishedFsn());
      assertTrue(sender.drain(20_000));
      assertEquals(frames, sender.counters().framesAcked());
      assertEquals(lastFsn + 1, write(sender, 0, 10));
      assertTrue(sender.drain(20_000));
    }
    script.assertHas(0, 10);
  }

  @ParameterizedTest
  @ValueSource(strings = {"gap", "off_man_corrupt", "off_dict_wrong"})
  void whatTheReleasedClientRefusesIsRefusedUnchanged(String name) throws Exception {
    copyRecorded(name);
    Map<String, String> before = contents(directory.resolve("default"));
    SfException e = assertThrows(SfException.class, () -> builder(NOBODY, "").build());
    assertEquals(ErrorCode.SLOT_REFUSED, e.code());
    assertEquals(before, contents(directory.resolve("default")));
  }

  /**
   * The released client empties a slot and reuses it, and leaves the files that it does not know.
   */
  @Test
  void theWitnessAndTargetOfAnEarlierUseAreIgnored() throws Exception {
    try (Sender sender = builder(NOBODY, "sender_id=earlier").build()) {
      write(sender, 0, 500);
    }
    copyRecorded("ack_watermark");
    for (String name : List.of(SlotWitness.FILE, MetadataFile.TARGET)) {
      Files.copy(
          directory.resolve("earlier").resolve(name), directory.resolve("default").resolve(name));
    }
    assertFalse(SlotDirectory.inspect(directory, "earlier", DiskIo.PRODUCTION).target().isEmpty());
    assertEquals(Map.of(), SlotDirectory.inspect(directory, "default", DiskIo.PRODUCTION).target());
    try (Sender sender = builder("127.0.0.1:2", "").build()) {
      assertEquals(
          List.of(2L, 3L, 0L),
          List.of(sender.ackedFsn(), sender.publishedFsn(), sender.counters().framesMissing()));
    }
    assertEquals(
        "127.0.0.1:2",
        SlotDirectory.inspect(directory, "default", DiskIo.PRODUCTION).target().get("hosts"));
  }
}

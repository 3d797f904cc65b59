package org.questdbsf;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.questdbsf.fixture.Database.assertTrueEventually;

import java.io.File;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.questdbsf.fixture.Recorder;
import org.questdbsf.fixture.ScriptServer;
import org.questdbsf.fixture.ScriptServer.Session;
import org.questdbsf.fixture.Senders;
import org.questdbsf.fixture.SlotFixture;
import org.questdbsf.sender.Sender;
import org.questdbsf.slot.dir.Slot;
import org.questdbsf.slot.io.DiskIo;
import org.questdbsf.slot.log.RingSettings.Durability;

/** Counts the threads, descriptors and maps of the process around many slots and senders. */
@Timeout(300)
@EnabledOnOs(OS.LINUX)
class ResourceLeakTest {
  private static final String DESCRIPTORS = "/proc/self/fd";
  private static final String THREADS = "/proc/self/task";

  /** Other threads of this JVM come and go. A leak in any cycle below is far larger. */
  private static final int NOISE = 25;

  private final SlotFixture fix = SlotFixture.inMemory();

  @AfterEach
  void cleanUp() {
    fix.close();
  }

  @Test
  void repeatedOpeningAndClosingLeaksNothing() throws Exception {
    openAndClose(0);
    openAndClose(1);
    long descriptors = count(DESCRIPTORS);
    long threads = count(THREADS);
    long maps = segmentMaps();
    for (int i = 2; i < 1000; i++) {
      openAndClose(i);
    }
    assertEquals(List.of(), openSlotFiles());
    assertAtMost(descriptors + NOISE, DESCRIPTORS);
    assertAtMost(threads + NOISE, THREADS);
    assertEquals(maps, segmentMaps(), "maps");
    assertEquals(0, fix.budget.usedBytes());
    assertEquals(3, count(fix.sfDir.toString()), "one slot, its locks, the marker");
  }

  private void openAndClose(int i) throws Exception {
    try (Slot slot = fix.open("s", SlotFixture.SEGMENT, Durability.MEMORY, DiskIo.PRODUCTION)) {
      slot.ring().append(new byte[3000], 0, 3000, -1, () -> "");
      slot.ring().append(new byte[3000], 0, 3000, -1, () -> "");
      if (i % 3 == 2) {
        slot.ring().acknowledge(slot.ring().publishedFsn());
      }
    }
  }

  private static void assertAtMost(long most, String directory) throws Exception {
    assertTrueEventually(
        () -> count(directory) <= most, directory + ": " + count(directory) + " of " + most);
  }

  private List<String> openSlotFiles() throws IOException {
    List<String> open = new ArrayList<>();
    for (File descriptor : new File(DESCRIPTORS).listFiles()) {
      try {
        open.add(Files.readSymbolicLink(descriptor.toPath()).toString());
      } catch (NoSuchFileException closed) {
        // closed since it was listed
      }
    }
    open.removeIf(path -> !path.startsWith(fix.sfDir.toString()));
    return open;
  }

  private long segmentMaps() throws IOException {
    return Files.readAllLines(Path.of("/proc/self/maps")).stream()
        .filter(line -> line.contains(fix.sfDir.toString()))
        .count();
  }

  @Test
  void reconnectsAndReplacedSendersLeaveNothingBehind() throws Exception {
    Recorder script = Recorder.accepting();
    try (ScriptServer server = new ScriptServer(script)) {
      cycle(server, 5, 20); // what is made once is there now
      long threads = count(THREADS);
      long descriptors = count(DESCRIPTORS);
      cycle(server, 50, 4);
      assertAtMost(threads + NOISE, THREADS);
      assertAtMost(descriptors + NOISE, DESCRIPTORS);
    }
  }

  /** Replaces senders, each of which loses its connection some times. */
  private static void cycle(ScriptServer server, int senders, int reconnects) throws Exception {
    for (int i = 0; i < senders; i++) {
      try (Sender sender = Senders.open(server, "")) {
        for (int n = 0; n < reconnects; n++) {
          Senders.publish(sender, "t" + i, n, n + 1);
          sender.awaitAcked(n);
          server.run(() -> server.open.forEach(Session::reset));
        }
      }
    }
  }

  private static long count(String directory) {
    return new File(directory).list().length;
  }
}

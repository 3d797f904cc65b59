package org.questdbsf.sender;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Collections;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.questdbsf.error.ErrorCode;
import org.questdbsf.error.SfException;
import org.questdbsf.fixture.FaultyDiskIo;
import org.questdbsf.fixture.Senders;
import org.questdbsf.qwp.encode.SymbolDictionary;
import org.questdbsf.qwp.encode.TableBlock;
import org.questdbsf.runtime.Clock;
import org.questdbsf.runtime.EngineContext;
import org.questdbsf.slot.files.MetadataFile;

/** A table costs the same however many others a sender has. */
class ManyTablesTest {
  private static final String WRITE = "rewrite .target.tmp";

  @TempDir Path dir;

  private final FaultyDiskIo disk = new FaultyDiskIo();
  private final EngineContext context = new EngineContext(Clock.SYSTEM, disk);

  @AfterEach
  void close() throws Exception {
    context.close();
  }

  private Sender offline() throws InterruptedException {
    String keys = "auto_flush=off;close_flush_timeout_millis=0;sf_min_free_bytes=0;sf_dir=" + dir;
    return Senders.builder("127.0.0.1:1", keys + ";").context(context).build();
  }

  private static void writeRows(Sender sender, int tables) throws InterruptedException {
    for (int n = 0; n < tables; n++) {
      Senders.writeRow(sender, "t" + n, n);
    }
  }

  private String recordedTables() throws Exception {
    return MetadataFile.readTarget(dir.resolve("default"), disk).get("tables");
  }

  @Test
  void theNewTablesOfOneFlushShareOneWriteOfTheTarget() throws Exception {
    try (Sender sender = offline()) {
      int before = Collections.frequency(disk.log(), WRITE);
      for (int flush = 0; flush < 2; flush++) {
        writeRows(sender, 50);
        sender.flush();
      }
      assertEquals(before + 1, Collections.frequency(disk.log(), WRITE));
      assertEquals("50", recordedTables());
    }
  }

  @Test
  void noFrameIsPublishedUntilItsTableIsRecorded() throws Exception {
    try (Sender sender = offline()) {
      writeRows(sender, 2);
      disk.failWhere(WRITE);
      assertEquals(ErrorCode.DISK_FAILED, assertThrows(SfException.class, sender::flush).code());
      assertEquals(-1, sender.publishedFsn());
      disk.failWhere(null);
      assertEquals(1, sender.flush());
      assertEquals("2", recordedTables());
    }
  }

  @Test
  void aSlotWithThousandsOfTablesOpensAgain() throws Exception {
    try (Sender sender = offline()) {
      writeRows(sender, 4000);
    }
    assertTrue(Files.size(dir.resolve("default/.target")) > 1 << 20);
    try (Sender sender = offline()) {
      assertEquals(3999, sender.publishedFsn());
      assertEquals("4000", recordedTables());
    }
  }

  @Test
  void onlyBlocksThatHaveChangedAreMeasured() {
    AtomicInteger measured = new AtomicInteger();
    FilledBlocks filled =
        new FilledBlocks(block -> {
          measured.incrementAndGet();
          return block.encodedBytes();
        });
    SymbolDictionary symbols = new SymbolDictionary();
    List<TableBlock> blocks =
        IntStream.range(0, 100).mapToObj(n -> new TableBlock("t" + n, symbols, 127)).toList();
    for (int row = 0; row < 400; row++) {
      TableBlock block = blocks.get(row / 2 % 100);
      Senders.addRow(block, row);
      filled.grew(block);
      long all = blocks.stream().filter(b -> b.rows() > 0).mapToLong(b -> b.encodedBytes()).sum();
      assertEquals(all, filled.bytes());
    }
    assertEquals(400, measured.get());

    TableBlock last = blocks.get(99);
    blocks.subList(0, 99).forEach(TableBlock::clear);
    last.published(1);
    assertEquals(3, filled.flushed());
    assertEquals(List.of(last), List.copyOf(filled.blocks()));
    assertEquals(last.encodedBytes(), filled.bytes());
  }
}

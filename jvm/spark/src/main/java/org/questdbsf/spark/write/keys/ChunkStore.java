package org.questdbsf.spark.write.keys;

import java.io.IOException;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.HashMap;
import java.util.Map;
import javax.annotation.Nullable;
import org.questdbsf.error.ErrorCode;
import org.questdbsf.error.EscapingLogger;
import org.questdbsf.error.SfException;
import org.questdbsf.slot.io.ScratchFile;
import org.slf4j.Logger;

/**
 * Keeps the chunks that tasks send to the driver, in a temporary file. They stay in memory if there
 * is no folder, or if the file cannot be written. Thread-safe.
 */
final class ChunkStore implements AutoCloseable {
  private static final Logger LOG = EscapingLogger.of(ChunkStore.class);

  private final Map<Long, byte[]> inMemory = new HashMap<>();
  @Nullable private Path folder;
  @Nullable private ScratchFile file;
  private long end;

  ChunkStore(@Nullable Path folder) {
    this.folder = folder;
  }

  /** Returns the chunk's position. */
  synchronized long put(byte[] chunk) {
    if (!isWritten(chunk)) {
      inMemory.put(end, chunk);
    }
    end += chunk.length;
    return end - chunk.length;
  }

  private boolean isWritten(byte[] chunk) {
    try {
      if (folder != null) {
        file = file != null ? file : new ScratchFile(folder);
        file.write(end, chunk, 0, chunk.length);
      }
    } catch (IOException e) {
      LOG.info(
          "Cannot write to {}, so the hashes of the keys stay in memory: {}", folder, e.toString());
      folder = null;
    }
    return folder != null;
  }

  /** A part of the chunk at a position. */
  synchronized byte[] read(long position, int from, int to) {
    byte[] whole = inMemory.get(position);
    if (whole != null) {
      return Arrays.copyOfRange(whole, from, to);
    }
    byte[] part = new byte[to - from];
    try {
      file.read(position + from, part, 0, part.length);
    } catch (IOException e) {
      throw new SfException(
          ErrorCode.DISK_FAILED,
          "The driver cannot read its temporary file: %s. Check the disk of spark.local.dir."
              .formatted(e),
          e);
    }
    return part;
  }

  @Override
  public synchronized void close() {
    folder = null;
    inMemory.clear();
    if (file != null) {
      file.close();
    }
  }
}

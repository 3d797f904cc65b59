package org.questdbsf.spark.lane;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.regex.Pattern;
import org.questdbsf.error.EscapingLogger;
import org.questdbsf.runtime.EngineContext;
import org.questdbsf.slot.dir.SlotDirectory;
import org.slf4j.Logger;

/**
 * Removes the empty slots that are named after a query, since each new checkpoint has new names. An
 * empty slot is how an adopter learns that a removed executor had sent its rows, so the slot stays
 * until the driver knows that, or for a day. Both methods may block on the disk.
 */
final class EmptySlots {
  private static final Logger LOG = EscapingLogger.of(EmptySlots.class);
  private static final Pattern OF_QUERY =
      Pattern.compile("spark-\\p{XDigit}{8}(-\\p{XDigit}{4}){3}-\\p{XDigit}{12}-[0-9]+");
  private static final Duration STALE = Duration.ofDays(1);

  private EmptySlots() {}

  /** Removes a slot whose last progress has reached the driver. */
  static void remove(Path slot, EngineContext engine) {
    String name = slot.getFileName().toString();
    if (OF_QUERY.matcher(name).matches()) {
      SlotDirectory.removeIfEmpty(slot.getParent(), name, engine.disk());
    }
  }

  /**
   * Removes the slots that other queries have left. The query's own slots stay, because their
   * absence would look as if {@code sf_dir} had been emptied.
   */
  static void removeStale(Path sfDir, String senderId, EngineContext engine) {
    Instant limit = engine.clock().now().minus(STALE);
    try {
      for (String name : SlotDirectory.names(sfDir, engine.disk())) {
        boolean ofOtherQuery = OF_QUERY.matcher(name).matches() && !name.startsWith(senderId + "-");
        if (ofOtherQuery && changedBefore(sfDir.resolve(name), limit)) {
          remove(sfDir.resolve(name), engine);
        }
      }
    } catch (IOException e) {
      LOG.debug("Cannot look for empty slots in {}", sfDir, e); // lanes report a bad sf_dir
    }
  }

  private static boolean changedBefore(Path slot, Instant limit) throws IOException {
    try {
      return Files.getLastModifiedTime(slot).toInstant().isBefore(limit);
    } catch (NoSuchFileException e) {
      return false; // another executor was quicker
    }
  }
}

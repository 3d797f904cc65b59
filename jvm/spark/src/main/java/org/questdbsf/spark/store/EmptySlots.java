package org.questdbsf.spark.store;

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
 * Deletes empty {@linkplain org.questdbsf.spark slots} that would otherwise pile up. By default a
 * slot's name contains the query's id, so each new checkpoint brings new slots. Only slots with
 * such names are deleted.
 *
 * <p>An empty slot is also the evidence that a removed executor had sent all its rows. So the slot
 * stays until the driver knows that, or for a day. Both methods may block on the disk.
 */
final class EmptySlots {
  private static final Logger LOG = EscapingLogger.of(EmptySlots.class);

  /** Matches {@code spark-QUERY_UUID-NUMBER}. */
  private static final Pattern OF_QUERY =
      Pattern.compile("spark-\\p{XDigit}{8}(-\\p{XDigit}{4}){3}-\\p{XDigit}{12}-[0-9]+");

  private static final Duration STALE = Duration.ofDays(1);

  private EmptySlots() {}

  /** Deletes a slot if it is empty and named after a query. The driver must no longer need it. */
  static void remove(Path slot, EngineContext engine) {
    String name = slot.getFileName().toString();
    if (OF_QUERY.matcher(name).matches()) {
      SlotDirectory.removeIfEmpty(slot.getParent(), name, engine.disk());
    }
  }

  /**
   * Deletes the empty slots of other queries that have not changed for a day. The query's own slots
   * stay, because their absence would look as if {@code sf_dir} had been wiped.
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

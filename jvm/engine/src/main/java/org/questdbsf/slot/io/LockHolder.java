package org.questdbsf.slot.io;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.OptionalLong;

/**
 * Who holds a lock, as seen from outside.
 *
 * @param pid the holder, if it is visible from here
 */
public record LockHolder(State state, OptionalLong pid) {
  public static final LockHolder NONE = new LockHolder(State.FREE, OptionalLong.empty());
  public static final LockHolder UNKNOWN = new LockHolder(State.UNKNOWN, OptionalLong.empty());
  public static final LockHolder UNNAMED = new LockHolder(State.HELD, OptionalLong.empty());

  /** File times and start times are coarse, and come from a clock that may be adjusted. */
  private static final Duration CLOCK_SLACK = Duration.ofSeconds(5);

  /** Whether a lock is held. If that is unknown, only taking it tells. */
  public enum State {
    HELD,
    FREE,
    UNKNOWN
  }

  static LockHolder process(long pid) {
    return new LockHolder(State.HELD, OptionalLong.of(pid));
  }

  /** Whether the lock is known to be held. */
  public boolean held() {
    return state == State.HELD;
  }

  /** The file in which the holder of a lock records its pid. */
  public static Path pidFile(Path lockFile) {
    return lockFile.resolveSibling(lockFile.getFileName() + ".pid");
  }

  /** Takes the recorded process for the holder, if it runs and is older than the record. */
  static LockHolder byRecord(Path lockFile, OptionalLong recordedPid) throws IOException {
    if (recordedPid.isEmpty()) {
      return Files.exists(lockFile) ? UNKNOWN : NONE;
    }
    Instant recorded;
    try {
      recorded = Files.getLastModifiedTime(pidFile(lockFile)).toInstant().plus(CLOCK_SLACK);
    } catch (NoSuchFileException e) {
      return UNKNOWN;
    }
    return ProcessHandle.of(recordedPid.getAsLong())
        .map(running ->
            running.info().startInstant().filter(recorded::isAfter).isPresent()
                ? process(running.pid())
                : UNKNOWN) // the pid may have been reused
        .orElse(NONE);
  }
}

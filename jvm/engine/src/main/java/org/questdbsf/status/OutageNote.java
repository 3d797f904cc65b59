package org.questdbsf.status;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.InvalidPathException;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.time.Instant;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Collectors;
import org.questdbsf.error.Escaping;
import org.questdbsf.error.EscapingLogger;
import org.slf4j.Logger;

/**
 * Tells {@code questdb-sf doctor} about waiting rows that are in no slot. The note is a file that
 * only this user can read, in {@code $TMPDIR} or {@code /tmp}, and exists only while they wait. It
 * has the format of a slot's {@code .outage}. Not thread-safe.
 */
public final class OutageNote implements AutoCloseable {
  private static final Logger LOG = EscapingLogger.of(OutageNote.class);

  private Path file; // null if there is no note
  private Thread atExit; // not deleteOnExit, which keeps each name until then

  /** Returns the entries that describe a wait. */
  public static Map<String, String> entries(SenderState state, Instant waitingSince, Instant now) {
    return new TreeMap<>(
        Map.of(
            "state", state.kind().name(),
            "host", String.valueOf(state.host()),
            "attempts", Integer.toString(state.attempts()),
            "cause", state.kind() == SenderState.Kind.OK ? "connected" : "" + state.cause(),
            "since", state.since().toString(),
            "waiting_since", waitingSince.toString(),
            "noted_at", now.toString()));
  }

  /**
   * Writes or replaces the note. Never throws: the note is only a hint.
   *
   * @param waiting what waits, such as "5 rows of sender 'a'"
   */
  public void write(String waiting, Map<String, String> entries) {
    Map<String, String> all = new TreeMap<>(entries);
    all.put("waiting", waiting);
    all.put("pid", Long.toString(ProcessHandle.current().pid()));
    String text =
        all.entrySet().stream()
            .map(one -> one.getKey() + "=" + Escaping.message(one.getValue()).replace("\\", "\\\\"))
            .collect(Collectors.joining("\n", "", "\n"));
    try {
      if (file == null) {
        // Not java.io.tmpdir, which cluster managers change and the doctor cannot know.
        String directory = System.getenv().getOrDefault("TMPDIR", "");
        Path parent = Path.of(directory.isEmpty() ? "/tmp" : directory);
        if (directory.isEmpty() && !(parent.isAbsolute() && Files.isDirectory(parent))) {
          parent = Path.of(System.getProperty("java.io.tmpdir")); // on Windows, TMP or TEMP
        }
        Path created = Files.createTempFile(parent, "questdb-sf-", ".outage");
        file = created;
        atExit = new Thread(() -> delete(created), "questdb-sf-note-at-exit");
        Runtime.getRuntime().addShutdownHook(atExit);
      }
      Files.writeString(
          file, text, StandardOpenOption.TRUNCATE_EXISTING, LinkOption.NOFOLLOW_LINKS);
    } catch (IOException | InvalidPathException | IllegalStateException e) {
      LOG.debug("cannot record an outage for questdb-sf doctor", e);
      close();
    }
  }

  /** Deletes the note, if there is one. A later {@link #write} makes another. */
  @Override
  public void close() {
    if (file == null) {
      return;
    }
    delete(file);
    file = null;
    try {
      Runtime.getRuntime().removeShutdownHook(atExit);
    } catch (IllegalStateException e) {
      LOG.debug("the JVM is exiting", e);
    }
  }

  private static void delete(Path file) {
    try {
      Files.deleteIfExists(file);
    } catch (IOException e) {
      LOG.debug("cannot delete {}", file, e);
    }
  }
}

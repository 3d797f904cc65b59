package org.questdbsf.spark.losses;

import java.io.IOException;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.function.Consumer;
import org.questdbsf.error.Warning;
import org.questdbsf.error.WarningCode;
import org.questdbsf.spark.report.Verdict;

/**
 * Keeps a stream's alarms in step with their files in the checkpoint. An alarm tells the user that
 * committed rows may be missing from QuestDB.
 *
 * <p><i>Raising</i> an alarm writes its file and logs a warning. The alarm then <i>stands</i>, also
 * across restarts, until the user <i>dismisses</i> it by deleting the file, or the sink
 * <i>withdraws</i> it because the disk with the rows has turned up. Not thread-safe.
 */
final class Alarms {
  private final LedgerStorage files;
  private final Consumer<Warning> warnings;

  /** The alarms in force. No two have the same file name. */
  private final List<Alarm> standing = new ArrayList<>();

  /** The standing alarms whose files are yet to be written. */
  private final Set<Alarm> unwritten = new HashSet<>();

  /** The alarms that have ended, and whose files are yet to be deleted. */
  private final Set<Alarm> withdrawn = new HashSet<>();

  Alarms(LedgerStorage files, Consumer<Warning> warnings) {
    this.files = files;
    this.warnings = warnings;
  }

  /**
   * Takes over an earlier run's alarms whose files remain, and returns the dismissed alarms. A
   * failure changes nothing.
   */
  List<Alarm> resume(List<Alarm> stored) throws IOException {
    List<Alarm> dismissed = withoutFile(stored);
    for (Alarm alarm : stored) {
      if (!dismissed.contains(alarm)) {
        standing.add(alarm);
        warn(alarm);
      }
    }
    return dismissed;
  }

  /** Warns, unless the same alarm stands. A file that cannot be written now is written later. */
  void raise(Alarm alarm) {
    boolean isNew = standing.stream().noneMatch(other -> other.fileName().equals(alarm.fileName()));
    if (isNew) {
      standing.add(alarm);
      unwritten.add(alarm);
      trySyncFiles();
      warn(alarm);
    }
  }

  private void warn(Alarm alarm) {
    warnings.accept(new Warning(WarningCode.DATA_LOSS, alarm.warning(pathOf(alarm))));
  }

  /** Where the user finds an alarm's file. */
  private String pathOf(Alarm alarm) {
    return files.shown(alarm.fileName());
  }

  private void trySyncFiles() {
    try {
      syncFiles();
    } catch (IOException e) {
      // The work stays queued. takeDismissed() tries again, and reports the failure.
    }
  }

  /** Deletes the files of withdrawn alarms, and writes the files of new alarms. */
  private void syncFiles() throws IOException {
    for (Alarm alarm : List.copyOf(withdrawn)) {
      files.delete(alarm.fileName());
      withdrawn.remove(alarm);
    }
    for (Alarm alarm : List.copyOf(unwritten)) {
      files.write(alarm);
      unwritten.remove(alarm);
    }
  }

  /** Ends and returns the alarms whose files somebody has deleted. */
  List<Alarm> takeDismissed() throws IOException {
    syncFiles();
    List<Alarm> dismissed = withoutFile(standing);
    standing.removeAll(dismissed);
    return dismissed;
  }

  private List<Alarm> withoutFile(List<Alarm> alarms) throws IOException {
    List<Alarm> dismissed = new ArrayList<>();
    for (Alarm alarm : alarms) {
      if (!files.exists(alarm.fileName())) {
        dismissed.add(alarm);
      }
    }
    return dismissed;
  }

  /** Ends any alarm about these slots (directories of unsent rows), which have now turned up. */
  void withdrawFor(UnfoundSlots slots) {
    for (Alarm alarm : List.copyOf(standing)) {
      if (alarm.isAbout(slots)) {
        standing.remove(alarm);
        unwritten.remove(alarm);
        withdrawn.add(alarm);
      }
    }
  }

  boolean standsFor(UnfoundSlots slots) {
    return standing.stream().anyMatch(alarm -> alarm.isAbout(slots));
  }

  List<Alarm> standing() {
    return List.copyOf(standing);
  }

  /** The stream's health under its worst alarm. Among equally bad ones, the earliest batch wins. */
  Verdict verdict() {
    return standing.stream()
        .sorted(Comparator.comparingLong(alarm -> alarm.from().batch()))
        .map(alarm -> alarm.verdict(pathOf(alarm)))
        .reduce(Verdict.OK, Verdict::or); // keeps the worse verdict, or the first of two equals
  }
}

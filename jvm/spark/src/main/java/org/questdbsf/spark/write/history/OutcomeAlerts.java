package org.questdbsf.spark.write.history;

import java.io.IOException;
import org.questdbsf.error.ErrorCode;
import org.questdbsf.error.EscapingLogger;
import org.questdbsf.error.SfException;
import org.questdbsf.exact.Alerts;
import org.questdbsf.spark.losses.LedgerFiles;

/**
 * The alert files of writes whose outcome is unknown, in a stream's checkpoint. A hidden receipt
 * beside each tells an alert that the user has deleted from one that was never raised.
 */
record OutcomeAlerts(LedgerFiles files) implements Alerts {
  private static String alert(String name) {
    return "outcome-unknown-" + name + ".txt";
  }

  private static String skip(String name) {
    return "outcome-unknown-" + name + ".skip";
  }

  private static String receipt(String name) {
    return ".outcome-unknown-" + name;
  }

  @Override
  public Choice choice(String name) {
    try {
      if (!files.exists(receipt(name))) {
        return Choice.NOT_RAISED;
      }
      return files.exists(skip(name))
          ? Choice.SKIP
          : files.exists(alert(name)) ? Choice.PENDING : Choice.SEND;
    } catch (IOException e) {
      throw failed(name, e);
    }
  }

  @Override
  public SfException raise(String name, String problem, boolean offersSkip) {
    String text =
        "%s To send the rows, which duplicates any that are stored, delete the file %s and restart the stream."
            .formatted(problem, files.shown(alert(name)));
    if (offersSkip) {
      text +=
          " To skip them and keep the table as it is, rename that file to %s instead, and restart."
              .formatted(skip(name));
    }
    try {
      files.write(alert(name), text + "\n", /* createIfMissing= */ true);
      files.delete(skip(name));
      files.write(receipt(name), "", /* createIfMissing= */ true);
    } catch (IOException e) {
      return failed(name, e);
    }
    return new SfException(ErrorCode.OUTCOME_UNKNOWN, text);
  }

  @Override
  public void clear(String name) {
    try {
      files.delete(receipt(name));
      files.delete(skip(name));
    } catch (IOException e) { // the write has taken effect, so it must not fail
      EscapingLogger.of(OutcomeAlerts.class)
          .info("Cannot delete {}.", files.shown(receipt(name)), e);
    }
  }

  private SfException failed(String name, IOException e) {
    return new SfException(
        ErrorCode.DISK_FAILED,
        "Cannot use the alert file %s: %s. Make the checkpoint readable and writable, and restart the stream."
            .formatted(files.shown(alert(name)), e),
        e);
  }
}

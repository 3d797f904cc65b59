package org.questdbsf.spark.losses;

import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import com.fasterxml.jackson.databind.util.RawValue;
import java.time.Instant;
import org.questdbsf.spark.report.Json;
import org.questdbsf.spark.report.Verdict;

/**
 * Tells the user that rows which Spark has committed may be missing from QuestDB. Each alarm has a
 * file in the checkpoint, which says from which offsets to read the source again. The alarm stays
 * active until somebody deletes that file, because the sink cannot see a repair.
 *
 * @param state LOST, or ORPHANED if the rows may still be on a disk that no executor has
 * @param cause one sentence, without its period
 * @param from the first micro-batch whose rows may be missing
 */
public record Alarm(Verdict.State state, long sinceMillis, String cause, BatchStart from) {
  public String fileName() {
    return "%s-%s.json".formatted(state.word(), from.batch());
  }

  /** Whether this alarm reports these slots (directories of unsent rows) as out of reach. */
  boolean isAbout(UnfoundSlots slots) {
    return state == Verdict.State.ORPHANED && from.batch() == slots.from().batch();
  }

  /** The stream's health under this alarm. {@code file} is the alarm's path, as users see it. */
  Verdict verdict(String file) {
    return Verdict.of(
        state, Instant.ofEpochMilli(sinceMillis), cause + ". " + firstBatch(), advice(file));
  }

  /** The text for the log. The offsets come last, since a log may cut a long line. */
  String warning(String file) {
    // Each offset is JSON text, in which "null" stands for the beginning of the source.
    String offsets =
        from.offsets().stream().allMatch("null"::equals)
            ? "Read each source from where the stream began."
            : "The offsets, one for each source, are " + from.offsets();
    return "%s: %s. %s %s %s"
        .formatted(
            state == Verdict.State.LOST ? "Rows were lost" : "Rows may wait on another disk",
            cause,
            firstBatch(),
            advice(file),
            offsets);
  }

  private String firstBatch() {
    return "The first affected micro-batch is %s%s."
        .formatted(from.batch(), from.time() == null ? "" : ", which began at " + from.time());
  }

  private String advice(String file) {
    String repair =
        "the source again from the offsets in %s, with the program that questdb-sf manual losses shows, and keep the checkpoint. Then delete that file. If the table has neither deduplication keys nor row IDs, use an overwrite with all rows of the affected time range instead of that program."
            .formatted(file);
    if (state == Verdict.State.LOST) {
      return "Read " + repair;
    }
    return "Let an executor run with that disk, or run questdb-sf slots drain there. If the disk is"
        + " gone, read "
        + repair;
  }

  /** The content of the file. */
  String json(String file) {
    ObjectNode json = Json.object().put("message", warning(file));
    ArrayNode offsets =
        json.put("batch", from.batch()).put("time", from.time()).putArray("offsets");
    from.offsets().forEach(offset -> offsets.addRawValue(new RawValue(offset)));
    return Json.text(json) + "\n";
  }
}

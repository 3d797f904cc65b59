package org.questdbsf.spark.advice.statement;

import java.util.List;
import java.util.Map;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.apache.spark.sql.SparkSession;
import org.apache.spark.sql.types.StructType;
import org.questdbsf.error.SfException;
import org.questdbsf.spark.options.DerivedOptions;
import org.questdbsf.spark.options.OptionDraft;
import org.questdbsf.spark.options.SfOption;
import org.questdbsf.spark.options.SfOptions;
import org.questdbsf.spark.write.StatedWrite;
import org.questdbsf.spark.write.WriteMode;

/**
 * A write with {@code format(...)} as its user has stated it, from which a refusal gets the
 * corrected statement.
 */
public record FormatWrite(Map<String, String> options, StructType schema) implements StatedWrite {
  private static final String FORMAT = ".format(\"questdb-sf\")";
  private static final String ADD = "To add the rows";
  private static final String REPLACE = "To overwrite";

  @Override
  public SfException corrected(
      SfException refusal, WriteMode mode, Consumer<SfOptions> rulesOfMode) {
    if (!Correction.suits(refusal) || DerivedOptions.areIn(options)) {
      return refusal;
    }
    WriteCompletion completion = new WriteCompletion(this, mode, refusal);
    OptionDraft draft = completion.complete();
    if (!draft.isChanged()) {
      return new Correction(refusal, draft).error();
    }
    completion.verify(rulesOfMode);
    return shown(refusal, draft, mode);
  }

  /** Corrects a write that was refused for one of its calls, so even if its options are right. */
  public SfException restated(SfException refusal, WriteMode mode) {
    WriteCompletion completion = new WriteCompletion(this, mode, refusal);
    OptionDraft draft = completion.complete();
    completion.verify(any -> {});
    return shown(refusal, draft, mode);
  }

  /** Whether these options or the session tell a stream where to keep its checkpoint. */
  static boolean hasCheckpoint(Map<String, String> options) {
    return options.keySet().stream().anyMatch("checkpointLocation"::equalsIgnoreCase)
        || SparkSession.active().conf().contains("spark.sql.streaming.checkpointLocation");
  }

  private SfException shown(SfException refusal, OptionDraft draft, WriteMode mode) {
    Correction correction = new Correction(refusal, draft);
    if (draft.needsUser()) {
      if (mode == WriteMode.UNTOLD && !draft.hasCondition()) {
        draft.note("if you have set no mode, add mode(\"append\").");
      }
      return correction.error();
    }
    if (mode.isStream()) {
      boolean updates = mode == WriteMode.UPDATE || draft.has("update_keys");
      String outputMode = updates ? ".outputMode(\"update\")" : "";
      return correction.ofStream(
          "df.writeStream" + FORMAT + outputMode + correction.options() + ".start()");
    }
    return switch (mode) {
      case OVERWRITE -> correction.error(REPLACE, save("df", "overwrite", correction));
      case UNTOLD -> inEitherMode(correction, draft);
      default -> correction.error(ADD, save("df", "append", correction));
    };
  }

  /** An option that allows an overwrite does not prove that one was meant, so the user chooses. */
  private SfException inEitherMode(Correction correction, OptionDraft draft) {
    String append = save("df", "append", correction);

    SfOptions corrected = draft.parsed();
    boolean canOverwrite =
        draft.suggestsOverwrite()
            && Stream.of(SfOption.SF_DIR, SfOption.TABLE_COLUMN, SfOption.EXACTLY_ONCE)
                .noneMatch(corrected::isSet);
    if (canOverwrite && !draft.omitsUnknown()) {
      return correction.error(
          "If your mode is overwrite",
          save("df", "overwrite", correction) + " If it is append, run: " + append);
    }
    return correction.error("If your mode is append, or not set", append);
  }

  private static String save(String rows, String mode, Correction correction) {
    return "%s.write%s.mode(\"%s\")%s.save()".formatted(rows, FORMAT, mode, correction.options());
  }

  /** Leaves out the options, which hold secrets. */
  @Override
  public String toString() {
    return "FormatWrite" + List.of(schema.fieldNames());
  }
}

package org.questdbsf.spark.write;

import java.util.Map;
import java.util.function.Consumer;
import org.questdbsf.error.SfException;
import org.questdbsf.spark.options.SfOptions;

/** A write with {@code format(...)} as its user has stated it. */
public interface StatedWrite {
  Map<String, String> options();

  /**
   * Adds the corrected statement to the error of a write that was rejected at its start.
   *
   * @param rulesOfMode rejects the options that do not suit what Spark has told about the write
   */
  SfException corrected(SfException refusal, WriteMode mode, Consumer<SfOptions> rulesOfMode);
}

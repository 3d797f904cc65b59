package org.questdbsf.spark.store;

import java.util.Collection;
import org.questdbsf.admission.TableSpec;
import org.questdbsf.config.SenderConfig;
import org.questdbsf.target.SlotTarget;

/**
 * Builds the content of a {@linkplain org.questdbsf.spark slot}'s {@code .target} file, with the
 * Spark sink named as its writer. The file records the servers and tables that the rows are for, so
 * that a later process sends them to the right place.
 */
final class SlotTargets {
  private SlotTargets() {}

  static SlotTarget of(SenderConfig config, Collection<TableSpec> tables) {
    return SlotTarget.of(config, tables, "questdb-sf-spark");
  }
}

package org.questdbsf.spark;

import org.questdbsf.spark.catalog.Caller;

/** The sink under a name that SQL accepts without quotes: {@code format("questdb")}. */
public final class QuestDbProvider extends QuestDbSfProvider {

  /**
   * Spark takes a missing table {@code questdb.t} for the file {@code t} in this format, and then
   * says that the format reads no files. If it finds no such format, it calls the table missing.
   */
  @Override
  public String shortName() {
    return Caller.triesNameAsFile() ? "" : "questdb";
  }
}

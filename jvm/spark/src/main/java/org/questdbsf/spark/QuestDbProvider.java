package org.questdbsf.spark;

import org.questdbsf.spark.catalog.catalyst.DirectQueries;

/** The sink under a name that SQL accepts without quotes: {@code format("questdb")}. */
public final class QuestDbProvider extends QuestDbSfProvider {

  private static final String NAME = "questdb";

  /** The usual catalog has the same name, and its missing table must not be taken for a path. */
  @Override
  public String shortName() {
    return DirectQueries.mistakeCatalog(NAME) ? NAME + "-format" : NAME;
  }
}

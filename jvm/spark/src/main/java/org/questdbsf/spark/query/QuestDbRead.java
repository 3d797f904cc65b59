package org.questdbsf.spark.query;

import java.util.Map;
import org.questdbsf.error.SfException;

/** A part of a plan, or of an RDD, that reads from QuestDB. */
public interface QuestDbRead {
  /** What {@code PushdownRule} asks a table. */
  interface OfTable extends QuestDbRead {
    /** Whether a read with these further options pushes work to a table. */
    boolean pushes(Map<String, String> options);

    /** Whether the column that Spark knows by this name is the designated timestamp. */
    boolean isDesignated(String label);

    /** Converts an error into one that Spark shows well. */
    RuntimeException forSpark(SfException error);
  }

  /** What {@code PushdownRule} asks a scan. */
  interface OfScan extends QuestDbRead {
    /** Whether a single task gets all the groups of a pushed aggregation. Plans the read. */
    boolean isOneTaskOfGroups();

    /** How many rows a runtime filter could save at most. Plans the read. */
    long filterableRows();

    /** Makes it offer its columns for runtime filters. */
    void takeRuntimeFilters();
  }
}

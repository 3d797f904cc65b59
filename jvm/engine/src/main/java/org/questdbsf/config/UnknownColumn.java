package org.questdbsf.config;

import java.util.List;
import org.questdbsf.error.SfException;

/** The refusal of an option that names no column, for the sink and for a replay. */
public final class UnknownColumn {
  private static final int MAX_LISTED = 20;

  private UnknownColumn() {}

  /** Returns the error, which lists the columns and suggests the nearest. */
  public static SfException error(String option, String name, List<String> columns) {
    String hint =
        EditDistance.nearest(name, columns).map("; did you mean '%s'?"::formatted).orElse(".");
    int listed = Math.min(columns.size(), MAX_LISTED);
    String more = listed < columns.size() ? ", and " + (columns.size() - listed) + " more" : "";
    return ConfigRules.invalid(
        "option %s names column '%s', which is not in the schema%s Columns: %s%s."
            .formatted(option, name, hint, String.join(", ", columns.subList(0, listed)), more));
  }
}

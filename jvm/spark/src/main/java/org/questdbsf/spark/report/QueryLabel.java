package org.questdbsf.spark.report;

import javax.annotation.Nullable;

/** How log lines and errors name a stream. */
public final class QueryLabel {
  private QueryLabel() {}

  /**
   * Returns {@code 'name' (id)}, or the id alone for a query without a {@code queryName}. The id
   * stays because events, metrics and slots use it.
   */
  public static String of(@Nullable String name, Object id) {
    return name == null ? String.valueOf(id) : "'%s' (%s)".formatted(name, id);
  }
}

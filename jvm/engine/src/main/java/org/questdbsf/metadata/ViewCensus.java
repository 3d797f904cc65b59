package org.questdbsf.metadata;

/**
 * How many materialized and live views a server has, and the greatest of their IDs. A server never
 * reuses an ID, so two equal results describe the same views.
 */
public record ViewCensus(int count, String newestId) {
  static final String QUESTION =
      "count()::string,max(id)::string,false FROM tables() WHERE table_type IN ('M','L')";

  static ViewCensus of(UnionQuery.Row row) {
    return new ViewCensus(Integer.parseInt(row.name()), row.value());
  }
}

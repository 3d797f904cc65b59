package org.questdbsf.table;

import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;
import org.questdbsf.error.ErrorCode;
import org.questdbsf.net.Endpoint;
import org.questdbsf.net.sql.SqlFailure;
import org.questdbsf.net.sql.SqlOverHttp;
import org.questdbsf.qwp.Names;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Creates a missing table as requested, or explains why it cannot. */
final class TableCreator {
  private static final Logger LOG = LoggerFactory.getLogger(TableCreator.class);

  private final SqlOverHttp sql;
  private final TableLookup lookup;

  TableCreator(SqlOverHttp sql, TableLookup lookup) {
    this.sql = sql;
    this.lookup = lookup;
  }

  /** Returns the table, whether this call or a concurrent client created it. */
  TableLookup.Found create(Endpoint endpoint, TableSpec spec)
      throws AdmissionDenied, InterruptedException {
    if (spec.onMissing() == OnMissingTable.FAIL) {
      throw AdmissionDenied.of(
          true,
          ErrorCode.TABLE_MISSING,
          spec.table(),
          ("table '%s' is not there on %s; create it, or set create_table=on"
                  + " (on_missing_table=create) to have it created.")
              .formatted(spec.table(), endpoint),
          null);
    }
    SqlFailure refused = null;
    try {
      sql.query(endpoint, spec.createDdl());
      LOG.info(
          "Table made on {}, unless it was there: {}",
          endpoint,
          CreateTable.shown(spec.createDdl()));
    } catch (SqlFailure e) {
      refused = e; // another lane may have created it; the lookup below checks
    }
    try {
      Optional<TableLookup.Found> found = lookup.find(endpoint, spec.table());
      if (found.isPresent()) {
        return withAllColumns(endpoint, spec, found.get());
      }
    } catch (SqlFailure e) {
      throw AdmissionDenied.of(
          false,
          ErrorCode.TABLE_MISSING,
          spec.table(),
          "table '%s' cannot be looked at on %s: %s."
              .formatted(spec.table(), endpoint, SqlErrors.of(e)),
          e);
    }
    boolean hopeless =
        refused != null && (SqlErrors.isFinal(refused) || SqlErrors.isDenied(refused));
    throw AdmissionDenied.of(
        hopeless,
        ErrorCode.TABLE_MISSING,
        spec.table(),
        "table '%s' cannot be created on %s with %s: %s%s"
            .formatted(
                spec.table(),
                endpoint,
                CreateTable.shown(spec.createDdl()),
                refused == null ? "it is still not there afterwards" : SqlErrors.of(refused),
                hopeless
                    ? "; create it by hand or correct the options."
                    : "; tried again at the next connect."),
        refused);
  }

  /**
   * Adds the columns that did not fit the CREATE statement, except those that the server creates
   * from the rows. Another lane may do this concurrently.
   */
  private TableLookup.Found withAllColumns(
      Endpoint endpoint, TableSpec spec, TableLookup.Found found)
      throws AdmissionDenied, InterruptedException {
    Set<String> there =
        found.columns().keySet().stream().map(Names::fold).collect(Collectors.toSet());
    List<TableSpec.Column> rest =
        spec.columns().stream()
            .filter(c -> !there.contains(Names.fold(c.name())) && !CreateTable.isMadeByRows(c))
            .toList();
    if (rest.isEmpty()) {
      return found;
    }
    try {
      for (TableSpec.Column column : rest) {
        sql.query(endpoint, CreateTable.addition(found.table(), column));
      }
      LOG.info("{} columns added to table '{}' on {}", rest.size(), found.table(), endpoint);
      return lookup.find(endpoint, spec.table()).orElse(found);
    } catch (SqlFailure e) {
      boolean hopeless = SqlErrors.isFinal(e) || SqlErrors.isDenied(e);
      throw AdmissionDenied.of(
          hopeless,
          ErrorCode.TABLE_MISSING,
          found.table(),
          "table '%s' was created on %s, but of its %s columns %s could not be added: %s%s"
              .formatted(
                  found.table(),
                  endpoint,
                  spec.columns().size(),
                  rest.size(),
                  SqlErrors.of(e),
                  hopeless
                      ? "; add them by hand."
                      : "; add them by hand, or the server infers their types from the rows."),
          e);
    }
  }
}

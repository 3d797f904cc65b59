package org.questdbsf.spark.write.plan;

import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.apache.spark.sql.types.DecimalType;
import org.questdbsf.admission.TableRules;
import org.questdbsf.admission.TextColumn;
import org.questdbsf.admission.TypeChange;
import org.questdbsf.convert.ColumnRole;
import org.questdbsf.convert.ColumnType;
import org.questdbsf.error.ErrorCode;
import org.questdbsf.error.EscapingLogger;
import org.questdbsf.error.SfException;
import org.questdbsf.metadata.ServerTables;
import org.questdbsf.metadata.Sql;
import org.questdbsf.metadata.TableDescription;
import org.questdbsf.metadata.TableState;
import org.questdbsf.net.ConnectSettings;
import org.questdbsf.qwp.QwpType;
import org.questdbsf.spark.write.plan.RowPlan.ColumnPlan;
import org.slf4j.Logger;

/** Finds the numbers, booleans and timestamps that a table stores as text without a request. */
public final class TextColumns {
  private static final Logger LOG = EscapingLogger.of(TextColumns.class);
  private static final long LOOKUP_MILLIS = 2_000;

  private TextColumns() {}

  /** Those of a plan in one table. */
  public static List<TextColumn> of(RowPlan plan, TableDescription table) {
    TableRules rules = new TableRules(TableState.of(table, null));
    List<TextColumn> found = new ArrayList<>();
    for (ColumnPlan column : plan.columns()) {
      ColumnType values = valuesOf(column);
      Optional.ofNullable(values == null ? null : rules.column(column.name()))
          .flatMap(own -> rules.asText(table.name(), own, values))
          .ifPresent(found::add);
    }
    return found;
  }

  /** TABLE_MISMATCH for these columns of one table, which must not be empty. */
  public static SfException rejection(List<TextColumn> columns, ConnectSettings servers) {
    List<String> others = columns.stream().skip(1).map(column -> column.fix().column()).toList();
    return new SfException(
        ErrorCode.TABLE_MISMATCH,
        describe(columns.get(0), servers)
            + (others.isEmpty() ? "" : " The columns %s need the same fix.".formatted(others)));
  }

  /** Says what is wrong with a column, and how to fix it. May ask a server. */
  public static String describe(TextColumn column, ConnectSettings servers) {
    TypeChange fix = column.fix();
    boolean losesFractions =
        fix.to().type() == QwpType.LONG
            && fix.role() == ColumnRole.ORDINARY
            && hasFractions(fix, servers);
    return (losesFractions ? column.withFractions() : column)
        .warning("add `%s` %s to column_types".formatted(fix.column(), fix.from().ddl()));
  }

  /**
   * Whether the column has numbers that a LONG would turn into nulls. Spark infers integers for a
   * file that happens to have no fraction. False if the server does not tell in time.
   */
  private static boolean hasFractions(TypeChange fix, ConnectSettings servers) {
    String query =
        "SELECT 1 FROM %1$s WHERE cast(%2$s AS LONG) IS NULL AND cast(%2$s AS DOUBLE) IS NOT NULL LIMIT 1"
            .formatted(Sql.identifier(fix.table()), Sql.identifier(fix.column()));
    try {
      return !new ServerTables(servers.within(LOOKUP_MILLIS)).queryAside(query).rows().isEmpty();
    } catch (SfException e) {
      LOG.debug("Cannot look for fractions in column '{}'.", fix.column(), e);
      return false;
    }
  }

  /**
   * What the user means a column's values to be; null for nested types. A requested type counts, so
   * strings that {@code column_types} calls DOUBLE are numbers.
   */
  private static ColumnType valuesOf(ColumnPlan column) {
    if (column.choice() == RowPlan.Choice.REQUESTED) {
      return column.target();
    }
    SparkType kind = SparkType.of(column.source());
    if (column.source() instanceof DecimalType decimal) {
      return ColumnType.ofDecimal(decimal.precision(), decimal.scale());
    }
    QwpType type = TypeChoice.plainType(kind);
    return type == null ? null : ColumnType.of(type);
  }
}

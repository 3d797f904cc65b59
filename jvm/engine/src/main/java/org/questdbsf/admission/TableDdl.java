package org.questdbsf.admission;

import static java.util.stream.Collectors.joining;
import static java.util.stream.Collectors.toSet;
import static org.questdbsf.metadata.Sql.identifier;

import java.net.URLEncoder;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashSet;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.Set;
import java.util.StringJoiner;
import org.questdbsf.convert.ColumnType;
import org.questdbsf.error.ErrorCode;
import org.questdbsf.error.Escaping;
import org.questdbsf.error.EscapingLogger;
import org.questdbsf.error.SfException;
import org.questdbsf.metadata.KafkaKeys;
import org.questdbsf.metadata.PartitionUnit;
import org.questdbsf.metadata.Sql;
import org.questdbsf.metadata.TableCache;
import org.questdbsf.metadata.TableDescription;
import org.questdbsf.net.Endpoint;
import org.questdbsf.net.sql.SqlFailure;
import org.questdbsf.net.sql.SqlOverHttp;
import org.questdbsf.qwp.Names;
import org.questdbsf.qwp.QwpType;
import org.questdbsf.runtime.StandIns;
import org.slf4j.Logger;

/**
 * Builds and runs the DDL that creates a table, with every name quoted. A statement travels in the
 * request header, whose size is limited. Columns that do not fit are created from the rows or added
 * one by one. A longer statement would need {@code /read/v1}, which a gateway for writers may not
 * route.
 */
final class TableDdl {
  private static final Logger LOG = EscapingLogger.of(TableDdl.class);

  /**
   * The maximum encoded statement size. Servers allow 64 KB headers by default, some proxies 16 KB.
   */
  private static final int MAX_BYTES = 12 * 1024;

  private static final Set<String> TTL_UNITS = Set.of("HOUR", "DAY", "WEEK", "MONTH", "YEAR");
  private static final String TTL =
      "[1-9][0-9]{0,6} ?(H|D|W|M|Y|HOURS?|DAYS?|WEEKS?|MONTHS?|YEARS?)";

  private TableDdl() {}

  /**
   * Creates a missing table. Returns it, whether this call or a concurrent client created it.
   *
   * @param mayCreate false to fail instead
   */
  static TableDescription create(
      SqlOverHttp sql, Endpoint endpoint, TableSpec spec, boolean mayCreate)
      throws AdmissionDenied, InterruptedException {
    String table = spec.table();
    if (!mayCreate) {
      String problem =
          "does not exist; create it, or set create_table=on (on_missing_table=create)";
      throw AdmissionDenied.of(true, ErrorCode.TABLE_MISSING, endpoint, table, problem, null);
    }
    NewTableCheck.verify(endpoint, spec);
    String ddl = Sql.abbreviate(spec.createDdl());
    SqlFailure refused = null;
    try {
      sql.query(endpoint, spec.createDdl());
      LOG.info("Table created on {}, unless it already existed: {}", endpoint, ddl);
    } catch (SqlFailure e) {
      refused = e; // another lane may have created it; the lookup below checks
    }
    try {
      Optional<TableDescription> found = TableCache.of(sql, endpoint).describe(table);
      if (found.isPresent()) {
        return addRemainingColumns(sql, endpoint, spec, found.get());
      }
    } catch (SqlFailure e) {
      String problem = "cannot be checked: " + e.describeForUser();
      throw AdmissionDenied.of(false, ErrorCode.TABLE_MISSING, endpoint, table, problem, e);
    }
    if (refused != null && refused.denial().isPresent()) {
      String problem = "cannot be created: " + refused.describeForUser();
      throw AdmissionDenied.of(true, ErrorCode.SERVER_REJECTED, endpoint, table, problem, refused);
    }
    boolean terminal = refused != null && refused.isPermanent();
    String reason = refused == null ? "it still does not exist" : refused.describeForUser();
    String advice = terminal ? "create it manually or correct the options" : "will retry";
    String problem = "cannot be created with %s: %s; %s".formatted(ddl, reason, advice);
    throw AdmissionDenied.of(terminal, ErrorCode.TABLE_MISSING, endpoint, table, problem, refused);
  }

  /**
   * Adds the columns that did not fit the CREATE statement, except those that the server creates
   * from the rows. Another lane may do this concurrently.
   */
  private static TableDescription addRemainingColumns(
      SqlOverHttp sql, Endpoint endpoint, TableSpec spec, TableDescription found)
      throws AdmissionDenied, InterruptedException {
    Set<String> names = new HashSet<>();
    found.columns().keySet().forEach(name -> names.add(Names.fold(name)));
    List<TableSpec.Column> rest = new ArrayList<>();
    for (TableSpec.Column column : spec.columns()) {
      // A plain sender's rows need not have the declared types.
      boolean needed = spec.isPlain() ? column.values().isPresent() : !isInferable(column);
      if (needed && names.add(Names.fold(column.name()))) {
        rest.add(column);
      }
    }
    if (rest.isEmpty()) {
      return found;
    }
    String table = found.name();
    try {
      for (TableSpec.Column column : rest) {
        sql.query(endpoint, addition(table, column));
      }
      LOG.info("{} columns added to table '{}' on {}", rest.size(), table, endpoint);
      return TableCache.of(sql, endpoint).describe(spec.table()).orElse(found);
    } catch (SqlFailure e) {
      String fallback = e.isPermanent() ? "" : ", or the server infers their types from the rows";
      String problem =
          "was created, but %s of its %s columns could not be added: %s; add them manually%s"
              .formatted(rest.size(), spec.columns().size(), e.describeForUser(), fallback);
      throw AdmissionDenied.of(
          e.isPermanent(), ErrorCode.TABLE_MISSING, endpoint, table, problem, e);
    }
  }

  /**
   * Builds the statement for a WAL table with its designated timestamp, its dedup keys, and as many
   * of the other columns as fit.
   *
   * @param dedupKeys columns of DEDUP UPSERT KEYS, or empty for no dedup; QuestDB requires them to
   *     include the designated timestamp
   * @param whole whether it has all columns, however long it gets, and fails if the table exists
   * @throws SfException CONFIG_INVALID_VALUE, CONFIG_MISSING or NAME_INVALID
   */
  static String statement(TableSpec.Builder spec, List<String> dedupKeys, boolean whole) {
    String table = spec.table;
    String designated = spec.designated;
    List<TableSpec.Column> columns = spec.columns;
    if (designated == null) {
      throw new SfException(
          ErrorCode.CONFIG_MISSING,
          "table '%s' cannot be created without a designated timestamp; name its column."
              .formatted(StandIns.shown(table)));
    }
    for (TableSpec.Column column : columns) {
      if (Names.fold(column.name()).equals(Names.fold(designated))) {
        throw new SfException(
            ErrorCode.NAME_INVALID,
            ("table '%s' cannot be created with '%s' as an ordinary column and '%s' as its"
                    + " designated timestamp; rename the column, or make it the timestamp.")
                .formatted(StandIns.shown(table), column.name(), designated));
      }
    }
    String time = identifier(designated);
    StringBuilder sql = new StringBuilder(") TIMESTAMP(").append(time).append(")");
    sql.append(" PARTITION BY ").append(partition(spec.partitionBy));
    if (spec.ttl != null) {
      sql.append(" TTL ").append(ttl(spec.ttl));
    }
    sql.append(" WAL");
    if (!dedupKeys.isEmpty()) {
      checkKeys(spec, dedupKeys);
      sql.append(" DEDUP ").append(upsertKeys(dedupKeys));
    }
    String begin = "CREATE TABLE " + (whole ? "" : "IF NOT EXISTS ") + identifier(table) + " (";
    time += " " + ColumnType.of(spec.designatedType).ddl();
    int budget = whole ? Integer.MAX_VALUE : MAX_BYTES - bytes(begin) - bytes(time) - bytes(sql);
    Set<TableSpec.Column> chosen = fitting(columns, dedupKeys, budget);
    StringJoiner list = new StringJoiner(", ");
    for (int i = 0; i <= columns.size(); i++) {
      if (i == spec.designatedAt) {
        list.add(time);
      }
      if (i < columns.size() && chosen.contains(columns.get(i))) {
        list.add(definition(columns.get(i)));
      }
    }
    return begin + list + sql;
  }

  /**
   * Selects the columns that fit: always the keys, then those for which the server would infer
   * another type, then the rest.
   */
  private static Set<TableSpec.Column> fitting(
      List<TableSpec.Column> columns, List<String> keys, int budget) {
    Set<String> keyNames = keys.stream().map(Names::fold).collect(toSet());
    Set<TableSpec.Column> chosen = new HashSet<>();
    int left = budget;
    for (int rank = 0; rank <= 2; rank++) {
      for (TableSpec.Column column : columns) {
        boolean key = keyNames.contains(Names.fold(column.name()));
        int bytes = bytes(definition(column));
        if (rank == (key ? 0 : isInferable(column) ? 2 : 1) && (key || bytes <= left)) {
          left -= bytes;
          chosen.add(column);
        }
      }
    }
    return chosen;
  }

  /** Whether the server would create exactly this column from the first row that has it. */
  private static boolean isInferable(TableSpec.Column column) {
    return column.type() != QwpType.LONG_ARRAY // QuestDB has no such column type
        && column
            .sqlType()
            .equals(TableSpec.Column.of(column.name(), column.type(), column.origin()).sqlType());
  }

  /** The statement that adds a column. WAL tables accept only one column per statement. */
  static String addition(String table, TableSpec.Column column) {
    return "ALTER TABLE " + identifier(table) + " ADD COLUMN IF NOT EXISTS " + definition(column);
  }

  private static String definition(TableSpec.Column column) {
    return identifier(column.name()) + " " + column.sqlType();
  }

  /** The URL-encoded size of a statement fragment, including the preceding comma and space. */
  private static int bytes(CharSequence part) {
    return URLEncoder.encode(part.toString(), StandardCharsets.UTF_8).length() + 4;
  }

  private static void checkKeys(TableSpec.Builder spec, List<String> dedupKeys) {
    List<String> names = new ArrayList<>();
    spec.columns.forEach(column -> names.add(Names.fold(column.name())));
    names.add(Names.fold(spec.designated));
    for (String key : dedupKeys) {
      if (!names.contains(Names.fold(key))) {
        throw new SfException(
            ErrorCode.CONFIG_INVALID_VALUE,
            "dedup_keys names '%s', which is not a column of table '%s'; it has %s.%s"
                .formatted(
                    key, StandIns.shown(spec.table), names, adviceOnMissing(key, dedupKeys)));
      }
    }
  }

  private static String adviceOnMissing(String key, List<String> dedupKeys) {
    if (key.equalsIgnoreCase(TableSpec.ROW_ID)) {
      return " To copy the row IDs of another table, add select(\"*\", \"sf_row_id\") after the"
          + " read, which omits that metadata column.";
    }
    return KafkaKeys.isOneOf(key, dedupKeys) ? " " + KafkaKeys.IF_MISSING : "";
  }

  static String upsertKeys(Collection<String> keys) {
    return keys.stream().map(Sql::identifier).collect(joining(", ", "UPSERT KEYS(", ")"));
  }

  private static String partition(String unit) {
    String advice = "use HOUR, DAY, WEEK, MONTH or YEAR, or 5, 10, 15, 20 or 30 MINUTES.";
    return PartitionUnit.find(unit)
        .orElseThrow(() ->
            new SfException(
                ErrorCode.CONFIG_INVALID_VALUE, "partition_by=" + unit + " is invalid; " + advice))
        .sql();
  }

  /** Reads a value of the option {@code ttl}. */
  static TableDescription.Ttl parseTtl(String text) {
    String[] parts = ttl(text).split("(?<=[0-9]) ?(?=[A-Z])");
    String unit =
        TTL_UNITS.stream()
            .filter(name -> name.charAt(0) == parts[1].charAt(0))
            .findAny()
            .orElseThrow();
    return new TableDescription.Ttl(Integer.parseInt(parts[0]), unit);
  }

  private static String ttl(String ttl) {
    String upper = ttl.strip().toUpperCase(Locale.ROOT);
    if (!upper.matches(TTL)) {
      throw new SfException(
          ErrorCode.CONFIG_INVALID_VALUE,
          "ttl="
              + Escaping.excerpt(ttl)
              + " is invalid; use a number and a unit, for example 30 DAYS.");
    }
    return upper;
  }
}

package org.questdbsf.staged.request;

import static org.questdbsf.metadata.Sql.literal;
import static org.questdbsf.server.StagingSql.statement;
import static org.questdbsf.swap.SwapNames.prefix;

import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.UUID;
import java.util.regex.Pattern;
import org.questdbsf.net.Endpoint;
import org.questdbsf.net.sql.SqlFailure;
import org.questdbsf.net.sql.SqlOverHttp;
import org.questdbsf.swap.SwapNames;

/**
 * The names of the temporary tables of one staged write, which collects its rows in a staging table
 * before it changes the user's table, the target.
 *
 * <p>The staging table is called {@code <target>_staging_<id>}, and the write's other tables add a
 * suffix to that. So a later write can find what a crashed one has left. See {@link SwapNames}.
 *
 * <p>A swap replaces the target by two renames: the target becomes {@link #old}, and then the table
 * with the new rows gets the target's name. A claim is the write's lock, stored as a table. In a
 * takeover, another write renames the claim of a write that has died.
 *
 * @param target the user's table
 * @param staging the table that receives the new rows
 */
public record StagingTables(String target, String staging) {
  private static final String ID = "[0-9a-f]{13}";

  /**
   * An id of release 0.3.0 of this connector, or a date in a user's own table such as {@code
   * t_staging_20240101}. Such tables are reported, but never touched.
   */
  private static final String LEGACY_ID = "[0-9a-f]{8}";

  private static final String ROLE =
      String.join(
          "|",
          "_old", // the target during a swap
          "_copy", // the valid new rows
          "_backup", // the old rows during a replacement in place
          "_values", // the long lists of the condition
          "_ready", // the claim
          "_taken(_[0-9]+)?", // the claim during a takeover
          "_kept", // the claim after a takeover
          "_aside", // what the user moves away to finish a swap by hand
          "_late_[0-9]+"); // a table that another writer created during a swap

  /** What follows the prefix: an id and, except for the staging table itself, a role. */
  private static final Pattern SUFFIX =
      Pattern.compile("(%s|%s)(%s)?".formatted(LEGACY_ID, ID, ROLE));

  /** A name that ends in an id of 0.3.0. The id must have a letter, so that no date matches. */
  private static final Pattern LEGACY_NAME = Pattern.compile(".*_(?![0-9]+$)[0-9a-f]{8}");

  static StagingTables fresh(String target) {
    String random = UUID.randomUUID().toString().substring(0, SwapNames.RANDOM_DIGITS);
    return new StagingTables(target, SwapNames.withChecksum(prefix(target) + random));
  }

  /**
   * The writes that made any of these tables, which {@link #listTargetAndTemporaryTables} has
   * found.
   */
  public static List<StagingTables> groupByWrite(String target, Collection<String> tables) {
    return SwapNames.writes(target, tables).stream()
        .map(name -> new StagingTables(target, name))
        .toList();
  }

  /**
   * Finds a swap that release 0.3.0, whose ids had no checksum, seems to have left between its
   * renames.
   *
   * @param serverIdsByName the result of {@link #listTargetAndTemporaryTables}
   */
  public static Optional<StagingTables> legacySwap(
      String target, Map<String, Long> serverIdsByName) {
    return serverIdsByName.keySet().stream()
        .filter(LEGACY_NAME.asMatchPredicate())
        .map(name -> new StagingTables(target, name))
        .filter(names -> names.oldTablePredatesStaging(serverIdsByName))
        .findAny();
  }

  /**
   * Whether {@link #old} exists and was created before the staging table, as a former target was.
   * The server's table ids ascend.
   */
  private boolean oldTablePredatesStaging(Map<String, Long> serverIdsByName) {
    return serverIdsByName.getOrDefault(old(), Long.MAX_VALUE) < serverIdsByName.get(staging);
  }

  String id() {
    return staging.substring(staging.lastIndexOf('_') + 1);
  }

  /** The name that the table has from the first rename until it is dropped. */
  public String old() {
    return staging + SwapNames.OLD;
  }

  /**
   * The table to which the valid rows are copied, if the staging table may also have duplicates or
   * rows of failed tasks.
   */
  public String copy() {
    return staging + SwapNames.COPY;
  }

  /** The table that holds the write's {@code Claim}, which is stored once the rows are ready. */
  public String claimTable() {
    return staging + "_ready";
  }

  /** The name that the claim has now, if it is among these tables and not yet kept. */
  public Optional<String> claimIn(Collection<String> tables) {
    return tables.stream()
        .filter(name -> name.equals(claimTable()) || name.startsWith(staging + "_taken"))
        .findAny();
  }

  /**
   * The claim's name after a takeover. No name is used twice, so each takeover locks the previous
   * holder out.
   */
  public String nextClaimName(String claim) {
    String taken = staging + "_taken";
    if (!claim.startsWith(taken)) {
      return taken;
    }
    if (claim.equals(taken)) {
      return taken + "_2";
    }
    long takeovers = Long.parseLong(claim.substring(taken.length() + 1));
    return taken + "_" + (takeovers + 1);
  }

  /**
   * The name under which a write takes a kept claim again. That claim has lost its count of
   * takeovers, so the server's time keeps the name apart from earlier ones.
   */
  public String reopenedClaimName(long nowMicros) {
    return staging + "_taken_" + nowMicros;
  }

  /** The old rows, while an overwrite replaces them in place. */
  public String backup() {
    return staging + "_backup";
  }

  /** The name of the {@link ValueTable}. */
  public String values() {
    return staging + "_values";
  }

  /** The tables that may hold old or new rows. */
  public List<String> dataTables() {
    return List.of(old(), backup(), copy(), staging);
  }

  /**
   * The SQL for a staging table that gets no rows. It serves to test a host, or to receive the
   * heartbeats of a DELETE.
   */
  public String createBare() {
    return statement("CREATE TABLE %s (ts TIMESTAMP) TIMESTAMP(ts) PARTITION BY YEAR WAL", staging);
  }

  /** The claim's last name, if a takeover keeps the dead write's rows. */
  public String keptClaimTable() {
    return staging + "_kept";
  }

  /** The name for a table that another writer created between the two renames. */
  public String late(int number) {
    return staging + "_late_" + number;
  }

  /**
   * The server's ids of a table and of the tables of all its staged writes, by case-insensitive
   * name.
   */
  public static Map<String, Long> listTargetAndTemporaryTables(
      SqlOverHttp sql, Endpoint host, String target) throws SqlFailure, InterruptedException {
    String prefix = prefix(target);
    String query =
        ("SELECT table_name, id FROM tables() WHERE lower(table_name) = lower(%s)"
                + " OR starts_with(lower(table_name), lower(%s))")
            .formatted(literal(target), literal(prefix));
    Map<String, Long> serverIdsByName = new TreeMap<>(String.CASE_INSENSITIVE_ORDER);
    for (List<Object> row : sql.query(host, query).rows()) {
      String name = (String) row.get(0);
      String suffix = name.substring(Math.min(prefix.length(), name.length()));
      if (name.equalsIgnoreCase(target) || SUFFIX.matcher(suffix).matches()) {
        serverIdsByName.put(name, (Long) row.get(1));
      }
    }
    return serverIdsByName;
  }

  /**
   * Tells the user how to finish a swap. The user may run the statements late or twice, so they
   * drop nothing. If the second rename fails, the third undoes the first; otherwise the third fails
   * harmlessly.
   */
  public String howToFinish(String newRowsTable) {
    String aside = staging + "_aside";
    return ("To finish, run each of these statements, even if one fails. They drop nothing, and"
            + " whatever has the table's name is kept as '%s': %s; %s; %s;")
        .formatted(
            aside, rename(target, aside), rename(newRowsTable, target), rename(aside, target));
  }

  public static String rename(String from, String to) {
    return statement("RENAME TABLE %s TO %s", from, to);
  }

  /** Lists the temporary tables of all other writes to this write's target. The set is mutable. */
  public Set<String> listOthersTables(SqlOverHttp sql, Endpoint host)
      throws SqlFailure, InterruptedException {
    Set<String> tables = listTargetAndTemporaryTables(sql, host, target()).keySet();
    tables.removeIf(name -> name.equalsIgnoreCase(target()) || name.startsWith(staging()));
    return tables;
  }
}

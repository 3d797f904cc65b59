package org.questdbsf.read;

import java.util.HashSet;
import java.util.List;
import java.util.Set;
import org.questdbsf.metadata.ServerTables;
import org.questdbsf.metadata.Sql;
import org.questdbsf.qwp.Names;
import org.questdbsf.swap.SwapNames;

/**
 * What a cursor asks before and after each query, with one statement.
 *
 * @param version that of the table which has the name
 * @param mayBeSwapping whether an overwrite of it may be between its renames
 * @param claimTables the claims of all staged writes on the server, for a {@link ReadGuard}
 */
record NameLookup(TableVersion version, boolean mayBeSwapping, Set<String> claimTables) {
  /** Each row is a text: a version, a slash, and the name of the table unless it is the own one. */
  static String query(String table) {
    String name = "'/', CASE WHEN %s THEN '' ELSE table_name END";
    String isTemporary = "strpos(table_name, %s) > 0 AND table_name ~ %s";
    return TableVersion.query(
        table,
        name.formatted(TableVersion.hasName(table)),
        isTemporary.formatted(
            Sql.literal(SwapNames.STAGING),
            Sql.literal(SwapNames.OLD + "$|" + SwapNames.CLAIM_PATTERN)));
  }

  static NameLookup bySql(String table, ServerTables server) {
    List<List<Object>> rows = server.query(query(table)).rows();
    return parse(table, rows.stream().map(row -> (String) row.get(0)).toList());
  }

  static NameLookup parse(String table, List<String> rows) {
    TableVersion version = TableVersion.NONE;
    boolean hasOldTable = false;
    Set<String> claims = new HashSet<>();
    for (String row : rows) {
      int slash = row.lastIndexOf('/');
      String name = row.substring(slash + 1);
      if (name.isEmpty()) {
        version = TableVersion.parse(row.substring(0, slash));
      } else if (name.endsWith(SwapNames.OLD)) {
        hasOldTable |= Names.fold(name).startsWith(Names.fold(SwapNames.prefix(table)));
      } else {
        claims.add(name);
      }
    }
    return new NameLookup(version, hasOldTable || version.equals(TableVersion.NONE), claims);
  }
}

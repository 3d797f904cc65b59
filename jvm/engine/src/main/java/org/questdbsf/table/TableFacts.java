package org.questdbsf.table;

import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * A table's metadata as of its last check.
 *
 * @param table its name as the server spells it
 * @param columns type by column name, as the server spells them, in the table's order
 * @param designated its designated timestamp; empty if there is none
 * @param dedupKeys columns of its DEDUP UPSERT KEYS; empty if there are none
 * @param walEnabled whether it is a WAL table
 * @param retentionFloor the time before which the server discards rows
 */
public record TableFacts(
    String table,
    Map<String, String> columns,
    Optional<String> designated,
    List<String> dedupKeys,
    boolean walEnabled,
    RetentionFloor retentionFloor) {}

package org.questdbsf.spark.write.start;

import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import javax.annotation.Nullable;
import org.questdbsf.metadata.TableDescription;
import org.questdbsf.qwp.Names;
import org.questdbsf.spark.options.SfOption;
import org.questdbsf.spark.options.SfOptions;
import org.questdbsf.spark.write.plan.FlatSchema;

/**
 * Finds the deduplication keys of a write, by their names in its DataFrame.
 *
 * @param live null if the table is missing or unknown
 * @param isMissing whether the table is known not to exist
 */
record FrameKeys(
    SfOptions options, FlatSchema flat, @Nullable TableDescription live, boolean isMissing) {

  /** The keys by which the sink upserts; empty if there are none, or they are unknown. */
  List<String> ofUpdates() {
    return options.isSet(SfOption.UPDATE_KEYS)
        ? inFrame(options.list(SfOption.UPDATE_KEYS))
        : ofTable().orElse(List.of());
  }

  /** The keys that the table has, must have or is created with; absent if they are unknown. */
  Optional<List<String>> ofTable() {
    boolean declared = options.isSet(SfOption.DEDUP_KEYS);
    boolean creates = options.createsTable() && (!options.isSet(SfOption.TABLE) || isMissing);
    if (live == null && !creates && !declared) {
      return Optional.empty();
    }
    Collection<String> keys =
        live == null || declared ? options.list(SfOption.DEDUP_KEYS) : live.dedupKeys();
    Set<String> folded = keys.stream().map(Names::fold).collect(Collectors.toSet());
    List<String> columns = // in the DataFrame's order and spelling, whoever has named them
        columns().filter(name -> folded.contains(Names.fold(name))).toList();
    return Optional.of(keys.isEmpty() ? List.of() : inFrame(columns));
  }

  /** The timestamp, these keys and any table column, by their names in the DataFrame. */
  private List<String> inFrame(List<String> keys) {
    Map<String, String> paths = new HashMap<>();
    flat.renamed().forEach((path, name) -> paths.put(Names.fold(name), path));
    List<String> columns = columns().map(Names::fold).toList();
    return Stream.of(
            options.text(SfOption.TIMESTAMP).stream().toList(),
            keys,
            options.text(SfOption.TABLE_COLUMN).stream().toList()) // keeps groups apart too
        .flatMap(List::stream)
        .filter(key -> columns.contains(Names.fold(key))) // not the table's name for its time
        .map(key -> paths.getOrDefault(Names.fold(key), key))
        .distinct()
        .toList();
  }

  private Stream<String> columns() {
    return Stream.of(flat.schema().fieldNames());
  }
}

package org.questdbsf.admission;

import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.questdbsf.metadata.TableDescription;
import org.questdbsf.qwp.Names;
import org.questdbsf.runtime.StandIns;

/** Compares {@code dedup_keys} with the keys of an existing table, which no write changes. */
final class DeclaredKeys {
  private DeclaredKeys() {}

  /** What differs, with the fix; empty if the keys are equal or none are declared. */
  static Optional<String> problem(TableSpec spec, TableDescription table) {
    if (!spec.declaresKeys() || StandIns.isStaging(table.name())) {
      return Optional.empty(); // a staging table has a key of its own
    }
    List<String> wanted = inTable(spec, table);
    if (TableCompatibility.sameNames(wanted, table.dedupKeys())) {
      return Optional.empty();
    }
    String problem =
        "it has %s, but dedup_keys declares %s. "
            .formatted(
                table.dedupKeys().isEmpty()
                    ? "no dedup keys"
                    : "the dedup keys " + String.join(", ", table.dedupKeys()),
                String.join(", ", wanted));
    // Other keys change what every writer replaces, so that step comes last.
    String harmless =
        table.dedupKeys().isEmpty()
            ? "To append without keys, remove dedup_keys"
            : "Write to a new table. If the table's keys tell the rows apart, remove dedup_keys";
    if (!folded(wanted.stream()).containsAll(folded(table.dedupKeys().stream()))) {
      return Optional.of(problem + harmless); // the declared keys could merge stored rows
    }
    String statements = String.join(", and then ", changes(spec, table, wanted));
    return Optional.of(
        "%s%s. To change the keys for all of the table's writers, in QuestDB run %s"
            .formatted(problem, harmless, statements));
  }

  /** The rows may have another name for the designated timestamp than the table has. */
  private static List<String> inTable(TableSpec spec, TableDescription table) {
    Set<String> ordinary =
        folded(
            Stream.concat(
                spec.columns().stream().map(TableSpec.Column::name), table.dedupKeys().stream()));
    table.designated().map(Names::fold).ifPresent(ordinary::remove);
    return Stream.concat(
            table.designated().stream(),
            spec.dedupKeys().stream().filter(key -> ordinary.contains(Names.fold(key))))
        .toList();
  }

  private static List<String> changes(TableSpec spec, TableDescription table, List<String> keys) {
    Set<String> folded = folded(keys.stream());
    List<TableSpec.Column> ofKeys =
        spec.columns().stream().filter(one -> folded.contains(Names.fold(one.name()))).toList();
    List<String> statements = new ArrayList<>(spec.with(ofKeys, null).additionsTo(table));
    statements.add(TableCompatibility.enableKeys(table.name(), keys));
    return statements;
  }

  private static Set<String> folded(Stream<String> names) {
    return names.map(Names::fold).collect(Collectors.toCollection(HashSet::new));
  }
}

package org.questdbsf.admission;

import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.stream.Collectors;
import org.questdbsf.metadata.HiddenTime;
import org.questdbsf.metadata.KafkaKeys;
import org.questdbsf.metadata.TableDescription;
import org.questdbsf.qwp.Names;

/** Says why a table rejects rows that lack some of its deduplication keys, and what to do. */
final class MissingKeys {
  private MissingKeys() {}

  /** Takes folded names. Kafka's columns share one problem, which comes last for its code. */
  static List<String> describe(Collection<String> keys, TableSpec spec, TableDescription table) {
    List<String> problems = new ArrayList<>();
    List<String> ofKafka = new ArrayList<>();
    for (String key : keys) {
      if (KafkaKeys.isOneOf(key, table.dedupKeys()) && !spec.rules().isGivenAsNull(key)) {
        ofKafka.add(key);
      } else {
        problems.add(describe(key, spec, table));
      }
    }
    if (!ofKafka.isEmpty()) {
      problems.add(ofKafka(ofKafka, spec));
    }
    return problems;
  }

  static String describe(String key, TableSpec spec, TableDescription table) {
    if (spec.rules().isGivenAsNull(Names.fold(key))) {
      return "'%s' is a DEDUP key of the table, and %s has no null; give it a value"
          .formatted(key, table.columnType(key).orElse(null));
    }
    if (KafkaKeys.isOneOf(key, table.dedupKeys())) {
      return ofKafka(List.of(key), spec);
    }
    if (Names.fold(key).equals(TableSpec.ROW_ID)) {
      return "the rows lack 'sf_row_id', a DEDUP key of the table, so rows with equal timestamps"
          + " would replace each other; "
          + (spec.isPlain()
              ? "give each row a new random UUID in that column"
              : "to backfill a period that the stream has not written, set replaceWhere to the"
                  + " rows' own time range in an overwrite, which gives"
                  + " IDs, and deletes all stored rows of that range. To add rows beside stored"
                  + " ones, fill the column with uuid() and set atomic=on, or set exactly_once=on"
                  + " in a stream. To correct stored rows, use UPDATE, or select the metadata"
                  + " column sf_row_id when you read them. Keep the table's keys, which its stream"
                  + " needs");
    }
    return ("the rows lack '%s', a DEDUP key of the table, so rows that differ only in it would"
            + " replace each other; give them that column, or change the table's keys")
        .formatted(key);
  }

  /** The timestamp is part of every key, so the time of the write would turn upserts into adds. */
  static String ofTimestamp(TableSpec spec, TableDescription table) {
    if (HiddenTime.isConstantIn(table)) {
      return "the rows would get the server's time, but " + needsConstant(spec.isPlain());
    }
    String problem =
        ("the rows have no timestamp, and the table has DEDUP keys (%s), so rows that arrive at the"
                + " same instant would replace each other; give each row a timestamp")
            .formatted(String.join(", ", table.dedupKeys()));
    if (spec.isPlain() || table.dedupKeys().stream().anyMatch(TableSpec.ROW_ID::equalsIgnoreCase)) {
      return problem;
    }
    return problem
        + ". It is part of the key. To keep one row for each key instead, write to a new table with"
        + " timestamp=none and dedup_keys";
  }

  /** Says how to write to a table with the hidden constant. */
  static String needsConstant(boolean isPlain) {
    return "the table has timestamp=none, and keeps one row for each key; "
        + (isPlain
            ? "give each row the timestamp 0, as with at=Micros(0) in Python"
            : "set timestamp=none, and not server_timestamp");
  }

  private static String ofKafka(List<String> keys, TableSpec spec) {
    return "the rows lack %s, %s of the table, so rows with equal timestamps would replace each other. %s"
        .formatted(
            keys.stream().map("'%s'"::formatted).collect(Collectors.joining(", ")),
            keys.size() == 1 ? "a DEDUP key" : "which are DEDUP keys",
            spec.isPlain() || spec.isReplay()
                ? "Give the rows of each source a topic of their own, the partition 0, and their"
                    + " position in that source as the offset"
                : KafkaKeys.IF_MISSING);
  }
}

package org.questdbsf.spark.losses.repair;

import java.time.Instant;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeSet;
import org.apache.spark.sql.Column;
import org.apache.spark.sql.Dataset;
import org.apache.spark.sql.Row;
import org.apache.spark.sql.functions;
import org.apache.spark.sql.types.StructField;
import org.questdbsf.qwp.Names;
import org.questdbsf.spark.options.SfOption;
import org.questdbsf.spark.query.OtherRun;
import org.questdbsf.spark.write.plan.FlatSchema;

/**
 * What a repair cannot compute as the stream did. It compares the rows with those of an {@link
 * OtherRun}, so a clock or a random number counts only if it changes the result.
 */
final class Variation {
  private static final String MESSAGE = ""; // no column has this name

  private final FlatSchema flat;
  private final Set<String> columns = new TreeSet<>();
  private final Set<String> stamps = new TreeSet<>();
  private final boolean inRowCount;
  private final boolean inMessages;

  /** Runs the query twice: as it is, and with its clock at a time of the stream. */
  Variation(Dataset<Row> rows, FlatSchema flat, Instant ofStream) {
    this.flat = flat;
    Map<String, Column> digests = new LinkedHashMap<>();
    List<String> withoutInput = OtherRun.columnsWithoutInput(rows);
    StructField[] fields = flat.schema().fields();
    for (int i = 0; i < fields.length; i++) {
      if (!flat.isInMessage(i)) {
        String name = Names.fold(fields[i].name());
        String path = flat.pathIn(rows.schema(), i);
        digests.put(name, digest(path, fields[i]));
        if (withoutInput.stream().map(RepairIo::quoted).anyMatch(path::equals)) {
          stamps.add(name);
        }
      }
    }
    flat.message()
        .map(message -> digest(RepairIo.quoted(message.column().name()), message.column()))
        .ifPresent(digest -> digests.put(MESSAGE, digest));
    Column count = functions.expr("count(*)");
    Column[] all = digests.values().toArray(Column[]::new);
    Row now = rows.agg(count, all).first();
    Row then = OtherRun.at(ofStream, rows).agg(count, all).first();
    List<String> names = new ArrayList<>(digests.keySet());
    for (int i = 0; i < names.size(); i++) {
      if (!Objects.equals(now.get(i + 1), then.get(i + 1))) {
        columns.add(names.get(i));
      }
    }
    this.inRowCount = now.getLong(0) != then.getLong(0);
    this.inMessages = columns.remove(MESSAGE);
    stamps.retainAll(columns);
  }

  private static Column digest(String path, StructField field) {
    String type = field.dataType().catalogString();
    boolean lacksHash = type.contains("map<") || type.contains("variant");
    Column value = lacksHash ? functions.col(path).cast("string") : functions.col(path);
    return functions.sum(functions.xxhash64(value).cast("decimal(20,0)"));
  }

  /** The folded names of the columns that vary, apart from the fields of a message. */
  Set<String> columns() {
    return columns;
  }

  /** Those of the {@link #columns} that hold nothing of the input, as a bare {@code uuid()}. */
  Set<String> stamps() {
    return stamps;
  }

  boolean inColumn(String name) {
    return columns.contains(Names.fold(name));
  }

  boolean inColumnOf(SfOption option) {
    return flat.options().text(option).filter(this::inColumn).isPresent();
  }

  boolean inRowCount() {
    return inRowCount;
  }

  boolean inMessages() {
    return inMessages;
  }
}

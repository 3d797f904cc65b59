package org.questdbsf.spark.losses.repair;

import java.time.ZoneId;
import java.util.Collection;
import java.util.HashSet;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Stream;
import org.apache.spark.api.java.function.MapPartitionsFunction;
import org.apache.spark.sql.Column;
import org.apache.spark.sql.Dataset;
import org.apache.spark.sql.Encoders;
import org.apache.spark.sql.Row;
import org.apache.spark.sql.catalyst.expressions.GenericInternalRow;
import org.apache.spark.sql.types.DataTypes;
import org.apache.spark.sql.types.StructType;
import org.questdbsf.error.SfException;
import org.questdbsf.qwp.Names;
import org.questdbsf.spark.json.MessageRows;
import org.questdbsf.spark.options.SfOption;
import org.questdbsf.spark.options.SfOptions;
import org.questdbsf.spark.write.plan.FlatSchema;

/** Finds the tables that messages name, where {@code table_column} is one of their fields. */
record MessageTables(SfOptions options, ZoneId zone)
    implements MapPartitionsFunction<byte[], String> {

  /** Runs a job. Returns one spelling of each name. */
  Collection<String> in(Dataset<Row> rows, Column message) {
    Map<String, String> tables = new TreeMap<>();
    rows.where(message.isNotNull())
        .select(message.cast(DataTypes.BinaryType))
        .as(Encoders.BINARY())
        .mapPartitions(this, Encoders.STRING())
        .collectAsList()
        .forEach(name -> tables.putIfAbsent(Names.fold(name), name));
    return tables.values();
  }

  @Override
  public Iterator<String> call(Iterator<byte[]> messages) {
    StructType frame =
        new StructType().add(options.get(SfOption.JSON_COLUMN), DataTypes.BinaryType);
    FlatSchema flat = new FlatSchema(options, frame);
    MessageRows parser = new MessageRows(flat, flat.options(), zone);
    List<String> columns = Stream.of(flat.schema().fieldNames()).map(Names::fold).toList();
    int field = columns.indexOf(Names.fold(flat.options().get(SfOption.TABLE_COLUMN)));
    Set<String> tables = new HashSet<>();
    while (messages.hasNext()) {
      for (int row = rowsOf(parser, messages.next()) - 1; row >= 0; row--) {
        tables.add(tableOf(parser, row, field));
      }
    }
    tables.remove(null);
    return tables.iterator();
  }

  private static int rowsOf(MessageRows parser, byte[] message) {
    try {
      return parser.parse(new GenericInternalRow(new Object[] {message}));
    } catch (SfException e) {
      return 0; // the stream has refused the message too
    }
  }

  /** Returns null for a row that the stream has refused. */
  private String tableOf(MessageRows parser, int row, int field) {
    try {
      Object name = parser.row(row).getUTF8String(field);
      String table = name == null ? "" : name.toString();
      Names.table(table, options.number(SfOption.MAX_NAME_LEN).orElseThrow().intValue());
      return table;
    } catch (SfException e) {
      return null;
    }
  }
}

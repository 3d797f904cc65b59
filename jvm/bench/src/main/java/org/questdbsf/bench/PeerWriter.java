package org.questdbsf.bench;

import io.questdb.client.Sender;
import io.questdb.client.std.Decimal128;
import java.io.IOException;
import java.math.BigDecimal;
import java.time.temporal.ChronoUnit;
import java.util.List;
import org.apache.spark.sql.catalyst.InternalRow;
import org.apache.spark.sql.connector.write.DataWriter;
import org.apache.spark.sql.connector.write.DataWriterFactory;
import org.apache.spark.sql.connector.write.WriterCommitMessage;
import org.apache.spark.sql.types.ArrayType;
import org.apache.spark.sql.types.DecimalType;
import org.apache.spark.sql.types.DoubleType;
import org.apache.spark.sql.types.LongType;
import org.apache.spark.sql.types.StructField;
import org.apache.spark.sql.types.StructType;

/**
 * Writes a task's rows with QuestDB's Java client. The first column is the time, and no cell is
 * null.
 */
final class PeerWriter implements DataWriter<InternalRow> {
  /** About one of the sink's frames; the client's default is far lower, and slower. */
  private static final String FLUSH = "auto_flush_rows=16000;auto_flush_bytes=1048576;";

  private static final long DRAIN_MILLIS = 120_000;

  /** Where the rows go, and their columns. */
  record Target(String addr, String table, List<String> symbols, StructType schema)
      implements DataWriterFactory {
    @Override
    public DataWriter<InternalRow> createWriter(int partition, long task) {
      return new PeerWriter(this);
    }
  }

  private final Sender sender;
  private final String table;
  private final StructField[] fields;
  private final boolean[] symbols;

  private PeerWriter(Target target) {
    table = target.table;
    fields = target.schema.fields();
    symbols = new boolean[fields.length];
    target.symbols.forEach(name -> symbols[target.schema.fieldIndex(name)] = true);
    sender = Sender.fromConfig("ws::addr=" + target.addr + ";" + FLUSH);
  }

  @Override
  public void write(InternalRow row) {
    sender.table(table);
    for (int i = 1; i < fields.length; i++) {
      String name = fields[i].name();
      if (symbols[i]) {
        sender.symbol(name, row.getString(i));
      } else if (fields[i].dataType() instanceof LongType) {
        sender.longColumn(name, row.getLong(i));
      } else if (fields[i].dataType() instanceof DoubleType) {
        sender.doubleColumn(name, row.getDouble(i));
      } else if (fields[i].dataType() instanceof ArrayType) {
        sender.doubleArray(name, row.getArray(i).toDoubleArray());
      } else if (fields[i].dataType() instanceof DecimalType type) {
        BigDecimal value = row.getDecimal(i, type.precision(), type.scale()).toJavaBigDecimal();
        sender.decimalColumn(name, Decimal128.fromBigDecimal(value));
      } else {
        sender.stringColumn(name, row.getString(i));
      }
    }
    sender.at(row.getLong(0), ChronoUnit.MICROS);
  }

  @Override
  public WriterCommitMessage commit() throws IOException {
    if (!sender.drain(DRAIN_MILLIS)) {
      throw new IOException("the Java client's rows were not acknowledged");
    }
    return null;
  }

  @Override
  public void abort() {}

  @Override
  public void close() {
    sender.close();
  }
}

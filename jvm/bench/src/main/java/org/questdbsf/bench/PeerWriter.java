package org.questdbsf.bench;

import java.io.IOException;
import java.lang.invoke.MethodHandle;
import java.lang.invoke.MethodHandles;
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
 * null. The build does not depend on that client, so it is called through constant method handles,
 * which the compiler inlines as it does plain calls.
 */
final class PeerWriter implements DataWriter<InternalRow> {
  /** About one of the sink's frames; the client's default is far lower, and slower. */
  private static final String FLUSH = "auto_flush_rows=16000;auto_flush_bytes=1048576;";

  private static final long DRAIN_MILLIS = 120_000;

  private static final MethodHandle OPEN = handle("fromConfig", CharSequence.class);
  private static final MethodHandle TABLE = handle("table", CharSequence.class);
  private static final MethodHandle SYMBOL =
      handle("symbol", CharSequence.class, CharSequence.class);
  private static final MethodHandle TEXT =
      handle("stringColumn", CharSequence.class, CharSequence.class);
  private static final MethodHandle LONG = handle("longColumn", CharSequence.class, long.class);
  private static final MethodHandle DOUBLE =
      handle("doubleColumn", CharSequence.class, double.class);
  private static final MethodHandle ARRAY =
      handle("doubleArray", CharSequence.class, double[].class);
  private static final MethodHandle TO_DECIMAL =
      handle(type("std.Decimal128"), "fromBigDecimal", BigDecimal.class);
  private static final MethodHandle DECIMAL =
      handle("decimalColumn", CharSequence.class, type("std.Decimal128"));
  private static final MethodHandle AT = handle("at", long.class, ChronoUnit.class);
  private static final MethodHandle DRAIN = handle("drain", long.class);
  private static final MethodHandle CLOSE = handle("close");

  /** Where the rows go, and their columns. */
  record Target(String addr, String table, List<String> symbols, StructType schema)
      implements DataWriterFactory {
    @Override
    public DataWriter<InternalRow> createWriter(int partition, long task) {
      return new PeerWriter(this);
    }
  }

  private final Object sender;
  private final String table;
  private final StructField[] fields;
  private final boolean[] symbols;

  private PeerWriter(Target target) {
    table = target.table;
    fields = target.schema.fields();
    symbols = new boolean[fields.length];
    target.symbols.forEach(name -> symbols[target.schema.fieldIndex(name)] = true);
    try {
      sender = OPEN.invoke("ws::addr=" + target.addr + ";" + FLUSH);
    } catch (Throwable e) {
      throw new IllegalStateException("the Java client cannot connect", e);
    }
  }

  private static Class<?> type(String name) {
    try {
      return Class.forName("io.questdb.client." + name);
    } catch (ClassNotFoundException e) {
      throw new IllegalStateException("QUESTDB_CLIENT_JAR is not QuestDB's Java client", e);
    }
  }

  private static MethodHandle handle(String name, Class<?>... parameters) {
    return handle(type("Sender"), name, parameters);
  }

  private static MethodHandle handle(Class<?> type, String name, Class<?>... parameters) {
    try {
      return MethodHandles.publicLookup().unreflect(type.getMethod(name, parameters));
    } catch (ReflectiveOperationException e) {
      throw new IllegalStateException("QUESTDB_CLIENT_JAR is no Java client that speaks QWP", e);
    }
  }

  @Override
  public void write(InternalRow row) throws IOException {
    try {
      TABLE.invoke(sender, table);
      for (int i = 1; i < fields.length; i++) {
        String name = fields[i].name();
        if (symbols[i]) {
          SYMBOL.invoke(sender, name, row.getString(i));
        } else if (fields[i].dataType() instanceof LongType) {
          LONG.invoke(sender, name, row.getLong(i));
        } else if (fields[i].dataType() instanceof DoubleType) {
          DOUBLE.invoke(sender, name, row.getDouble(i));
        } else if (fields[i].dataType() instanceof ArrayType) {
          ARRAY.invoke(sender, name, row.getArray(i).toDoubleArray());
        } else if (fields[i].dataType() instanceof DecimalType type) {
          BigDecimal value = row.getDecimal(i, type.precision(), type.scale()).toJavaBigDecimal();
          DECIMAL.invoke(sender, name, TO_DECIMAL.invoke(value));
        } else {
          TEXT.invoke(sender, name, row.getString(i));
        }
      }
      AT.invoke(sender, row.getLong(0), ChronoUnit.MICROS);
    } catch (Throwable e) {
      throw new IOException(e);
    }
  }

  @Override
  public WriterCommitMessage commit() throws IOException {
    boolean acknowledged;
    try {
      acknowledged = (boolean) DRAIN.invoke(sender, DRAIN_MILLIS);
    } catch (Throwable e) {
      throw new IOException(e);
    }
    if (!acknowledged) {
      throw new IOException("the Java client's rows were not acknowledged");
    }
    return null;
  }

  @Override
  public void abort() {}

  @Override
  public void close() throws IOException {
    try {
      CLOSE.invoke(sender);
    } catch (Throwable e) {
      throw new IOException(e);
    }
  }
}

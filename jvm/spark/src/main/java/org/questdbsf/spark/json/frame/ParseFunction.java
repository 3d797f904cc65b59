package org.questdbsf.spark.json.frame;

import java.time.ZoneId;
import java.util.List;
import org.apache.spark.sql.catalyst.InternalRow;
import org.apache.spark.sql.catalyst.util.ArrayData;
import org.apache.spark.sql.catalyst.util.GenericArrayData;
import org.apache.spark.sql.connector.catalog.functions.ScalarFunction;
import org.apache.spark.sql.types.DataType;
import org.apache.spark.sql.types.DataTypes;
import org.apache.spark.sql.types.StructType;
import org.questdbsf.spark.options.SfOptions;

/** The function from a row with a message to its {@link ParsedRows}. Each task gets a copy. */
public final class ParseFunction implements ScalarFunction<ArrayData> {
  public static final String NAME = "parse_messages";
  private static final long serialVersionUID = 1L;

  private final StructType frame;
  private final int width;
  private final SfOptions options;
  private final ZoneId zone;
  private final DataType resultType;
  private transient ParsedRows rows;

  ParseFunction(StructType frame, SfOptions options, ZoneId zone) {
    this.frame = frame;
    this.width = frame.length();
    this.options = options;
    this.zone = zone;
    this.resultType =
        DataTypes.createArrayType(new ParsedRows(frame, options, zone).schema(), false);
  }

  @Override
  public String name() {
    return NAME;
  }

  @Override
  public DataType[] inputTypes() {
    return new DataType[] {frame, new StructType().add("options", DataTypes.IntegerType)};
  }

  @Override
  public DataType resultType() {
    return resultType;
  }

  @Override
  public boolean isResultNullable() {
    return false;
  }

  /** Synchronized because the driver's threads share one copy when they fold constants. */
  @Override
  public synchronized ArrayData produceResult(InternalRow arguments) {
    if (rows == null) {
      rows = new ParsedRows(frame, options, zone);
    }
    return new GenericArrayData(rows.of(arguments.getStruct(0, width)));
  }

  /** Spark Connect binds the function for each action, and finds cached rows by equal plans. */
  @Override
  public boolean equals(Object other) {
    return other instanceof ParseFunction that && identity().equals(that.identity());
  }

  @Override
  public int hashCode() {
    return frame.hashCode();
  }

  private List<Object> identity() {
    return List.of(frame, options.identity(), zone);
  }

  @Override
  public String toString() {
    return NAME;
  }
}

package org.questdbsf.spark.json;

import static org.questdbsf.convert.ColumnConverter.invalid;
import static org.questdbsf.spark.json.ValueReader.isNot;

import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.core.JsonToken;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Function;
import java.util.stream.Stream;
import org.apache.spark.sql.catalyst.expressions.GenericInternalRow;
import org.apache.spark.sql.catalyst.util.ArrayBasedMapData;
import org.apache.spark.sql.catalyst.util.GenericArrayData;
import org.apache.spark.sql.types.ArrayType;
import org.apache.spark.sql.types.DataType;
import org.apache.spark.sql.types.MapType;
import org.apache.spark.sql.types.StructField;
import org.apache.spark.sql.types.StructType;
import org.questdbsf.error.Escaping;
import org.questdbsf.error.SfException;

/**
 * Creates the readers of objects and arrays.
 *
 * @param columns gives the column to which the field at a path belongs
 */
record NestedReaders(ScalarReaders scalars, Function<List<String>, String> columns) {
  static final String MISSING = "it is missing or null in the message";

  private ValueReader of(DataType type, List<String> path) {
    if (type instanceof StructType struct) {
      return new Fields(this, struct, path);
    }
    if (type instanceof ArrayType array) {
      ValueReader element = of(array.elementType(), path);
      return (in, token) -> array(in, element);
    }
    if (type instanceof MapType map) {
      ValueReader value = of(map.valueType(), path);
      return (in, token) -> map(in, value);
    }
    return scalars.of(type, columns.apply(path));
  }

  private static Object nullable(ValueReader reader, JsonParser in, JsonToken token)
      throws IOException {
    return ValueReader.isNull(in, token) ? null : reader.read(in, token);
  }

  private static Object array(JsonParser in, ValueReader element) throws IOException {
    if (!in.isExpectedStartArrayToken()) {
      throw isNot("an array", in);
    }
    List<Object> elements = new ArrayList<>();
    while (in.nextToken() != JsonToken.END_ARRAY) {
      elements.add(nullable(element, in, in.currentToken()));
    }
    return new GenericArrayData(elements.toArray());
  }

  private static Object map(JsonParser in, ValueReader value) throws IOException {
    if (!in.isExpectedStartObjectToken()) {
      throw isNot("an object", in);
    }
    Map<String, Object> entries = new LinkedHashMap<>();
    for (String key = in.nextFieldName(); key != null; key = in.nextFieldName()) {
      if (entries.containsKey(key)) {
        throw repeated(key);
      }
      entries.put(key, nullable(value, in, in.nextToken()));
    }
    return new ArrayBasedMapData(
        new GenericArrayData(entries.keySet().stream().map(ScalarReaders::utf8).toArray()),
        new GenericArrayData(entries.values().toArray()));
  }

  private static SfException repeated(String key) {
    return invalid("the key '" + Escaping.value(key) + "' is repeated; keep one");
  }

  /** Reads the declared fields of an object, in any order and letter case, and skips all others. */
  static final class Fields implements ValueReader {
    private final StructField[] fields;
    private final ValueReader[] readers;
    private final boolean[] seen;
    private final List<List<String>> paths = new ArrayList<>();
    private final Keys keys;

    Fields(NestedReaders factory, StructType type, List<String> path) {
      this.fields = type.fields();
      this.readers = new ValueReader[fields.length];
      this.seen = new boolean[fields.length];
      for (int i = 0; i < fields.length; i++) {
        paths.add(Stream.concat(path.stream(), Stream.of(fields[i].name())).toList());
        readers[i] = factory.of(fields[i].dataType(), paths.get(i));
      }
      this.keys = new Keys(type.fieldNames());
    }

    @Override
    public Object read(JsonParser in, JsonToken token) throws IOException {
      if (token != JsonToken.START_OBJECT) {
        throw isNot("an object", in);
      }
      Object[] values = new Object[fields.length];
      readInto(in, values, 0);
      return new GenericInternalRow(values);
    }

    /** Fills the places from {@code first} on. Leaves those of missing fields as they are. */
    void readInto(JsonParser in, Object[] values, int first) throws IOException {
      Arrays.fill(seen, false);
      for (Keys.Key key = keys.first(in); key != null; key = keys.after(key, in)) {
        int at = key.field;
        JsonToken token = in.nextToken();
        if (at == Keys.UNKNOWN) {
          in.skipChildren();
          continue;
        }
        try {
          if (seen[at]) {
            throw repeated(key.spelling.getValue());
          }
          seen[at] = true;
          values[first + at] = nullable(readers[at], in, token);
        } catch (SfException e) {
          throw e instanceof FieldFault ? e : new FieldFault(paths.get(at), e.fault());
        }
      }
      for (int i = 0; i < fields.length; i++) {
        if (values[first + i] == null && !fields[i].nullable()) {
          throw new FieldFault(paths.get(i), MISSING + ", but json_schema says NOT NULL");
        }
      }
    }
  }
}

package org.questdbsf.message;

import static org.questdbsf.convert.ColumnConverter.invalid;
import static org.questdbsf.message.ValueReader.isNot;

import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.core.JsonToken;
import java.io.IOException;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.questdbsf.error.Escaping;
import org.questdbsf.error.SfException;

/** Creates the readers of a column's type, which is given in Spark's JSON form. */
record NestedReaders(ParseState reading, ScalarReaders scalars) {
  ValueReader of(Object type, List<PathStep> path) {
    if (type instanceof String name) {
      return scalars.of(name);
    }
    return switch (StoredLayout.part(type, "type", String.class)) {
      case "array" -> {
        ValueReader element = of(StoredLayout.part(type, "elementType", Object.class), path);
        yield (in, token) -> array(in, element);
      }
      case "map" -> {
        ValueReader value = of(StoredLayout.part(type, "valueType", Object.class), path);
        yield (in, token) -> map(in, value);
      }
      default -> struct(StoredLayout.list(type, "fields", field -> field), path);
    };
  }

  private Object array(JsonParser in, ValueReader element) throws IOException {
    if (!in.isExpectedStartArrayToken()) {
      throw isNot("an array", in);
    }
    List<Object> elements = new ArrayList<>();
    while (in.nextToken() != JsonToken.END_ARRAY) {
      count(in.currentToken().isStructStart() ? 2 : 1);
      elements.add(reading.nullable(element, in, in.currentToken()));
    }
    return reading.values.array(elements.toArray());
  }

  private void count(int values) {
    if (!reading.admits(values)) {
      throw ParseState.tooLong();
    }
  }

  private Object map(JsonParser in, ValueReader value) throws IOException {
    if (!in.isExpectedStartObjectToken()) {
      throw isNot("an object", in);
    }
    Map<String, Object> entries = new LinkedHashMap<>();
    for (String key = in.nextFieldName(); key != null; key = in.nextFieldName()) {
      if (entries.containsKey(key)) {
        throw repeated(key);
      }
      count(2);
      entries.put(key, reading.nullable(value, in, in.nextToken()));
    }
    return reading.values.map(
        entries.keySet().stream().map(scalars::text).toArray(), entries.values().toArray());
  }

  static SfException repeated(String key) {
    return invalid("the key '" + Escaping.value(key) + "' is repeated; keep one");
  }

  private ValueReader struct(List<Object> fields, List<PathStep> path) {
    Place object = new Place(reading, path);
    List<String> names = new ArrayList<>();
    for (Object field : fields) {
      PathStep step = PathStep.folding(StoredLayout.part(field, "name", String.class));
      List<PathStep> longer = Stream.concat(path.stream(), Stream.of(step)).toList();
      object.at(step).use(names.size(), of(StoredLayout.part(field, "type", Object.class), longer));
      if (!StoredLayout.part(field, "nullable", Boolean.class)) {
        object.at(step).require();
      }
      names.add(step.key());
    }
    object.seal();
    return (in, token) -> {
      if (token != JsonToken.START_OBJECT) {
        throw isNot("an object", in);
      }
      count(names.size());
      Object[] values = new Object[names.size()];
      object.read(in, token, values);
      for (Object value : values) {
        if (value instanceof FieldFault fault) {
          throw fault;
        }
      }
      return reading.values.struct(names, values);
    };
  }
}

package org.questdbsf.spark;

import com.fasterxml.jackson.databind.node.ObjectNode;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Stream;
import org.questdbsf.config.ConnectKey;
import org.questdbsf.config.ConnectString;
import org.questdbsf.config.Option;
import org.questdbsf.config.ValueType;
import org.questdbsf.spark.options.ForeignOption;
import org.questdbsf.spark.options.ForeignOptions;
import org.questdbsf.spark.options.OptionTable;
import org.questdbsf.spark.options.SfOption;
import org.questdbsf.spark.report.Json;
import org.questdbsf.spark.report.SfMetric;
import org.questdbsf.spark.report.Verdict;

/**
 * Generates the option and metric tables for Python: {@code _tables.json}, used for validation, the
 * fields of {@code SinkOptions} and the keywords of {@code Sender}. Runs together with the
 * reference pages.
 */
final class PythonTables {
  private static final String DIRECTORY = "python/src/questdb_sf/spark/";
  private static final int WIDTH = 100;
  private static final ValueType POLICY = SfOption.ON_SERVER_ERROR.type();

  private PythonTables() {}

  /** Content by path in the repository. */
  static Map<String, String> files() {
    return Map.of(
        DIRECTORY + "_tables.json",
        json(),
        DIRECTORY + "_fields.py",
        fields(),
        "python/src/questdb_sf/sender/_keys.py",
        keys());
  }

  private static String json() {
    List<String> options = new ArrayList<>();
    List<String> readOptions = new ArrayList<>();
    for (Option option : OptionTable.ofSpark()) {
      if (option instanceof SfOption ofSink) {
        options.add(PythonChecks.addTo(sinkRow(ofSink), ofSink).toString());
      } else {
        readOptions.add(readRow(option).toString());
      }
    }
    List<String> metrics = new ArrayList<>();
    for (SfMetric metric : SfMetric.values()) {
      metrics.add(
          Json.object()
              .put("key", metric.key())
              .put("unit", metric.unit())
              .put("kind", metric.kind().name())
              .put("doc", metric.doc())
              .toString());
    }
    ObjectNode health = Json.object();
    Stream.of(Verdict.State.values()).forEach(state -> health.put(state.word(), state.code()));
    List<String> foreign = new ArrayList<>();
    for (ForeignOption option : ForeignOptions.all()) {
      foreign.add(
          Json.object()
              .put("pattern", option.pattern())
              .put("refusal", option.refusal())
              .toString());
    }
    List<String> unsupported = new ArrayList<>();
    for (String key : ConnectString.unsupported().keySet()) {
      String message = ConnectString.unknown(key, Set.of()).detail();
      unsupported.add(Json.object().put("key", key).put("message", message).toString());
    }
    return "{\"options\": [\n"
        + String.join(",\n", options)
        + "\n],\n\"combinations\": [\n"
        + String.join(",\n", PythonChecks.combinations())
        + "\n],\n\"implications\": [\n"
        + String.join(",\n", PythonChecks.implications())
        + "\n],\n\"foreign\": [\n"
        + String.join(",\n", foreign)
        + "\n],\n\"unsupported\": [\n"
        + String.join(",\n", unsupported)
        + "\n],\n\"read_options\": [\n"
        + String.join(",\n", readOptions)
        + "\n],\n\"metrics\": [\n"
        + String.join(",\n", metrics)
        + "\n],\n\"health\": "
        + health
        + ",\n\"syntax\": "
        + PythonChecks.syntax()
        + "}\n";
  }

  private static ObjectNode sinkRow(SfOption option) {
    ValueType type = option.type();
    ObjectNode words = Json.object();
    type.accepted().forEach(word -> words.put(word, (String) type.parse(option.key(), word)));
    return Json.object()
        .put("key", option.key())
        .put("aliases", String.join(",", option.aliases()))
        .put("kind", type.kind().name())
        .put("min", type.min())
        .put("max", type.max())
        .<ObjectNode>set("words", words)
        .put("takes", type.describe())
        .put("default", option.defaultValue())
        .put("needs", String.join(" or ", option.where().settings()))
        .put("doc", option.doc());
  }

  private static ObjectNode readRow(Option option) {
    return Json.object()
        .put("key", option.key())
        .put("kind", option.type().kind().name())
        .put("takes", option.type().describe())
        .put("default", option.defaultValue())
        .put("doc", option.doc());
  }

  private static String fields() {
    StringBuilder source =
        new StringBuilder(
            """
            \"\"\"The fields of SinkOptions and of Counters. Made from the JVM's tables by `make reference`: change them there.\"\"\"

            from __future__ import annotations

            import os
            from collections.abc import Sequence
            from dataclasses import dataclass
            from typing import Literal

            _Policy = %s


            @dataclass(frozen=True, kw_only=True, repr=False)
            class OptionFields:
                \"\"\"One field an option of the sink; ``None`` leaves it at its default.\"\"\"
            """
                .formatted(type(POLICY)));
    for (SfOption option : SfOption.values()) {
      String reach =
          switch (option.where()) {
            case ANY -> "";
            case STREAM -> " Streams only.";
            case BATCH -> " Batch writes only.";
            case STORE -> " Only with commit_on=store.";
            case SF_DIR -> " Only with sf_dir.";
          };
      String byDefault =
          option.defaultValue() == null ? "" : " Default: " + option.defaultValue() + ".";
      String type = option.type().equals(POLICY) ? "_Policy" : type(option.type());
      field(source, option.key(), type + " | None = None");
      doc(source, option.doc() + reach + byDefault);
    }
    source.append(
        """


        @dataclass(frozen=True, kw_only=True)
        class MetricFields:
            \"\"\"One field a counter or gauge of the sink.\"\"\"
        """);
    for (SfMetric metric : SfMetric.values()) {
      field(source, metric.key(), "int = 0");
      doc(source, metric.doc() + " (" + metric.unit() + ")");
    }
    return source.toString();
  }

  private static String keys() {
    StringBuilder source =
        new StringBuilder(
            """
            \"\"\"The keywords of Sender. Made from the JVM's table by `make reference`: change them there.\"\"\"

            from __future__ import annotations

            import os
            from collections.abc import Sequence
            from typing import Literal, TypedDict

            _Policy = %s


            class Keys(TypedDict, total=False):
                \"\"\"The keys of a connect string. ``None`` sets nothing.\"\"\"

            """
                .formatted(type(POLICY)));
    for (ConnectKey key : ConnectKey.values()) {
      String type = key.type().equals(POLICY) ? "_Policy" : type(key.type());
      // A bool stands for on or off.
      boolean isSwitch = key.type().accepted().containsAll(List.of("on", "off"));
      source.append("    %s: %s%s | None\n".formatted(key.key(), isSwitch ? "bool | " : "", type));
    }
    return source.toString();
  }

  private static void field(StringBuilder source, String name, String declared) {
    String line = "    " + name + ": " + declared;
    if (line.length() > WIDTH) { // a long list of choices, in the formatter's layout
      line =
          line.replace("Literal[", "(\n        Literal[\n            ")
              .replace("\", \"", "\",\n            \"")
              .replace("] | None =", ",\n        ]\n        | None\n    ) =");
    }
    source.append('\n').append(line).append('\n');
  }

  /** A docstring, wrapped so that neither linter nor formatter has anything to do. */
  private static void doc(StringBuilder source, String text) {
    String escaped = text.replace("\\", "\\\\");
    String closing = escaped.endsWith("\"") ? " \"\"\"" : "\"\"\"";
    StringBuilder line = new StringBuilder("    \"\"\"");
    for (String word : escaped.split(" ")) {
      boolean first = line.toString().isBlank() || line.toString().equals("    \"\"\"");
      if (!first && line.length() + 1 + word.length() + closing.length() > WIDTH) {
        source.append(line).append('\n');
        line = new StringBuilder("    ");
        first = true;
      }
      line.append(first ? "" : " ").append(word);
    }
    boolean several = !line.toString().startsWith("    \"\"\"");
    source.append(line).append(several ? "\n    \"\"\"\n" : closing + "\n");
  }

  private static String type(ValueType type) {
    return switch (type.kind()) {
      case BOOL -> type.choices().isEmpty() ? "bool" : "bool | str";
      case INT, MILLIS -> "int";
      case SIZE, SIZE_OR_OFF -> "int | str";
      case INT_OR_OFF, MILLIS_OR_OFF -> "int | Literal[\"off\"]";
      case ENUM -> "Literal[\"" + String.join("\", \"", type.accepted()) + "\"]";
      case LIST -> "str | Sequence[str]";
      case PATH -> "str | os.PathLike[str]";
      case STRING, SECRET -> "str";
    };
  }
}

package org.questdbsf.spark;

import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Collectors;
import org.questdbsf.config.ConnectString;
import org.questdbsf.config.Option;
import org.questdbsf.config.SecretRef;
import org.questdbsf.config.SenderConfig;
import org.questdbsf.config.ValueType;
import org.questdbsf.error.SfException;
import org.questdbsf.spark.options.Combination;
import org.questdbsf.spark.options.IdleSlotKeys;
import org.questdbsf.spark.options.Implication;
import org.questdbsf.spark.options.OptionRules;
import org.questdbsf.spark.options.SfOption;
import org.questdbsf.spark.report.Json;

/**
 * Generates the rules that Python's {@code SinkOptions} applies before any JVM runs, as parts of
 * {@link PythonTables}. {@code _options.py} only interprets them. Patterns have Python's syntax.
 */
final class PythonChecks {
  private PythonChecks() {}

  /** Adds the rules for the value of one option to its row. */
  static ObjectNode addTo(ObjectNode row, SfOption option) {
    ArrayNode rejects = row.putArray("rejects");
    reject(rejects, option, "\\A\\Z", "");
    if (option.type().kind() == ValueType.Kind.PATH) {
      reject(rejects, option, ValueType.PEM_START, ValueType.PEM_START);
    }
    if (option.secret()) {
      row.put("max_length", SecretRef.MAX_LENGTH);
      reject(rejects, option, malformedReference(), "${");
    }
    if (option == SfOption.NTZ_ZONE) {
      row.put("not_a_zone", OptionRules.NOT_A_ZONE);
    }
    if (IdleSlotKeys.mayBeIdle(option)) {
      row.put("may_be_idle", true);
    }
    return row;
  }

  private static String malformedReference() {
    String prefixes =
        SecretRef.PREFIXES.stream()
            .map(prefix -> prefix.replaceAll("[${]", "\\\\$0"))
            .collect(Collectors.joining("|"));
    return "(?s)\\A(?=\\$\\{)(?!(?:%s)\\s*\\S.*\\}\\Z)".formatted(prefixes);
  }

  /** The message is the one that the JVM gives for an example, and must not show the value. */
  private static void reject(ArrayNode rejects, Option option, String pattern, String example) {
    try {
      option.type().parse(option.key(), example);
    } catch (SfException e) {
      rejects.addObject().put("pattern", pattern).put("message", e.detail());
      return;
    }
    throw new IllegalStateException("%s takes '%s'".formatted(option.key(), example));
  }

  /** The rules for several options, in the order in which they are checked. */
  static List<String> combinations() {
    String addr = SfOption.ADDR.key();
    String noAddr = "addr must be set. " + SfOption.ADDR.doc();
    List<Combination> rules = new ArrayList<>(Combination.all());
    rules.add(0, new Combination(addr, Combination.Kind.OR, addr, noAddr));
    return rules.stream()
        .map(rule ->
            Json.object()
                .put("first", rule.first())
                .put("kind", rule.kind().name())
                .put("second", rule.second())
                .put("message", rule.message())
                .toString())
        .toList();
  }

  static List<String> implications() {
    return Implication.ALL.stream()
        .map(rule ->
            Json.object()
                .put("when_on", rule.whenOn().key())
                .put("key", rule.option().key())
                .put("value", rule.value())
                .toString())
        .toList();
  }

  /** The constants of a connect string. */
  static ObjectNode syntax() {
    ObjectNode syntax =
        Json.object()
            .put("variable", SenderConfig.ENVIRONMENT_VARIABLE)
            .put("max_key_length", ConnectString.MAX_KEY_LENGTH);
    SecretRef.PREFIXES.forEach(syntax.putArray("references")::add);
    return syntax;
  }
}

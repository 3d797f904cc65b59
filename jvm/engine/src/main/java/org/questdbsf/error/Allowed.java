package org.questdbsf.error;

import java.io.Serializable;
import java.util.Collection;
import java.util.EnumSet;
import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;

/** The rules that the user has lifted with the option {@code allow}, by their error codes. */
public record Allowed(Set<ErrorCode> codes) implements Serializable {
  public static final Allowed NONE = new Allowed(Set.of());

  /** The codes that {@code allow} takes. */
  public static final List<ErrorCode> RULES =
      List.copyOf(EnumSet.range(ErrorCode.KEYS_DIFFER_FROM_GROUPING, ErrorCode.KAFKA_KEYS_COPIED));

  public Allowed {
    codes = Set.copyOf(codes);
  }

  /**
   * Parses the entries of the option, in any letter case.
   *
   * @throws SfException CONFIG_INVALID_VALUE
   */
  public static Allowed of(Collection<String> names) {
    return new Allowed(names.stream().map(Allowed::rule).collect(Collectors.toSet()));
  }

  private static ErrorCode rule(String name) {
    return RULES.stream()
        .filter(code -> code.name().equalsIgnoreCase(name))
        .findFirst()
        .orElseThrow(() ->
            new SfException(
                ErrorCode.CONFIG_INVALID_VALUE,
                "allow does not take '%s'. It takes the error codes %s."
                    .formatted(
                        name, RULES.stream().map(Enum::name).collect(Collectors.joining(", ")))));
  }

  public boolean lifts(ErrorCode rule) {
    return codes.contains(rule);
  }

  /**
   * The error of a rule, which ends with the way to lift it.
   *
   * @param message whole sentences: what is wrong, where, and the fix
   * @param intent what a user who lifts the rule wants, such as "To keep the last row"
   */
  public static SfException rejection(ErrorCode rule, String message, String intent) {
    return new SfException(rule, "%s %s, set allow=%s.".formatted(message, intent, rule));
  }
}

package org.questdbsf.convert;

import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;
import org.questdbsf.error.Allowed;
import org.questdbsf.qwp.QwpType;

/**
 * Describes the rows that a plain sender has accepted while their table was unknown, so that the
 * send loop can check them. A frame does not tell an omitted column from an explicit null.
 *
 * @param givenByAll folded names of the columns that each of these rows has set, if only to null
 * @param zeros the types whose missing values may become false or 0
 */
public record UncheckedRows(Set<String> givenByAll, Set<QwpType> zeros, Allowed allowed) {
  private static final String GIVEN = "unchecked_given";
  private static final String ZEROS = "unchecked_zeros";
  private static final String ALLOW = "unchecked_allow";

  /** The keys of the stored form. */
  public static final Set<String> KEYS = Set.of(GIVEN, ZEROS, ALLOW);

  public UncheckedRows {
    givenByAll = Set.copyOf(givenByAll);
    zeros = Set.copyOf(zeros);
  }

  /** Returns a copy that also allows what a later sender does. */
  public UncheckedRows amendedBy(Set<QwpType> moreZeros, Allowed more) {
    return new UncheckedRows(
        givenByAll,
        ConversionRules.union(zeros, moreZeros),
        new Allowed(ConversionRules.union(allowed.codes(), more.codes())));
  }

  Map<String, String> toMap() {
    Map<String, String> map = new LinkedHashMap<>();
    map.put(GIVEN, ConversionRules.list(givenByAll.stream()));
    map.put(ZEROS, ConversionRules.list(zeros.stream().map(QwpType::name)));
    map.put(ALLOW, ConversionRules.list(allowed.codes().stream().map(Enum::name)));
    return map;
  }

  /** Null if the stored form describes no such rows. */
  static UncheckedRows fromMap(Map<String, String> map) {
    if (!map.containsKey(ALLOW)) {
      return null;
    }
    return new UncheckedRows(
        Set.copyOf(ConversionRules.entries(map, GIVEN)),
        ConversionRules.entries(map, ZEROS).stream()
            .map(QwpType::valueOf)
            .collect(Collectors.toSet()),
        Allowed.of(ConversionRules.entries(map, ALLOW)));
  }
}

package org.questdbsf.spark.options;

import java.util.Map;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** Lays the options of one read or write over those of its catalog. */
public final class OptionLayers {
  private OptionLayers() {}

  /**
   * Each option replaces the catalog's, except that the lists of codes add up.
   *
   * @param all by lower-case or case-insensitive name; is changed
   */
  public static void layOver(Map<String, String> all, Map<String, String> own) {
    String ignored = all.get(SfOption.IGNORE_WARNINGS.key());
    String allowed = all.get(SfOption.ALLOW.key());
    if (own.keySet().stream().anyMatch(BorrowedOptions::setsNewColumns)) {
      all.keySet().removeIf(BorrowedOptions::setsNewColumns);
    }
    all.putAll(own);
    addUp(all, SfOption.IGNORE_WARNINGS, ignored);
    addUp(all, SfOption.ALLOW, allowed);
  }

  private static void addUp(Map<String, String> all, SfOption option, String below) {
    String above = all.get(option.key());
    if (below != null && !below.equals(above)) {
      all.put(
          option.key(),
          Stream.of(below, above == null ? "" : above)
              .map(list -> option.parse(list).text())
              .filter(list -> !list.isBlank())
              .collect(Collectors.joining(",")));
    }
  }
}

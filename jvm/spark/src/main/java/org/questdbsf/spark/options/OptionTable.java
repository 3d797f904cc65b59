package org.questdbsf.spark.options;

import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;
import org.questdbsf.config.ConnectKey;
import org.questdbsf.config.Option;

/**
 * Lists every option under its name, once. To add one, declare it in {@link SfOption} if writes
 * take it, in {@link ReadOption} if only reads do, or in {@link ConnectKey} if the engine acts on
 * it. Then run {@code make reference}, which generates the options page and Python's checks.
 */
public final class OptionTable {
  private static final List<Option> OF_SPARK =
      Stream.<Option>concat(Stream.of(SfOption.values()), Stream.of(ReadOption.values())).toList();

  private static final List<Option> ALL =
      Stream.concat(
              OF_SPARK.stream(),
              Stream.of(ConnectKey.values()).filter(key -> SfOption.named(key.key()).isEmpty()))
          .toList();

  private OptionTable() {}

  /** {@link #ofSpark}, and then the keys that only a connect string can set. */
  public static List<Option> all() {
    return ALL;
  }

  /** The options that a read, a write or a catalog can set by name. */
  public static List<Option> ofSpark() {
    return OF_SPARK;
  }

  /** Finds an option by its lower-case name or alias. */
  public static Optional<Option> named(String name) {
    return ALL.stream()
        .filter(option -> option.key().equals(name) || option.aliases().contains(name))
        .findFirst();
  }
}

package org.questdbsf.config;

import java.util.List;
import java.util.Set;

/**
 * The declaration of an option. {@link ConnectKey} declares those of the engine, which runs without
 * Spark. The Spark module declares its own, and its {@code OptionTable} lists them all.
 */
public interface Option {
  /** The name as users write it. */
  String key();

  /** Other names that are accepted, in lower case. */
  List<String> aliases();

  /** The type, with its limits. */
  ValueType type();

  /** The default as users would write it; null if there is no fixed one (see {@link #doc}). */
  String defaultValue();

  /** The operations in Spark that take the option. */
  Set<Use> uses();

  /** A short description for users. */
  String doc();

  default boolean appliesTo(Use use) {
    return uses().contains(use);
  }
}

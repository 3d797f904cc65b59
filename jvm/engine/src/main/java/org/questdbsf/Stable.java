package org.questdbsf;

import java.lang.annotation.Documented;
import java.lang.annotation.ElementType;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.lang.annotation.Target;

/**
 * Marks a type as public API, with its public members.
 *
 * <p>This does not cover members that are {@linkplain Internal internal} or name an internal type,
 * the constructors of records, or nested types without this mark. Enums and records may grow.
 * {@code docs/api.txt} lists all that is covered.
 */
@Documented
@Retention(RetentionPolicy.RUNTIME)
@Target(ElementType.TYPE)
public @interface Stable {
  /** The names of the only members that are covered; empty for all. */
  String[] only() default {};
}

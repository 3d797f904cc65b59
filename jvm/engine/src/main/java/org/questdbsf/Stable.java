package org.questdbsf;

import java.lang.annotation.Documented;
import java.lang.annotation.ElementType;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.lang.annotation.Target;

/**
 * Marks a type that programs may rely on: later releases keep it and its public members.
 *
 * <p>This does not cover members that name an {@linkplain Internal internal} type, the constructors
 * of records, or nested types without this mark. Enums and records may grow. {@code docs/api.txt}
 * lists all that is covered.
 */
@Documented
@Retention(RetentionPolicy.RUNTIME)
@Target(ElementType.TYPE)
public @interface Stable {}

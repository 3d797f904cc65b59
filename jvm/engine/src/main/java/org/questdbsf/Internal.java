package org.questdbsf;

import java.lang.annotation.Documented;
import java.lang.annotation.ElementType;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.lang.annotation.Target;

/**
 * Marks a package whose types are internal, except those marked {@link Stable}, or an internal
 * method of a stable type. What is internal is public only for other packages of this library. Any
 * release may change or remove it.
 */
@Documented
@Retention(RetentionPolicy.RUNTIME)
@Target({ElementType.PACKAGE, ElementType.METHOD})
public @interface Internal {}

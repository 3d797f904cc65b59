package org.questdbsf.runtime;

import java.util.function.Function;
import java.util.function.Supplier;

/**
 * A value that exists once per {@link EngineContext}, such as a thread pool, registry or counter.
 * Declare it as a constant in place of a static variable; the context holds the value:
 *
 * <pre>
 *   private static final PerContext&lt;AtomicLong&gt; NUMBERS = PerContext.of(AtomicLong::new);
 *   ...
 *   long number = NUMBERS.in(context).incrementAndGet();
 * </pre>
 *
 * <p>Created on first use. Frequent callers should cache the value.
 *
 * @param <T> the value's type, which must be thread-safe
 */
public final class PerContext<T> {
  private final Function<EngineContext, T> factory;

  private PerContext(Function<EngineContext, T> factory) {
    this.factory = factory;
  }

  /** Declares a value that does not depend on the context. */
  public static <T> PerContext<T> of(Supplier<T> factory) {
    return new PerContext<>(context -> factory.get());
  }

  /**
   * Declares a value that is created from the context.
   *
   * @param factory may request other values from the context, but must not form a cycle
   */
  public static <T> PerContext<T> with(Function<EngineContext, T> factory) {
    return new PerContext<>(factory);
  }

  /** Returns the context's value. Any thread. */
  @SuppressWarnings("unchecked")
  public T in(EngineContext context) {
    return (T) context.get(this, factory);
  }
}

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
  private final Function<EngineContext, T> maker;

  private PerContext(Function<EngineContext, T> maker) {
    this.maker = maker;
  }

  /** Declares a value that does not depend on the context. */
  public static <T> PerContext<T> of(Supplier<T> maker) {
    return new PerContext<>(context -> maker.get());
  }

  /**
   * Declares a value that is created from the context.
   *
   * @param maker may request other values from the context, but must not form a cycle
   */
  public static <T> PerContext<T> with(Function<EngineContext, T> maker) {
    return new PerContext<>(maker);
  }

  /** Returns the context's value. Any thread. */
  @SuppressWarnings("unchecked")
  public T in(EngineContext context) {
    return (T) context.held(this, maker);
  }
}

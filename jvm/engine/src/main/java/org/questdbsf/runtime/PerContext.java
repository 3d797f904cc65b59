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
 * @param <T> thread-safe
 */
public final class PerContext<T> {
  private final Function<EngineContext, T> maker;

  private PerContext(Function<EngineContext, T> maker) {
    this.maker = maker;
  }

  /** Something that needs nothing. */
  public static <T> PerContext<T> of(Supplier<T> maker) {
    return new PerContext<>(context -> maker.get());
  }

  /**
   * Something that works with what the context has.
   *
   * @param maker may ask the context for other things, which must not ask for this one
   */
  public static <T> PerContext<T> with(Function<EngineContext, T> maker) {
    return new PerContext<>(maker);
  }

  /** The one of a context. Any thread. */
  @SuppressWarnings("unchecked")
  public T in(EngineContext context) {
    return (T) context.held(this, maker);
  }
}

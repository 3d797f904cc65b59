package org.questdbsf.runtime;

import java.util.function.Function;
import java.util.function.Supplier;

/**
 * Something that there is one of in each {@link EngineContext}: threads, a registry by server, a
 * counter of names. The rooms that know its type declare it, as a constant where they would have
 * had a static variable, and the context holds it:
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

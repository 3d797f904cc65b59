package org.questdbsf.net.sql;

import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.BiConsumer;
import org.questdbsf.runtime.EngineContext;
import org.questdbsf.runtime.PerContext;

/** Those who hear of each failed statement of a context, also if its caller does without it. */
public final class FailureListeners {
  private static final PerContext<List<BiConsumer<String, SqlFailure>>> ALL =
      PerContext.of(CopyOnWriteArrayList::new);

  private FailureListeners() {}

  /** Adds a listener for the life of the context. Any thread may call it. */
  public static void add(EngineContext context, BiConsumer<String, SqlFailure> listener) {
    ALL.in(context).add(listener);
  }

  static void tell(EngineContext context, String statement, SqlFailure failure) {
    ALL.in(context).forEach(listener -> listener.accept(statement, failure));
  }
}

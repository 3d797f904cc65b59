package org.questdbsf.spark.correction;

import org.questdbsf.runtime.EngineContext;
import org.questdbsf.runtime.PerContext;
import org.questdbsf.spark.options.OptionRules;

/**
 * The batch write that Spark has begun on this thread, but not planned yet. Spark refuses its
 * default save mode in between, without telling the sink. Python then asks here for the corrected
 * statement.
 */
public final class UnplannedWrite {
  private static final PerContext<ThreadLocal<FormatWrite>> OF_THREAD =
      PerContext.of(() -> new ThreadLocal<>());

  private UnplannedWrite() {}

  public static void set(FormatWrite write) {
    OF_THREAD.in(EngineContext.shared()).set(write);
  }

  public static void clear() {
    OF_THREAD.in(EngineContext.shared()).remove();
  }

  /** For Python: adds the write's other problems and its statement to the refusal of its mode. */
  public static String corrected(String refusal) {
    FormatWrite write = OF_THREAD.in(EngineContext.shared()).get();
    clear();
    if (write == null) {
      return refusal;
    }
    return write.restated(OptionRules.unsupported(refusal), FormatWrite.Mode.APPEND).detail();
  }
}

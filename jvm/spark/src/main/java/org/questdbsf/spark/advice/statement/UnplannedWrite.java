package org.questdbsf.spark.advice.statement;

import org.questdbsf.runtime.EngineContext;
import org.questdbsf.runtime.PerContext;
import org.questdbsf.spark.options.OptionRules;
import org.questdbsf.spark.write.WriteMode;

/**
 * The write that Spark has begun on this thread, but not planned yet. In between, Spark refuses its
 * default save mode or a stream without a checkpoint, and does not tell the sink. Python then asks
 * here for the corrected statement.
 */
public final class UnplannedWrite {
  private static final PerContext<ThreadLocal<UnplannedWrite>> OF_THREAD =
      PerContext.of(() -> new ThreadLocal<>());

  private final FormatWrite write;
  private final WriteMode mode;

  private UnplannedWrite(FormatWrite write, WriteMode mode) {
    this.write = write;
    this.mode = mode;
  }

  public static void setBatch(FormatWrite write) {
    OF_THREAD.in(EngineContext.shared()).set(new UnplannedWrite(write, WriteMode.APPEND));
  }

  /** Keeps only a stream that Spark will refuse, since another thread plans the others. */
  public static void setStream(FormatWrite write) {
    if (!FormatWrite.hasCheckpoint(write.options())) {
      OF_THREAD.in(EngineContext.shared()).set(new UnplannedWrite(write, WriteMode.STREAM));
    }
  }

  public static void clear() {
    OF_THREAD.in(EngineContext.shared()).remove();
  }

  /** For Python: adds the write's other problems and its statement to Spark's refusal. */
  public static String corrected(String refusal, boolean ofStream) {
    UnplannedWrite begun = OF_THREAD.in(EngineContext.shared()).get();
    clear();
    if (begun == null || begun.mode.isStream() != ofStream) {
      return refusal;
    }
    return begun.write.restated(OptionRules.unsupported(refusal), begun.mode).detail();
  }
}

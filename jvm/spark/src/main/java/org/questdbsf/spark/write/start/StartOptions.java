package org.questdbsf.spark.write.start;

import java.util.Optional;
import javax.annotation.Nullable;
import org.apache.spark.SparkConf;
import org.apache.spark.SparkEnv;
import org.questdbsf.error.Warning;
import org.questdbsf.metadata.HiddenTime;
import org.questdbsf.metadata.TableDescription;
import org.questdbsf.spark.options.OptionErrors;
import org.questdbsf.spark.options.OptionRules;
import org.questdbsf.spark.options.SfOption;
import org.questdbsf.spark.options.SfOptions;
import org.questdbsf.spark.query.StreamPlan;
import org.questdbsf.spark.write.plan.ConstantTime;
import org.questdbsf.spark.write.plan.EnclosingBatch;

/**
 * The first step of a {@link StartCheck}, which needs no plan of the rows.
 *
 * @param enclosing null for the sink, and outside a stream
 */
record StartOptions(boolean streaming, @Nullable EnclosingBatch enclosing) {
  /** A stream needs neither its timestamp nor its keys as options if the table has the constant. */
  SfOptions withConstantOfTable(SfOptions given) {
    SfOptions options = given;
    boolean hasKeys = options.isSet(SfOption.DEDUP_KEYS) || options.isSet(SfOption.UPDATE_KEYS);
    boolean isComplete =
        options.isSet(SfOption.TIMESTAMP)
            ? hasKeys || !ConstantTime.isAskedBy(options)
            : options.on(SfOption.SERVER_TIMESTAMP);
    if (!streaming || isComplete || !options.isSet(SfOption.TABLE)) {
      return options;
    }
    TableDescription table = TargetLookup.peek(options).orElse(null);
    options = ConstantTime.impliedBy(table, options);
    if (!hasKeys && HiddenTime.isConstantIn(table) && !table.dedupKeys().isEmpty()) {
      options = options.with(SfOption.DEDUP_KEYS, String.join(",", table.dedupKeys()));
    }
    return options;
  }

  /** Rejects the options that do not suit the write or its cluster, and returns any warning. */
  Optional<Warning> check(SfOptions options, StreamPlan stream, String senderId) {
    OptionErrors refusals = new OptionErrors();
    if (streaming) {
      refusals.check(() -> OptionRules.checkStream(options));
      refusals.check(() -> SparkRules.check(options, stream));
    } else {
      refusals.check(() -> SparkRules.checkBatch(options, enclosing));
      SfOptions named = enclosing == null ? options : options.with(SfOption.SENDER_ID, senderId);
      refusals.check(() -> OptionRules.checkBatch(named));
    }
    SparkConf conf = sparkConf();
    refusals.check(() -> SparkRules.checkDisks(options, conf));
    refusals.throwIfAny("");
    // The driver commits rows with versions, and ignores the slower copy of a task.
    if (streaming
        && SparkRules.updates(options, stream)
        && !options.isSet(SfOption.VERSION_COLUMN)) {
      return SparkRules.speculationWarning("outputMode(\"update\") runs", conf);
    }
    return Optional.empty();
  }

  static SparkConf sparkConf() {
    return SparkEnv.get() == null ? new SparkConf() : SparkEnv.get().conf();
  }
}

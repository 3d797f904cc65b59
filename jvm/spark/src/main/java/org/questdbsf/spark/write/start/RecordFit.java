package org.questdbsf.spark.write.start;

import java.util.Optional;
import org.questdbsf.error.EscapingLogger;
import org.questdbsf.error.SfException;
import org.questdbsf.metadata.RecordedTypes;
import org.questdbsf.metadata.TableDescription;
import org.questdbsf.net.sql.SqlFailure;
import org.questdbsf.spark.internals.Sessions;
import org.questdbsf.spark.options.SfOptions;
import org.questdbsf.spark.write.plan.RecordedColumns;
import org.questdbsf.spark.write.plan.RowPlan;
import org.slf4j.Logger;

/** A write's plan, with the casts that the recorded Spark types of its table require. */
record RecordFit(RowPlan plan, RecordedColumns recorded) {
  private static final Logger LOG = EscapingLogger.of(RecordFit.class);

  /** If the record cannot be read now, each lane asks for it again. */
  static RecordFit of(RowPlan plan, SfOptions options, TargetLookup target)
      throws InterruptedException {
    RecordedColumns recorded = new RecordedColumns(Sessions.zone(), null);
    TableDescription live = target.live();
    if (live == null || !recorded.mustLookUp(plan, options, live)) {
      return new RecordFit(plan, recorded);
    }
    try {
      var types = RecordedTypes.forWrite(target.sql(), target.server(), target.state());
      if (recorded.missingZone(plan, options, live, types).isPresent()) {
        types = RecordedTypes.afterCreation(target.sql(), target.server(), live);
        Optional<SfException> missing = recorded.missingZone(plan, options, live, types);
        if (missing.isPresent()) {
          throw missing.get();
        }
      }
      return new RecordFit(recorded.applyTo(plan, options, live, types), recorded.having(live));
    } catch (SqlFailure e) {
      LOG.debug("The tasks will wait for the recorded types.", e);
      return new RecordFit(plan, recorded);
    }
  }
}

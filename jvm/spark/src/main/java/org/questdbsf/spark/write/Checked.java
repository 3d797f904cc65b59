package org.questdbsf.spark.write;

import java.util.List;
import java.util.Optional;
import org.questdbsf.admission.OmittedColumns;
import org.questdbsf.error.Warning;
import org.questdbsf.spark.write.plan.LaneSettings;
import org.questdbsf.spark.write.start.StartCheck;

/** The result of a {@link StartCheck} that has passed. */
record Checked(LaneSettings settings, List<Warning> warnings, Optional<OmittedColumns> omitted) {}

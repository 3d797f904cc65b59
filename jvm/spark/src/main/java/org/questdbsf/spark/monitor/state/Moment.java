package org.questdbsf.spark.monitor.state;

import java.time.Instant;

/** The time of an event, by the wall clock for display and by the monotonic clock for ages. */
public record Moment(Instant instant, long nanos) {}

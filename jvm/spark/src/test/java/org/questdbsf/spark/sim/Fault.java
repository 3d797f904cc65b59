package org.questdbsf.spark.sim;

/** What can go wrong. A seed draws only some kinds, because one alarm would hide all others. */
enum Fault {
  LATE_REPORT,
  LOST_REPORT,
  REPEATED_REPORT,
  LOST_EXECUTOR,
  STOPPED_STREAM,
  FAILED_STREAM,
  KILLED_DRIVER,
  OUTAGE,
  RESTORE,
  FAILING_STORAGE,
  SUSPENDED_TABLE,
  BAD_BATCH,
  FEW_BAD_ROWS,
  EXPIRED_BATCH,
  BUSY_CORES,
  REFUSED_LOGIN,
  REFUSED_AUDIT,
  CAUGHT_ERROR
}

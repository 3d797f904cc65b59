package org.questdbsf.deliver.core;

import org.questdbsf.ack.InFlight;
import org.questdbsf.ack.OkAudit;
import org.questdbsf.admission.TableWatch;

/**
 * The parts of a {@link Session} that its sending side and its receiving side share.
 *
 * @param tables what lookups have found of the connection's tables
 * @param inFlight maps the connection's messages to frames
 * @param audit counts the commits that the OKs must account for
 */
record Wire(Link link, TableWatch tables, InFlight inFlight, OkAudit audit) {
  /** Whether an OK has come for every message, be it held or not. */
  boolean isAnswered() {
    return audit.isAnswered(inFlight.lastSequence());
  }

  /** Whether the OKs of all sent frames have counted. */
  boolean isQuiet() {
    return inFlight.okFsn() + 1 >= inFlight.nextFsn();
  }
}

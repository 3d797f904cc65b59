package org.questdbsf.deliver;

import org.questdbsf.ack.InFlight;
import org.questdbsf.ack.OkAudit;
import org.questdbsf.config.Policy;
import org.questdbsf.net.Endpoint;
import org.questdbsf.net.ws.ServerReply;
import org.questdbsf.reject.Category;
import org.questdbsf.reject.Refusal.Hope;
import org.questdbsf.reject.SenderError;
import org.questdbsf.reject.TableActivity;
import org.questdbsf.status.TerminalFailure;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Handles an OK that does not prove what it acknowledges. The OK is ignored and the connection is
 * replaced, because the server may lose rows written through it. All unacknowledged frames are sent
 * again. Loop's thread only.
 */
final class AckRejections {
  private static final Logger LOG = LoggerFactory.getLogger(AckRejections.class);

  /** A dropped table explains one rejection, or two if it races with the replay, but no more. */
  private static final int EXPLAINED_BY_DROPS = 2;

  private static final int NONE = -1;

  private final SendLoopContext context;
  private final InFlight inFlight;
  private final RefusalRetry refusalRetry;
  private final TableActivity activity;
  private long rejectedHead = NONE;
  private int times;

  AckRejections(
      SendLoopContext context,
      InFlight inFlight,
      RefusalRetry refusalRetry,
      TableActivity activity) {
    this.context = context;
    this.inFlight = inFlight;
    this.refusalRetry = refusalRetry;
    this.activity = activity;
  }

  /**
   * Evaluates an unproven OK against earlier ones. Rejections on successive connections rule out a
   * dropped table. In that case the tables are identified by SQL if possible, and a server that has
   * never named a table is assumed not to name tables.
   */
  OkAudit.Verdict secondOpinion(ServerReply.Ok ok, AdmittedConnection admitted) {
    Endpoint endpoint = admitted.connection().endpoint();
    boolean nameless = ok.tables().isEmpty() && !activity.namesTables();
    if (nameless && activity.isNameless()) {
      return OkAudit.Verdict.PROVEN;
    }
    if (timesOfHead() < EXPLAINED_BY_DROPS) {
      return OkAudit.Verdict.UNPROVEN;
    }
    if (nameless) {
      if (activity.foundNameless()) {
        reportNameless(endpoint);
      }
      return OkAudit.Verdict.PROVEN;
    }
    return context.admission().identifiesTables(endpoint)
        ? OkAudit.Verdict.UNDECIDED
        : OkAudit.Verdict.UNPROVEN;
  }

  private int timesOfHead() {
    return rejectedHead == head() ? times : 0;
  }

  private long head() {
    return context.ring().ackedFsn() + 1;
  }

  private void reportNameless(Endpoint endpoint) {
    String text =
        ("Server %s acknowledges rows without naming their tables. Its word is taken for it: rows"
                + " that it loses when a table is dropped, renamed or recreated are not noticed.")
            .formatted(endpoint);
    LOG.warn("sender '{}': {}", context.name(), text);
    context.inbox().offer(context.notice(text));
  }

  /**
   * Rejects an OK entirely.
   *
   * @param table the table that the OK does not account for
   * @param why what the OK reports for that table
   * @return the reason to disconnect
   * @throws TerminalFailure if repeated rejections make the head frame poison or exhaust the outage
   *     budget
   */
  Disconnect reject(ServerReply.Ok ok, String table, String why, AdmittedConnection admitted)
      throws TerminalFailure {
    long first = head();
    long last = inFlight.fsnOf(ok.sequence());
    times = timesOfHead() + 1;
    rejectedHead = first;
    context.counters().acksRejected.increment();
    context.admission().unproven(admitted.connection().endpoint(), table);
    String text =
        "the acknowledgement of frames %d to %d proves nothing for table '%s': it %s. The table was"
                .formatted(first, last, table, why)
            + " dropped, renamed or recreated, and the server threw rows away; everything"
            + " unacknowledged is sent again through a new connection";
    SenderError error =
        new SenderError(
            Category.PROTOCOL_VIOLATION,
            Policy.RETRY,
            -1,
            ok.sequence(),
            first,
            last,
            table,
            0,
            text,
            admitted.host(),
            context.clock().now(),
            null);
    if (!context.inbox().logs()) {
      LOG.warn("sender '{}': {}", context.name(), error.describe());
    }
    if (times > EXPLAINED_BY_DROPS) {
      return refusalRetry.refused(error, Hope.UNCLEAR);
    }
    context.inbox().offer(error);
    return Disconnect.of(Disconnect.Kind.FRAME, error.describe());
  }
}

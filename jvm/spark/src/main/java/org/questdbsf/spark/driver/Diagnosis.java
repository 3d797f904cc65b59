package org.questdbsf.spark.driver;

import java.time.Instant;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.questdbsf.runtime.Clock;
import org.questdbsf.spark.options.SfOption;
import org.questdbsf.spark.options.SfOptions;
import org.questdbsf.spark.report.SfEvent;
import org.questdbsf.spark.report.SlotSurvey;
import org.questdbsf.spark.report.Verdict;

/**
 * Judges what no single lane sees: suspended tables, dropped rows and stranded slots. It remembers
 * since when each has lasted, and what the handlers were told. The writes of a {@code foreachBatch}
 * to one table share one diagnosis. Thread-safe.
 */
final class Diagnosis {
  private static final int MOST_WARNINGS = 16;

  private final Clock clock;
  private final DropShare drops = new DropShare();
  private final Set<String> warnedSlots = new HashSet<>();
  private String lastDrop;
  private Instant suspendedSince;
  private Instant droppingSince;
  private Instant strandedSince;
  private Verdict.State told; // null unless the last event of health was the verdict's
  private boolean interrupted; // by an event of a lane

  Diagnosis(Clock clock) {
    this.clock = clock;
  }

  /** See {@link DropShare#add}. */
  synchronized void count(long offered, long written, long dropped, long undelivered) {
    drops.add(offered, written, dropped, undelivered);
  }

  /** Keeps the reason if an event is about dropped rows. */
  synchronized void hear(SfEvent event) {
    if (event.kind() == SfEvent.Kind.DEAD_LETTER
        || event.error() != null && event.error().policy().equals("DROP")) {
      String message = event.message(); // its file is named in a log line of its own
      lastDrop =
          FailureCause.codeIn(message)
              .map(code -> message.substring(message.indexOf(code + ": ")))
              .orElse(message);
    }
  }

  synchronized Verdict judge(
      SfOptions options, boolean suspended, Map<String, SlotSurvey.Stranded> stranded) {
    suspendedSince = since(suspendedSince, suspended);
    droppingSince = since(droppingSince, drops.isMost());
    strandedSince = since(strandedSince, !stranded.isEmpty());
    if (suspendedSince != null) {
      return Advice.suspended(suspendedSince, options.text(SfOption.TABLE).stream().toList());
    } else if (droppingSince != null) {
      return Advice.dropping(droppingSince, drops.percent(), lastDrop, options);
    }
    return strandedSince == null ? Verdict.OK : Advice.stranded(strandedSince, stranded);
  }

  private Instant since(Instant known, boolean holds) {
    return !holds ? null : known == null ? clock.now() : known;
  }

  /** Does not warn of the slots that an earlier write on the same lanes has warned of. */
  void follow(Diagnosis earlier) {
    Set<String> warned = earlier.warned();
    synchronized (this) {
      warnedSlots.addAll(warned);
    }
  }

  private synchronized Set<String> warned() {
    return Set.copyOf(warnedSlots);
  }

  /** Returns a warning for each slot that has become stranded, up to a few at a time. */
  synchronized List<String> warnings(Map<String, SlotSurvey.Stranded> stranded) {
    List<String> warnings = new ArrayList<>();
    warnedSlots.retainAll(stranded.keySet());
    stranded.forEach(
        (place, slot) -> {
          if (warnedSlots.size() < MOST_WARNINGS && warnedSlots.add(place)) {
            warnings.add(Advice.strandedWarning(place, slot));
          }
        });
    return warnings;
  }

  /** Learns that the handlers were told the health of a lane or of the driver. */
  synchronized void laneWasAnnounced() {
    interrupted = true;
  }

  /**
   * Whether the handlers must be told this verdict, so that their last event agrees with it.
   *
   * @param hasOwnEvent whether it is about a lane, a connection or an orphan, which is announced
   *     when it changes
   */
  synchronized boolean isNews(Verdict verdict, boolean hasOwnEvent) {
    Verdict.State before = told;
    told = verdict.needsAttention() && !hasOwnEvent ? verdict.state() : null;
    boolean news = told != before || told != null && interrupted;
    interrupted = false;
    return news;
  }
}

package org.questdbsf.spark.report;

import java.io.Serializable;
import java.util.List;
import java.util.Map;

/**
 * The rows that an executor has found in {@code sf_dir}, outside the slots of open lanes.
 *
 * @param waiting the rows by directory, of the slots that the query is to send or that have halted
 * @param stranded the slots that nobody holds and the query will not send
 */
public record SlotSurvey(Map<String, Long> waiting, List<Stranded> stranded)
    implements Serializable {
  public static final SlotSurvey EMPTY = new SlotSurvey(Map.of(), List.of());

  /**
   * A slot whose rows only an operator can send.
   *
   * @param own whether it has the query's {@code sender_id}
   * @param reason a clause that says why the query does not send it
   * @param command sends it, from a shell on its host
   */
  public record Stranded(String slot, long rows, boolean own, String reason, String command)
      implements Serializable {}

  public boolean isEmpty() {
    return waiting.isEmpty() && stranded.isEmpty();
  }
}

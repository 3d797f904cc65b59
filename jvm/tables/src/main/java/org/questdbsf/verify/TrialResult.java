package org.questdbsf.verify;

import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.questdbsf.verify.sandbox.KnownFault;

/**
 * How a trial has ended.
 *
 * @param needsAttention false if it works, or if the server does not offer the feature
 * @param details by their keys in the report
 */
record TrialResult(
    String status,
    boolean needsAttention,
    Map<String, String> details,
    List<KnownFault> knownFaults) {
  static final String FAILS = "fails";
  static final String SERVER_REASON = "server_reason";
  private static final String NOT_TRIED = "not tried";
  static final TrialResult STOPPED = prevented("the run was stopped");

  static TrialResult works(List<KnownFault> faults) {
    return new TrialResult("works", false, Map.of(), faults);
  }

  static TrialResult fails(String expected, String came) {
    return new TrialResult(FAILS, true, Map.of("expected", expected, "came", came), List.of());
  }

  static TrialResult denied(String grant) {
    return new TrialResult(
        NOT_TRIED,
        true,
        Map.of("reason", "this user lacks a permission", "grant", grant),
        List.of());
  }

  static TrialResult prevented(String reason) {
    return new TrialResult(NOT_TRIED, true, Map.of("reason", reason), List.of());
  }

  static TrialResult notOffered(String reason) {
    return new TrialResult(NOT_TRIED, false, Map.of("reason", reason), List.of());
  }

  /** Returns a copy with the server's own text. */
  TrialResult withServerReason(String text) {
    Map<String, String> all = new HashMap<>(details);
    all.put(SERVER_REASON, text);
    return new TrialResult(status, needsAttention, all, knownFaults);
  }
}

package org.questdbsf.runtime;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.questdbsf.error.WarningCode.NO_DEDUP_KEYS;
import static org.questdbsf.error.WarningCode.SMALL_TASKS;

import java.util.ArrayDeque;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.questdbsf.error.Warning;
import org.questdbsf.error.WarningCode;
import org.slf4j.Logger;
import org.slf4j.event.SubstituteLoggingEvent;
import org.slf4j.helpers.MessageFormatter;
import org.slf4j.helpers.SubstituteLogger;

/** What {@code ignore_warnings} hides, and how it reaches the log. */
class IgnoredWarningsTest {
  private final Queue<SubstituteLoggingEvent> lines = new ArrayDeque<>();
  private final Logger log = new SubstituteLogger("test", lines, false);

  private static IgnoredWarnings ignoring(String... names) {
    return IgnoredWarnings.of(List.of(names));
  }

  private void warnOfBoth() {
    WarningLog.warn(log, NO_DEDUP_KEYS, "table {}", "t");
    WarningLog.warn(log, new Warning(SMALL_TASKS, "{} stays"));
  }

  private List<String> takeLines() {
    List<String> texts =
        lines.stream()
            .map(one -> MessageFormatter.basicArrayFormat(one.getMessage(), one.getArgumentArray()))
            .toList();
    lines.clear();
    return texts;
  }

  @Test
  void aScopeHidesItsOwnCodesAndThoseAroundIt() {
    try (var outer = ignoring(" no_dedup_keys").open()) {
      try (var inner = LogContext.ofQuery("q", "t").ignoring(ignoring("SMALL_TASKS")).open()) {
        warnOfBoth();
        assertEquals(List.of(), takeLines());
      }
      warnOfBoth();
      assertEquals(List.of("[SMALL_TASKS] {} stays"), takeLines());
    }
    warnOfBoth();
    assertEquals(List.of("[NO_DEDUP_KEYS] table t", "[SMALL_TASKS] {} stays"), takeLines());
  }

  @Test
  void anotherThreadTakesTheCodesWithTheContext() {
    LogContext context = ignoring("SMALL_TASKS").during(LogContext::current).withSlot("s");

    CompletableFuture.runAsync(
            () -> {
              try (var scope = context.open()) {
                warnOfBoth();
              }
            })
        .join();

    assertEquals(List.of("[NO_DEDUP_KEYS] table t"), takeLines());
  }

  @Test
  void anIgnoredWarningIsNotUsedUpForOtherWrites() {
    WarnOnce once = new WarnOnce();

    assertTrue(ignoring("SMALL_TASKS").during(() -> once.isFirst(getClass(), "t")));
    assertTrue(once.isFirst(getClass(), "t"));
    assertFalse(once.isFirst(getClass(), "t"));
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "DATA_LOSS",
        "ROWS_EXPIRED",
        "ROWS_DROPPED",
        "SLOT_STRANDED",
        "OVERWRITE_UNFINISHED",
        "CONCURRENT_WRITE",
        "VIEW_ROWS_LOST"
      })
  void aLossIsNeverHidden(String name) {
    IgnoredWarnings ignored = ignoring(name);

    try (var scope = ignored.open()) {
      WarningLog.warn(log, WarningCode.valueOf(name), "rows are gone");
    }

    assertEquals(List.of("[" + name + "] rows are gone"), takeLines());
    assertEquals(1, ignored.withoutEffect().size());
  }

  @Test
  void anUnknownCodeOnlyWarnsAndTheOthersStillApply() {
    IgnoredWarnings ignored = ignoring("OF_A_LATER_RELEASE", "SMALL_TASKS");

    Warning warning = ignored.withoutEffect().get(0);

    assertEquals(List.of(warning), ignored.withoutEffect());
    assertEquals(WarningCode.WARNING_NOT_IGNORED, warning.code());
    assertTrue(warning.message().contains("OF_A_LATER_RELEASE"), warning::message);
    assertTrue(ignored.hides(SMALL_TASKS));
  }
}

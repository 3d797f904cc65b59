package org.questdbsf.metadata;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import java.util.ArrayDeque;
import java.util.Collections;
import java.util.Deque;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.questdbsf.net.sql.SqlFailure;
import org.questdbsf.net.sql.SqlFailures;

/** A server cannot be made to overlap two queries, so these are the answers that it then gives. */
class ServerSettingsTest {
  private final Deque<Object> answers = new ArrayDeque<>();

  private Map<String, String> read(String... names) throws Exception {
    return ServerSettings.read(
        sql -> {
          Object answer = answers.remove();
          if (answer instanceof SqlFailure failure) {
            throw failure;
          }
          return ((Map<?, ?>) answer)
              .entrySet().stream().map(one -> List.of(one.getValue(), one.getKey())).toList();
        },
        names);
  }

  @Test
  void aMissingRowAnotherSettingAndAnInternalErrorAreAskedAgain() throws Exception {
    answers.addAll(
        List.of(
            Map.of(),
            Map.of("other", "16", "writers", "10"),
            SqlFailures.internal(),
            Map.of("rows", "1000000")));
    assertEquals(Map.of("rows", "1000000", "writers", "10"), read("rows", "writers"));
  }

  @Test
  void aSettingThatNeverShowsIsAbsent() throws Exception {
    answers.addAll(Collections.nCopies(ServerSettings.ATTEMPTS, Map.of("writers", "10")));
    assertEquals(Map.of("writers", "10"), read("rows", "writers"));
  }

  @Test
  void aLastingInternalErrorIsThrown() {
    answers.addAll(Collections.nCopies(ServerSettings.ATTEMPTS, SqlFailures.internal()));
    assertThrows(SqlFailure.class, () -> read("rows"));
  }

  @Test
  void anyOtherFailureIsThrownAtOnce() {
    answers.addAll(List.of(SqlFailures.unavailable(), Map.of("rows", "1")));
    assertThrows(SqlFailure.class, () -> read("rows"));
  }
}

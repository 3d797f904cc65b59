package org.questdbsf.staged;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.Consumer;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.questdbsf.error.ErrorCode;
import org.questdbsf.error.SfException;
import org.questdbsf.fixture.SqlGateway.Answer;
import org.questdbsf.runtime.EngineContext;
import org.questdbsf.staged.request.Replaced;

/** An atomic append whose INSERT gets no answer, as behind a proxy with an idle timeout. */
class LostAppendTest extends WithDays {
  private final List<String> inserts = new CopyOnWriteArrayList<>();

  /** A proxy answers so many INSERTs itself, after it has done something with each. */
  private void timeOut(int times, Consumer<String> effect) {
    gateway.rule =
        query -> {
          if (!query.contains(INSERT)) {
            return null;
          }
          inserts.add(query.substring(query.indexOf(INSERT), query.lastIndexOf("&count")));
          if (inserts.size() > times) {
            return null;
          }
          effect.accept(inserts.get(inserts.size() - 1));
          return new Answer(504, "");
        };
  }

  /** Gives six hours a row with the value 2. With keys, that replaces a row with the value 1. */
  private void append(long timeoutMillis) throws InterruptedException {
    String addr = gateway.endpoint().toString();
    DrivenWrite write = prepared(new Replaced.None(), addr, timeoutMillis, EngineContext.shared());
    commit(write, "2026-01-12", 6, "a", 2);
  }

  private static long sumAfter(String keys) {
    return keys.isEmpty() ? 132 : 126;
  }

  /** The statement reads its rows, and then fails or takes long to commit. */
  private void readOnly(String insert) {
    server.query(insert.substring(insert.indexOf("SELECT")));
  }

  @ParameterizedTest
  @ValueSource(strings = {"", KEYS})
  void aCommittedInsertIsNotRepeated(String keys) throws Exception {
    create(keys);
    timeOut(Integer.MAX_VALUE, this::sql);
    append(10_000);
    assertSum(sumAfter(keys));
    assertEquals(1, inserts.size());
    assertEquals(List.of(), warnings);
  }

  @ParameterizedTest
  @ValueSource(strings = {"", KEYS})
  void aDelayedInsertIsRepeatedAndThenStoresNothing(String keys) throws Exception {
    create(keys);
    timeOut(1, insert -> {});
    var proxy = gateway.rule;
    gateway.rule =
        query -> {
          if (query.contains(INSERT) && inserts.size() == 1) {
            Object before = sumOf("");
            sql(inserts.get(0));
            assertEquals(before, sumOf(""));
          }
          return proxy.answer(query);
        };
    append(10_000);
    assertSum(sumAfter(keys));
    assertEquals(2, inserts.size());
  }

  @ParameterizedTest
  @ValueSource(strings = {"", KEYS})
  void insertsThatNeverArriveLeaveNoDoubt(String keys) {
    create(keys);
    timeOut(Integer.MAX_VALUE, insert -> {});
    assertRefused("was not changed", () -> append(10_000));
    assertSum(120);
  }

  @ParameterizedTest
  @ValueSource(strings = {"", KEYS})
  void aBegunInsertIsNotRepeatedBecauseItsRowsAreAbsent(String keys) {
    create(keys);
    timeOut(1, this::readOnly);
    SfException error = assertThrows(SfException.class, () -> append(1_000));
    assertEquals(ErrorCode.OUTCOME_UNKNOWN, error.code());
    assertEquals(1, inserts.size());
  }

  @Test
  void anUpsertDoesNotUndoALaterOne() {
    create(KEYS);
    timeOut(
        1,
        insert -> {
          sql(insert);
          sql("INSERT INTO {} (ts, k, v) VALUES ('2026-01-12', 'a', 1000)");
        });
    assertEquals(
        ErrorCode.OUTCOME_UNKNOWN, assertThrows(SfException.class, () -> append(1_000)).code());
    assertEquals(1124L, sumOf(""));
  }

  @Test
  void aColumnThatCannotBeComparedFailsNoHealthyAppend() throws Exception {
    create("");
    sql("ALTER TABLE {} ADD COLUMN wide LONG128");
    append(10_000);
    assertSum(132);
  }
}

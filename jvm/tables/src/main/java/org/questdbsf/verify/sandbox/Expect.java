package org.questdbsf.verify.sandbox;

import java.util.Arrays;
import java.util.List;
import java.util.Objects;
import org.questdbsf.error.ErrorCode;
import org.questdbsf.error.SfException;
import org.questdbsf.metadata.Sql;
import org.questdbsf.net.sql.SqlFailure;
import org.questdbsf.net.sql.SqlOverHttp;
import org.questdbsf.runtime.Clock;
import org.questdbsf.runtime.Wait;

/** The comparisons of a trial. Each throws {@link Unexpected}. */
public final class Expect {
  private static final long POLL_MILLIS = 20;

  private Expect() {}

  /** Steps that the connector should refuse. */
  public interface Steps {
    void run() throws SqlFailure, InterruptedException;
  }

  /** Requires a condition. */
  public static void that(boolean holds, String expected, Object came) {
    if (!holds) {
      throw new Unexpected(expected, String.valueOf(came));
    }
  }

  /** Requires a value. */
  public static void equal(String what, Object expected, Object came) {
    if (!Objects.equals(expected, came)) {
      throw new Unexpected(what + ": " + brief(expected), brief(came));
    }
  }

  /** Requires rows in their order, and names the first that differs. */
  public static void rows(String what, List<?> expected, List<?> came) {
    int row = Arrays.mismatch(expected.toArray(), came.toArray());
    if (row >= 0) {
      throw new Unexpected(what + ": " + around(expected, row), around(came, row));
    }
  }

  private static String around(List<?> rows, int row) {
    String count = rows.size() + (rows.size() == 1 ? " row" : " rows");
    return row < rows.size()
        ? "%s, with %s as row %s".formatted(count, brief(rows.get(row)), row + 1)
        : count;
  }

  private static String brief(Object value) {
    return Sql.abbreviate(String.valueOf(value));
  }

  /** Requires that the connector refuses some steps, with one of these codes. */
  public static void refused(String what, Steps steps, ErrorCode... codes)
      throws SqlFailure, InterruptedException {
    try {
      steps.run();
    } catch (SfException e) {
      if (List.of(codes).contains(e.code())) {
        return;
      }
      throw e;
    }
    throw new Unexpected("the rejection of " + what, "success");
  }

  /** Waits for a condition, for at most {@link Sandbox#PATIENCE_MILLIS}. */
  public static void soon(String expected, SqlOverHttp.Statements<Boolean> condition)
      throws SqlFailure, InterruptedException {
    Wait wait = Wait.every(Clock.SYSTEM, POLL_MILLIS).atMost(Sandbox.PATIENCE_MILLIS);
    while (!condition.run()) {
      that(!wait.isOver(), expected, Sandbox.NOTHING_IN_TIME);
      wait.pause();
    }
  }
}

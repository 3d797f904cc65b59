package org.questdbsf.spark.write.start;

import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;
import javax.annotation.Nullable;
import org.apache.spark.sql.Dataset;
import org.apache.spark.sql.types.StructType;
import org.questdbsf.qwp.Names;
import org.questdbsf.spark.deadletter.Origin;
import org.questdbsf.spark.options.OptionRules;
import org.questdbsf.spark.options.SfOption;
import org.questdbsf.spark.options.SfOptions;
import org.questdbsf.spark.query.WritePlan;

/**
 * Keeps the writes of one micro-batch's {@code foreachBatch} from sharing row ids. Thread-safe.
 *
 * <p>Ids cannot depend on the order of the writes, which retries and threads change. So writes with
 * one {@code sender_id} have the same ids, and only a retry may bring those ids to a table again. A
 * retry has the same plan. It also follows a failure or has a {@code sender_id}, because otherwise
 * the function may mean to store the rows twice. Addresses are not compared, since two addresses
 * may lead to one server.
 */
public final class RowIdClaims {
  /** Beside the connection's options, a retry may change these. No row then gets another id. */
  private static final Set<SfOption> MAY_DIFFER =
      Set.of(
          SfOption.TABLE,
          SfOption.CONNECT_STRING,
          SfOption.COMMIT_ON,
          SfOption.CREATE_TABLE,
          SfOption.ON_ROW_ERROR,
          SfOption.DEAD_LETTER_DIR,
          SfOption.MAX_DEAD_LETTER_ROWS);

  /** A write as the user has stated it. */
  public record Write(SfOptions options, StructType schema, WritePlan plan) {
    private Optional<String> table() {
      return options.text(SfOption.TABLE).map(Names::fold);
    }

    private boolean hasSame(SfOption option, Write other) {
      return options.text(option).equals(other.options.text(option));
    }

    private boolean mayShareIdsWith(Write other) {
      return hasSame(SfOption.SENDER_ID, other)
          && (table().isEmpty() || other.table().isEmpty() || table().equals(other.table()));
    }

    @SuppressWarnings("unchecked") // the comparison of plans ignores the type of the rows
    private boolean hasRowsOf(Write other) {
      Dataset<Object> own = (Dataset<Object>) plan.rows().get().orElse(null);
      return own != null
          && schema.equals(other.schema)
          && Stream.of(SfOption.values())
              .filter(option -> option.connectKey().isEmpty() && !MAY_DIFFER.contains(option))
              .allMatch(option -> hasSame(option, other))
          && other
              .plan
              .rows()
              .get()
              .filter(rows -> own.sameSemantics((Dataset<Object>) rows))
              .isPresent();
    }
  }

  private record Claim(Write write, int failuresBefore, Set<String> attempts) {}

  public final long batch;
  private final List<Claim> claims = new ArrayList<>();
  private final Set<Thread> writing = new HashSet<>();
  private int failures;

  public RowIdClaims(long batch) {
    this.batch = batch;
  }

  /** Spark reports no failure before a write's last stage, but the thread's next write shows it. */
  public synchronized void writeBegins() {
    failures += writing.add(Thread.currentThread()) ? 0 : 1;
  }

  public synchronized void writeEnds(boolean failed) {
    failures += writing.remove(Thread.currentThread()) && failed ? 1 : 0;
  }

  /**
   * Gives a write its ids, just before its tasks start. A write that fails earlier has used none.
   *
   * @param letters null if the write has no directory for dead letters
   * @return the {@link Origin#write} of each earlier attempt of this write
   * @throws org.questdbsf.error.SfException CONFIG_CONFLICT if another write may have those ids
   */
  public synchronized Set<String> claim(Write write, @Nullable Origin letters) {
    Set<String> attempts = new HashSet<>();
    for (Claim earlier : claims) {
      if (!write.mayShareIdsWith(earlier.write)) {
        continue;
      }
      boolean mayRetry =
          write.options.isSet(SfOption.SENDER_ID) || failures > earlier.failuresBefore;
      if (!mayRetry || !write.hasRowsOf(earlier.write)) {
        writeEnds(false); // or the refusal would make the next attempt a retry
        throw OptionRules.conflict(
            "exactly_once=on cannot distinguish this write to %s from an earlier write to %s in micro-batch %s, so their rows could replace each other. This write has stored nothing. If it is another write, give it a sender_id of its own, for example sender_id=%s_%s. Leave the earlier write unchanged, or its rows will be duplicated. If it is a retry, restart the stream instead; `questdb-sf manual streaming-writes` says which retries work."
                .formatted(
                    write.options.target(),
                    earlier.write.options.target(),
                    batch,
                    write.options.text(SfOption.SENDER_ID).orElse("write"),
                    claims.size() + 1));
      }
      attempts.addAll(earlier.attempts);
    }
    Set<String> retried = Set.copyOf(attempts);
    if (letters != null) {
      attempts.add(letters.write());
    }
    claims.removeIf(earlier -> write.mayShareIdsWith(earlier.write));
    claims.add(new Claim(write, failures, attempts));
    return retried;
  }
}

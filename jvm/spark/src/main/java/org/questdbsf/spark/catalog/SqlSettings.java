package org.questdbsf.spark.catalog;

import java.util.Set;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import org.apache.spark.sql.SparkSession;
import org.apache.spark.sql.connector.write.BatchWrite;
import org.apache.spark.sql.connector.write.DataWriterFactory;
import org.apache.spark.sql.connector.write.PhysicalWriteInfo;
import org.apache.spark.sql.connector.write.WriterCommitMessage;
import org.questdbsf.error.AdvisedSettings;
import org.questdbsf.error.SfException;
import org.questdbsf.spark.error.SinkException;
import org.questdbsf.spark.internals.Answer;
import org.questdbsf.spark.options.SfOption;
import org.questdbsf.spark.query.PlanLookup;

/**
 * Adds the {@code SET} statement to an error with {@link AdvisedSettings}, which must be among the
 * {@code SessionChoices}, since a statement in SQL takes no options. As a write, it covers the
 * errors of its start and commit.
 */
public final class SqlSettings implements BatchWrite {
  /** A new entry must not replace those that the catalog has. */
  private static final Set<String> LISTS =
      Set.of(SfOption.ALLOW.key(), SfOption.COLUMN_TYPES.key());

  private final String catalog;
  private final BatchWrite write;

  /** Starts a write of a catalog. */
  SqlSettings(String catalog, Supplier<BatchWrite> start) {
    this.catalog = catalog;
    try {
      write = start.get();
    } catch (RuntimeException e) {
      throw isInSql() ? withStatements(catalog, e) : e;
    }
  }

  /** Runs a change that has no options in any API, such as a DELETE. */
  public static void around(String catalog, Runnable change) {
    try {
      change.run();
    } catch (RuntimeException e) {
      throw withStatements(catalog, e);
    }
  }

  /** Only the first advice gets statements, because any other is an alternative to it. */
  public static RuntimeException withStatements(String catalog, RuntimeException thrown) {
    if (!(thrown instanceof SinkException ofSink)) {
      return thrown;
    }
    SfException error = ofSink.error();
    AdvisedSettings advised = AdvisedSettings.in(error).orElse(null);
    // Users copy all that follows these words, so nothing may come after such a statement.
    boolean endsInStatement = error.detail().contains(" run: ");
    if (advised == null || endsInStatement) {
      return thrown;
    }
    String statements =
        advised.values().entrySet().stream()
            .map(one -> statement(catalog, one.getKey(), one.getValue()))
            .collect(Collectors.joining("; "));
    int generic = error.detail().lastIndexOf(advised.genericSql());
    String problem = generic < 0 ? error.detail() : error.detail().substring(0, generic);
    String text =
        "%s In SQL, such an option applies to all tables until you RESET it, and is set with: %s"
            .formatted(problem, statements);
    SfException longer = error.restated(text);
    longer.setStackTrace(error.getStackTrace());
    return longer.detail().endsWith(statements) ? SinkException.of(longer) : thrown; // or cut
  }

  private static boolean isInSql() {
    return PlanLookup.isInsertInSql() || PlanLookup.isSql() == Answer.YES;
  }

  private static String statement(String catalog, String option, String value) {
    String key = "spark.sql.catalog.%s.%s".formatted(catalog, option);
    String old = LISTS.contains(option) ? SparkSession.active().conf().get(key, "") : "";
    return "SET %s=%s".formatted(key, old.isBlank() ? value : old + "," + value);
  }

  @Override
  public DataWriterFactory createBatchWriterFactory(PhysicalWriteInfo info) {
    return write.createBatchWriterFactory(info);
  }

  @Override
  public boolean useCommitCoordinator() {
    return write.useCommitCoordinator();
  }

  @Override
  public void onDataWriterCommit(WriterCommitMessage message) {
    write.onDataWriterCommit(message);
  }

  @Override
  public void commit(WriterCommitMessage[] messages) {
    try {
      write.commit(messages);
    } catch (RuntimeException e) {
      throw isInSql() ? withStatements(catalog, e) : e;
    }
  }

  @Override
  public void abort(WriterCommitMessage[] messages) {
    write.abort(messages);
  }

  @Override
  public String toString() {
    return write.toString();
  }
}

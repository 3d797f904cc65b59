package org.questdbsf.spark.catalog;

import java.util.Set;
import java.util.function.Supplier;
import java.util.regex.MatchResult;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.apache.spark.sql.SparkSession;
import org.apache.spark.sql.connector.write.BatchWrite;
import org.apache.spark.sql.connector.write.DataWriterFactory;
import org.apache.spark.sql.connector.write.PhysicalWriteInfo;
import org.apache.spark.sql.connector.write.WriterCommitMessage;
import org.questdbsf.error.SfException;
import org.questdbsf.spark.driver.SinkException;
import org.questdbsf.spark.internals.Answer;
import org.questdbsf.spark.internals.PlanLookup;
import org.questdbsf.spark.options.SfOption;

/**
 * Adds the {@code SET} statement to an error that advises one of the {@link SessionChoices}, since
 * a statement in SQL takes no options. As a write, it covers the errors of its start and commit.
 */
public final class SqlSettings implements BatchWrite {
  private static final String ONE =
      "(%s)=(?:'([^']*)'|([\\w/]+))".formatted(String.join("|", SessionChoices.KEYS));
  private static final Pattern SETTING = Pattern.compile(ONE);
  private static final Pattern ADVICE = Pattern.compile("[Ss]et %1$s( and %1$s)*".formatted(ONE));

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
    Matcher advice = ADVICE.matcher(error.detail());
    boolean endsInStatement = error.detail().contains(" run: ");
    if (endsInStatement || !advice.find()) {
      return thrown;
    }
    Stream<MatchResult> settings = SETTING.matcher(advice.group()).results();
    String statements =
        settings.map(one -> statement(catalog, one)).collect(Collectors.joining("; "));
    // An error that CREATE TABLE AS can also get has a statement without the catalog's name.
    String problem = error.detail().replaceFirst(" In SQL, first run SET .*", "");
    String text =
        "%s In SQL, such an option applies to all tables until you RESET it, and is set with: %s"
            .formatted(problem, statements);
    SfException longer = new SfException(error.code(), text, error.getCause());
    longer.setStackTrace(error.getStackTrace());
    return longer.detail().endsWith(statements) ? SinkException.of(longer) : thrown; // or cut
  }

  private static boolean isInSql() {
    return PlanLookup.isInsertInSql() || PlanLookup.isSql() == Answer.YES;
  }

  private static String statement(String catalog, MatchResult setting) {
    String key = "spark.sql.catalog.%s.%s".formatted(catalog, setting.group(1));
    String value = setting.group(2) == null ? setting.group(3) : setting.group(2);
    String old = LISTS.contains(setting.group(1)) ? SparkSession.active().conf().get(key, "") : "";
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

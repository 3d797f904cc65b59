package org.questdbsf.verify.sandbox;

import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Optional;
import java.util.function.Predicate;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import org.questdbsf.metadata.RecordedTypes;
import org.questdbsf.metadata.Sql;
import org.questdbsf.net.sql.SqlFailure;
import org.questdbsf.reject.Category;

/**
 * The statements that a server has refused during a trial. Thread-safe.
 *
 * <p>The connector does without many statements and only loses a guard, so the right rows alone do
 * not show that a feature works. The optional parts of a table lookup come with every feature, and
 * count only for the trials that are about them.
 */
public final class RefusalLog {
  private static final Pattern QUERY = Pattern.compile("SELECT|SHOW|EXPLAIN|WITH");
  private static final Pattern LOOKUP = Pattern.compile("^SELECT 0,\\S|" + RecordedTypes.TABLE);
  private static final Pattern FUNCTION =
      Pattern.compile("(?:FROM|JOIN)[ (]+(?!long_sequence)([a-z_.]+)\\(");
  private static final Pattern DENIAL =
      Pattern.compile("(?i)(access|permission) denied|HTTP 403|SECURITY_ERROR|AUTH_FAILED");

  /** The grants that have the name of their statement or clause. */
  private static final Pattern GRANT =
      Pattern.compile(
          "(CREATE|DROP|RENAME|TRUNCATE|REFRESH) (TABLE|VIEW|MATERIALIZED"
              + " VIEW)|INSERT|(ADD|DROP|RENAME) COLUMN|(DROP|CONVERT|DETACH) PARTITION|DEDUP"
              + " (EN|DIS)ABLE|RESUME WAL");

  private final Map<String, SqlFailure> refused = new LinkedHashMap<>();
  private boolean countsLookups;

  synchronized void add(String statement, SqlFailure failure) {
    boolean lacksLiveViews = failure.isUnknownFunction() && statement.contains("live_views()");
    if (failure.httpStatus() != 0 && !failure.isTableMissing() && !lacksLiveViews) {
      refused.put(statement, failure);
    }
  }

  /** Leaves out a refusal that says nothing about the feature. */
  public synchronized void forget(String statement) {
    refused.remove(statement);
  }

  /** Makes each part of a table lookup count for this trial. */
  public synchronized void countLookups() {
    countsLookups = true;
  }

  private synchronized Map<String, SqlFailure> counted() {
    Map<String, SqlFailure> counted = new LinkedHashMap<>(refused);
    counted.keySet().removeIf(statement -> !countsLookups && LOOKUP.matcher(statement).find());
    return counted;
  }

  /**
   * Throws if a statement was denied, or if a query is refused again. A busy server is no fault.
   */
  public void requireNone(Sandbox box) throws InterruptedException {
    for (Map.Entry<String, SqlFailure> one : counted().entrySet()) {
      String expected = "a result for each of the connector's statements";
      Expect.that(!isDenial(one.getValue()), expected, one.getValue().describe());
      try {
        if (QUERY.matcher(one.getKey()).lookingAt()) {
          box.query(one.getKey());
        }
      } catch (SqlFailure e) {
        Expect.that(e.isTableMissing(), expected, e.describe());
      }
    }
  }

  static boolean isDenial(SqlFailure failure) {
    return failure.isDenied() || DENIAL.matcher(failure.describe()).find();
  }

  /** Names the refused statement that may explain what came; empty if there is none. */
  public synchronized String hint(String came) {
    Optional<String> quoted =
        last(refused, failure -> came.contains(String.valueOf(failure.serverMessage())));
    if (quoted.isPresent()) {
      return " (the statement was " + summary(quoted.get()) + ")";
    }
    return last(counted(), failure -> true)
        .map(statement ->
            " (the server had rejected %s with %s)"
                .formatted(summary(statement), refused.get(statement).describe()))
        .orElse("");
  }

  /** The grant whose lack explains what came, if any. */
  public synchronized Optional<String> missingGrant(String came) {
    Optional<String> denied = last(counted(), RefusalLog::isDenial).map(RefusalLog::grantFor);
    if (denied.isPresent() || !DENIAL.matcher(came).find()) {
      return denied;
    }
    if (came.contains(Category.SECURITY_ERROR.name())) {
      return Optional.of("INSERT and ADD COLUMN, on a server that is not read-only");
    }
    return last(refused, RefusalLog::isDenial)
        .map(RefusalLog::grantFor)
        .or(() -> Optional.of("HTTP and SELECT, with access to /read/v1 and /write/v4"));
  }

  /** The server's text for the {@link #missingGrant}. */
  public synchronized String denial(String came) {
    return last(counted(), RefusalLog::isDenial)
        .map(statement -> refused.get(statement).describe())
        .orElse(came);
  }

  /** A refused lookup is split and asked again, so the last statement is the most precise. */
  private static Optional<String> last(Map<String, SqlFailure> among, Predicate<SqlFailure> test) {
    return among.keySet().stream()
        .filter(statement -> test.test(among.get(statement)))
        .reduce((earlier, later) -> later);
  }

  private static String grantFor(String statement) {
    if (statement.contains("FROM " + RecordedTypes.TABLE)) {
      return "SELECT ON " + RecordedTypes.TABLE;
    } else if (QUERY.matcher(statement).lookingAt()) {
      return "SELECT, with permission to run " + summary(statement);
    }
    Matcher grant = GRANT.matcher(statement);
    return grant.find() ? grant.group() : "permission to run " + summary(statement);
  }

  private static String summary(String statement) {
    String functions =
        FUNCTION
            .matcher(statement)
            .results()
            .map(found -> found.group(1) + "()")
            .distinct()
            .collect(Collectors.joining(", "));
    boolean readsFunctions = QUERY.matcher(statement).lookingAt() && !functions.isEmpty();
    return readsFunctions ? "a query of " + functions : Sql.abbreviate(statement);
  }
}

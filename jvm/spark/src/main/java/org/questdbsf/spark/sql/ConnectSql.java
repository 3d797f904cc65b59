package org.questdbsf.spark.sql;

import java.util.HashMap;
import java.util.Map;
import org.apache.spark.sql.SparkSession;
import org.questdbsf.error.ErrorCode;
import org.questdbsf.error.SfException;
import org.questdbsf.net.sql.JsonReader;

/**
 * Runs a statement for a Python client of Spark Connect, which calls this by {@code reflect}.
 *
 * <p>The request is a setting of the session instead of an argument. So no plan shows its secrets,
 * and it can be taken only once, however often Spark evaluates the call or the client repeats it.
 */
public final class ConnectSql {
  /** Spark redacts settings with this word. Python has the same prefix. */
  private static final String REQUESTS = "spark.questdb.secret.";

  private ConnectSql() {}

  /**
   * Runs the request {@code {"sql": ..., "options": {...}}}, and leaves the result in a temporary
   * view of the request's name. Returns the error's message, or an empty text.
   */
  public static String problem(String name) throws JsonReader.MalformedJsonException {
    SparkSession spark = SparkSession.active();
    String json;
    synchronized (ConnectSql.class) {
      json = spark.conf().get(REQUESTS + name, "");
      spark.conf().unset(REQUESTS + name);
    }
    if (json.isEmpty()) {
      return ErrorCode.OUTCOME_UNKNOWN
          + ": Spark Connect repeated the call, and the statement was not sent again. Check whether"
          + " it took effect before you run it again.";
    }
    Map<?, ?> request = (Map<?, ?>) JsonReader.read(json);
    Map<String, String> options = new HashMap<>();
    ((Map<?, ?>) request.get("options")).forEach((k, v) -> options.put((String) k, (String) v));
    try {
      SfSql.execute(spark, (String) request.get("sql"), options).createOrReplaceTempView(name);
      return "";
    } catch (SfException e) {
      return e.getMessage();
    }
  }
}

package org.questdbsf.spark.driver;

import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.databind.ObjectMapper;
import org.apache.spark.sql.SparkSession;
import org.apache.spark.sql.streaming.StreamingQueryListener;
import org.questdbsf.spark.report.SfEvent;

/** Listens for the end of a query and its cause, which Spark does not pass to the sink. */
public final class QueryEndListener extends StreamingQueryListener {
  private static final ObjectMapper JSON = new ObjectMapper();

  private final SparkSession session;
  private final String queryId;
  private final DriverLedger ledger;

  public QueryEndListener(SparkSession session, String queryId, DriverLedger ledger) {
    this.session = session;
    this.queryId = queryId;
    this.ledger = ledger;
  }

  public void listen() {
    session.streams().addListener(this);
  }

  @Override
  public void onQueryStarted(QueryStartedEvent event) {}

  @Override
  public void onQueryProgress(QueryProgressEvent event) {}

  @Override
  public void onQueryTerminated(QueryTerminatedEvent event) {
    if (event.id().toString().equals(queryId)) {
      String trace = trace(event.json());
      if (trace.isEmpty()) {
        QueryRegistry.end(queryId, ledger, "stopped");
      } else {
        QueryRegistry.end(queryId, ledger, SfEvent.Kind.FAILED, FailureCause.of(trace), null);
      }
      session.streams().removeListener(this);
    }
  }

  /**
   * The stack trace in the event's JSON, empty if the query was stopped. The event's own accessor
   * returns a Scala class, which would tie the jar to one Scala version.
   */
  static String trace(String json) {
    try {
      String trace = JSON.readTree(json).path("exception").asText("");
      return trace.equals("null") ? "" : trace.strip();
    } catch (JsonProcessingException e) {
      return "ended for a reason that Spark does not tell: " + e.getOriginalMessage();
    }
  }
}

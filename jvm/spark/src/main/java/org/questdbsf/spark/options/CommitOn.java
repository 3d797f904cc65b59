package org.questdbsf.spark.options;

/** When a task commits, and where its rows wait until the server has them. */
public enum CommitOn {
  ACK(
      "a task commits when the server has acknowledged all its rows; until then they are buffered"
          + " in memory, and recovery relies on Spark's checkpoint",
      "a QuestDB outage (the batch waits) and a lost task, executor or driver (Spark resends them)",
      "the loss of data that the server acknowledged but had not yet flushed"),
  STORE(
      "a task commits when its rows are in the local slot, and recovery relies on that slot",
      "a QuestDB outage (writes continue up to sf_max_total_bytes) and a lost task,"
          + " executor process or driver",
      "the loss of an executor's disk before its slots are drained"),
  DURABLE(
      "a task commits when the server has acknowledged all its rows as durable; until then they are"
          + " buffered in memory, and recovery relies on Spark's checkpoint",
      "an outage or a power cut of QuestDB, the loss of its host if they are replicated, and a lost"
          + " task, executor or driver (Spark resends them)",
      "the loss of the server's object store, or with request_durable_ack=local of its disk");

  private final String meaning;
  private final String survives;
  private final String notSurvived;

  CommitOn(String meaning, String survives, String notSurvived) {
    this.meaning = meaning;
    this.survives = survives;
    this.notSurvived = notSurvived;
  }

  /** The option value as users write it. */
  public String text() {
    return name().toLowerCase(java.util.Locale.ROOT);
  }

  /** One sentence on when a task commits. */
  String meaning() {
    return meaning;
  }

  /** One line for the log at start. */
  public String describe() {
    return "commit_on=%s: %s. Rows survive %s. They do not survive %s."
        .formatted(text(), meaning, survives, notSurvived);
  }

  /** Whether rows wait in slots on disk. */
  public boolean onDisk() {
    return this == STORE;
  }
}

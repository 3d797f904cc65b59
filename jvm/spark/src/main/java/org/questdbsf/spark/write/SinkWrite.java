package org.questdbsf.spark.write;

import org.apache.spark.sql.connector.write.Write;

/** A write whose tasks can check the shuffle that Spark was asked for. */
public interface SinkWrite extends Write {
  /** Tells the write how its rows will arrive. Call this while the query is planned. */
  void expect(Arrangement rows);
}

/**
 * Runs QuestDB's own SQL from Spark. {@link org.questdbsf.spark.sql.SfSql} is the entry point,
 * {@code SessionServer} finds the connection settings, and {@code ResultFrame} makes the DataFrame.
 * {@code CancellableSql} serves Python, and {@code ConnectSql} its clients of Spark Connect.
 *
 * <p>Must not depend on: anything that only writes use.
 */
@org.questdbsf.Internal
package org.questdbsf.spark.sql;

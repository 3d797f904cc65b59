package org.questdbsf.testserver;

/**
 * Refuses messages with an error reply, without applying them.
 *
 * @param status status byte, for example 0x03 SCHEMA_MISMATCH, 0x09 WRITE_ERROR
 * @param message the error text, truncated to 1024 bytes
 * @param table match only messages for this table, or null for all
 * @param afterMessages how many matching messages to accept first, counted across the port's
 *     connections since the rule was set
 * @param times how many messages to refuse, or null for no limit
 */
public record NackRule(
    int status, String message, String table, long afterMessages, Integer times) {

  /** Refuses every message from now on. */
  public static NackRule always(int status, String message) {
    return new NackRule(status, message, null, 0, null);
  }

  /** Refuses the next message only. */
  public static NackRule once(int status, String message) {
    return new NackRule(status, message, null, 0, 1);
  }
}

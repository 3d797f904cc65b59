package org.questdbsf.net.ws;

import java.util.List;

/** A message from the server (docs/internals/protocol.md, "Replies"). */
// Without a list, the order of these in the class file would depend on the build tool.
public sealed interface ServerReply
    permits ServerReply.Ok, ServerReply.DurableAck, ServerReply.Nack {

  /**
   * All frames of this connection up to {@code sequence} are in the server's WAL: cumulative.
   *
   * @param sequence index of a frame on this connection, from 0; the connection refuses one that
   *     was not sent
   * @param tables the tables written since the last one, with their transactions
   */
  record Ok(long sequence, List<TableTxn> tables) implements ServerReply {}

  /**
   * A durable acknowledgement, cumulative per table.
   *
   * @param tables highest durable transaction of each table named
   * @param local whether it is only on the server's disk, and not replicated
   */
  record DurableAck(boolean local, List<TableTxn> tables) implements ServerReply {}

  /**
   * The server refused frame {@code sequence} and ignored all later ones.
   *
   * @param status the status byte, 0 to 255
   * @param sequence index of the refused frame on this connection; says nothing about earlier ones
   * @param rawMessage the server's raw text, for classification and never for display; may be empty
   * @param message the same text, sanitized for display
   */
  record Nack(int status, long sequence, String rawMessage, String message)
      implements ServerReply {}

  /**
   * A table and one of its sequencer transactions, as in the server's acknowledgements.
   *
   * @param table name as the server writes it
   * @param seqTxn transaction in the table's WAL
   */
  record TableTxn(String table, long seqTxn) {}
}

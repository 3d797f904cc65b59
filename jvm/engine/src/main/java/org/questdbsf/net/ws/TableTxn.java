package org.questdbsf.net.ws;

/**
 * A table and one of its sequencer transactions, as in the server's acknowledgements.
 *
 * @param table name as the server writes it
 * @param seqTxn transaction in the table's WAL
 */
public record TableTxn(String table, long seqTxn) {}

/**
 * A test fixture: our own QWP endpoint in front of a real, embedded QuestDB 9.3.4.
 *
 * <p>The latest QuestDB in a package registry has storage, WAL, DEDUP and SQL, but no QWP. This
 * package therefore decodes QWP itself and writes the rows to real WAL tables, which tests check
 * with SQL. That verifies the rows but not the protocol, because this decoder and our encoder share
 * one interpretation of it. The released QuestDB client verifies the protocol: it must work against
 * this server. This is not QuestDB 10 and is not for production.
 *
 * <p>Reading order: {@link org.questdbsf.testserver.TestServer} (entry point), {@code QuestDb} (the
 * database), {@code Front} and {@code HttpGate} (upgrades, control requests, proxying), {@code
 * QwpHandler} (WebSocket frames), {@code Session} (ordering, acks, faults), {@code MessageApplier},
 * {@code ConnectionTables} (writers that outlive their tables), {@code TableMaker} and {@code
 * BlockWriter} (WAL writes), {@code CellWriters} and {@code TypeRefusals} (type conversion), {@link
 * org.questdbsf.testserver.Script} (fault injection), {@code CounterFile}. For {@code /read/v1}:
 * {@code ReadHandler} (the client's frames), {@code ReadQuery} (credit, time limit, faults), {@code
 * ResultBatches} and {@code ResultColumn} (encoding). {@code Main} and {@code Host} run it as a
 * process.
 *
 * <p>It mimics QuestDB 10.2, or on request 10.1 or 10.0, including the cases that lose acknowledged
 * rows ({@link org.questdbsf.testserver.Release}). docs/internals/development.md lists the cases in
 * which it is stricter.
 *
 * <p>Must not depend on: {@code slot}, {@code net}'s connections or {@code sender}, because a
 * server that shares the client's transport code proves less. Only {@code qwp} (decoder) and {@code
 * net.sql.JsonReader} are used.
 */
@org.questdbsf.Internal
package org.questdbsf.testserver;

/**
 * The parts of QuestDB's WebSocket ingest format that writers and readers share: column types
 * ({@link org.questdbsf.qwp.QwpType}), limits ({@link org.questdbsf.qwp.QwpLimits}), the message
 * header ({@link org.questdbsf.qwp.MessageHeader}), the rules for names ({@link
 * org.questdbsf.qwp.Names}), and how numbers and text are laid out ({@code LittleEndian}, {@code
 * Varint}, {@code Utf8}).
 *
 * <p>{@code qwp.encode} writes messages, {@code qwp.frame} reads stored ones, and {@code
 * qwp.result} has those of a query.
 *
 * <p>No disk, no network, no threads. May depend on: {@code error}.
 */
@org.questdbsf.Internal
package org.questdbsf.qwp;

/**
 * What servers say about their tables, for reading and writing alike.
 *
 * <p>{@link org.questdbsf.metadata.Sql} quotes names and text. {@link
 * org.questdbsf.metadata.TableCache} is the only way to a {@link org.questdbsf.metadata.TableState}
 * and the {@link org.questdbsf.metadata.ServerRelease}. A {@code TableLookup} asks for what its
 * {@code CacheState} lack, in a {@code UnionQuery}, paced by {@code LookupPacer}. {@code TableLog}
 * tells whether a change of columns is still to be applied. {@link
 * org.questdbsf.metadata.ServerTables} asks the first server that answers, and {@link
 * org.questdbsf.metadata.ServerLimits} for its limits. {@link org.questdbsf.metadata.RecordedTypes}
 * keeps the Spark types of columns in the database, as {@code RecordedEntries}; {@code
 * RecordedRebase} and {@code RecordedView} find those that a table inherits, and {@link
 * org.questdbsf.metadata.QueryTypes} those that a query passes through. {@link
 * org.questdbsf.metadata.HiddenTime} names the column that reads hide, and {@link
 * org.questdbsf.metadata.KafkaKeys} the keys of a table that is filled from Kafka.
 *
 * <p>{@link org.questdbsf.metadata.WalMetadata} has all SQL over the server's WAL metadata, for
 * every module. {@link org.questdbsf.metadata.WalWait} is the one wait for a WAL, up to a {@link
 * org.questdbsf.metadata.WalGoal}. {@link org.questdbsf.metadata.TableFloors} remembers the
 * transaction that a statement must see.
 *
 * <p>May depend on: {@code error}, {@code lexer}, {@code net}, {@code net.sql}, {@code qwp}, {@code
 * runtime}.
 */
@org.questdbsf.Internal
package org.questdbsf.metadata;

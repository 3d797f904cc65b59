/**
 * What servers say about their tables, for reading and writing alike.
 *
 * <p>{@link org.questdbsf.metadata.Sql} quotes names and text. {@link
 * org.questdbsf.metadata.TableEntry} and {@link org.questdbsf.metadata.TableColumns} ask one
 * server. {@link org.questdbsf.metadata.ServerTables} asks the first server that answers, and
 * returns a {@link org.questdbsf.metadata.TableDescription}. {@link
 * org.questdbsf.metadata.RecordedTypes} keeps the Spark types of time columns in the database.
 * {@link org.questdbsf.metadata.HiddenTime} names the column that reads hide.
 *
 * <p>May depend on: {@code error}, {@code net}, {@code net.sql}, {@code qwp}, {@code runtime}.
 */
@org.questdbsf.Internal
package org.questdbsf.metadata;

/**
 * Replaces all rows of a table. Read {@link org.questdbsf.overwrite.TableOverwrite} first, then
 * {@code StagingTables} and {@code TableSwap}.
 *
 * <p>May depend on: {@code metadata}, {@code net}, {@code net.sql}, {@code qwp}, {@code error},
 * {@code runtime}.
 */
@org.questdbsf.Internal
package org.questdbsf.overwrite;

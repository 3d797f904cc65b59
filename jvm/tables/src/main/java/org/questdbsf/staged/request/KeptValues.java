package org.questdbsf.staged.request;

import java.util.List;

/**
 * The stored values that an append must not erase, because its rows lack their columns.
 *
 * @param conditions in QuestDB's SQL; a row has such a value if it matches any of them
 * @param columns names the columns and their table, and continues "the" in a message
 * @param advice the fix, in whole sentences
 * @param atomic false if the append is staged only for this check, and so may take several
 *     transactions
 */
public record KeptValues(List<String> conditions, String columns, String advice, boolean atomic) {
  public static final KeptValues NONE = new KeptValues(List.of(), "", "", /* atomic= */ true);
}

package org.questdbsf.spark;

import static org.questdbsf.spark.ReferencePages.anchor;
import static org.questdbsf.spark.ReferencePages.code;
import static org.questdbsf.spark.ReferencePages.linked;
import static org.questdbsf.spark.ReferencePages.row;

import java.util.Map;
import org.questdbsf.error.WarningCode;

/** Generates {@code warnings.md} from {@link WarningCode}. */
final class WarningsPage {
  /** The headings, by the first code below each. */
  private static final Map<WarningCode, String> GROUPS =
      Map.of(
          WarningCode.OPTION_IGNORED,
          "Configuration",
          WarningCode.NO_DEDUP_KEYS,
          "Duplicates and deduplication keys",
          WarningCode.SERVER_TIMESTAMP_USED,
          "Timestamps and types",
          WarningCode.NEW_JSON_FIELDS,
          "Messages and the dead-letter queue",
          WarningCode.DATA_LOSS,
          "Delivery",
          WarningCode.CHANGES_PENDING,
          "Reads and statements",
          WarningCode.OVERWRITE_UNFINISHED,
          "Overwrites and deletes",
          WarningCode.VIEW_INVALID,
          "Materialized views",
          WarningCode.SPARK_HOOK_FAILED,
          "The process, Python and Sender");

  private WarningsPage() {}

  static String text() {
    StringBuilder page = new StringBuilder("# Warnings\n\n").append(ReferencePages.NOTE);
    page.append(
        """
        Every warning has a code, whose meaning never changes. A log line begins with it, as in
        `[NO_DEDUP_KEYS]`, and a Python warning ends with it. Events and the QuestDB tab have it as
        `warning_code`. Log lines that only report progress or a retry have no code.

        To turn off a warning that you accept, list its code in
        [`ignore_warnings`](monitoring.md#ignore-a-warning). You cannot ignore a warning of missing
        rows, or one that belongs to no read or write.
        """);
    for (WarningCode code : WarningCode.values()) {
      if (GROUPS.containsKey(code)) {
        page.append("\n## ").append(GROUPS.get(code)).append("\n\n");
        page.append("| Code | Cause | Fix | Can be ignored |\n|---|---|---|---|\n");
      }
      row(
          page,
          code(code.name()) + anchor(code.name()),
          code.cause(),
          linked(code.fix()),
          code.isIgnorable() ? "yes" : "no");
    }
    return page.toString();
  }
}

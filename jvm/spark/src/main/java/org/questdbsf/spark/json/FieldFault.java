package org.questdbsf.spark.json;

import java.util.List;
import org.questdbsf.error.ErrorCode;
import org.questdbsf.error.SfException;

/** The fault of one field of a message. */
final class FieldFault extends SfException {
  private static final long serialVersionUID = 1L;

  private final String[] path;

  FieldFault(List<String> path, String fault) {
    super(ErrorCode.VALUE_INVALID, fault);
    this.path = path.toArray(String[]::new);
  }

  /** The names that lead to the field, as {@code json_schema} spells them. */
  List<String> path() {
    return List.of(path);
  }
}

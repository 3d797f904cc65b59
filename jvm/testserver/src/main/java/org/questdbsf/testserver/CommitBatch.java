package org.questdbsf.testserver;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.questdbsf.qwp.decode.DecodedTable;
import org.questdbsf.qwp.decode.QwpMessage;

/** Consecutive messages that wait to share one commit for each table. Not thread-safe. */
final class CommitBatch {
  private final List<QwpMessage> messages = new ArrayList<>();
  private final Map<String, List<String>> schemas = new HashMap<>();
  private long rows;
  private long bytes;

  /** A batch fits the receive buffer, forces no commit, and has one schema for each table. */
  boolean takes(QwpMessage message, int length, Script script) {
    return !message.deferred()
        && bytes + length <= script.maxBatchBytes()
        && rows + Tally.of(message).rows() < script.maxUncommittedRows()
        && message.tables().stream().allMatch(this::keepsSchema);
  }

  void add(QwpMessage message, int length) {
    messages.add(message);
    message.tables().forEach(block -> schemas.put(block.name(), schemaOf(block)));
    rows += Tally.of(message).rows();
    bytes += length;
  }

  List<QwpMessage> messages() {
    return messages;
  }

  private boolean keepsSchema(DecodedTable block) {
    List<String> before = schemas.get(block.name());
    return before == null || before.equals(schemaOf(block));
  }

  private static List<String> schemaOf(DecodedTable block) {
    return block.columns().stream().map(column -> column.type() + " " + column.name()).toList();
  }
}

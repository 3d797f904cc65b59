package org.questdbsf.qwp.frame;

import static org.questdbsf.qwp.frame.FrameInput.require;

import java.util.ArrayList;
import java.util.List;
import org.questdbsf.qwp.QwpLimits;
import org.questdbsf.qwp.QwpType;

/**
 * One table block of a message.
 *
 * @param dataAt where the names and types of its columns end, in the message's array
 */
public record StoredTable(String name, int rows, List<StoredColumn> columns, int dataAt) {
  /** Reads past a block of a message with these flags. */
  static StoredTable read(FrameInput in, int flags) {
    String name = in.text();
    int rows = in.varint();
    require(!name.isEmpty() && rows <= QwpLimits.MAX_ROWS);
    String[] names = new String[in.count()];
    QwpType[] types = new QwpType[names.length];
    for (int i = 0; i < names.length; i++) {
      names[i] = in.text();
      types[i] = QwpType.ofCode(in.u8());
      require(types[i] != null);
    }
    int dataAt = in.at;
    List<StoredColumn> columns = new ArrayList<>();
    for (int i = 0; i < names.length; i++) {
      columns.add(new StoredColumn(names[i], types[i], rows, in, flags));
    }
    return new StoredTable(name, rows, columns, dataAt);
  }
}

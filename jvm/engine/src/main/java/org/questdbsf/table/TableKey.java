package org.questdbsf.table;

import java.util.Locale;
import org.questdbsf.net.Endpoint;

/** A table on a server, as a map key. The name is converted to lower case. */
record TableKey(Endpoint endpoint, String table) {
  TableKey {
    table = table.toLowerCase(Locale.ROOT);
  }
}

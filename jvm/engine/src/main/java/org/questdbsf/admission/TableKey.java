package org.questdbsf.admission;

import org.questdbsf.net.Endpoint;
import org.questdbsf.qwp.Names;

/** A table on a server, as a map key. The name is converted to lower case. */
record TableKey(Endpoint endpoint, String table) {
  TableKey {
    table = Names.fold(table);
  }
}

package org.questdbsf.spark.driver;

import java.util.Collection;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import org.questdbsf.admission.Receipts.Receipt;
import org.questdbsf.net.Endpoint;
import org.questdbsf.qwp.Names;

/**
 * The tables that a run has written to most recently, and the hosts that took its rows.
 * Thread-safe.
 */
final class WrittenTables {
  private static final int MOST = 10_000;

  private final Set<String> tables = new LinkedHashSet<>();
  private final Set<Endpoint> hosts = new LinkedHashSet<>();

  synchronized void add(Collection<String> names) {
    for (String name : names) {
      tables.remove(Names.fold(name));
      tables.add(Names.fold(name));
      if (tables.size() > MOST) {
        tables.remove(tables.iterator().next());
      }
    }
  }

  synchronized void acknowledged(List<Receipt> receipts) {
    receipts.forEach(receipt -> hosts.add(receipt.host()));
    add(receipts.stream().map(Receipt::table).distinct().toList());
  }

  /** In lower case. */
  synchronized Set<String> tables() {
    return Set.copyOf(tables);
  }

  synchronized Set<Endpoint> hosts() {
    return Set.copyOf(hosts);
  }
}

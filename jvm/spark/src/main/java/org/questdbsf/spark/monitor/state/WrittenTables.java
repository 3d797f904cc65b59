package org.questdbsf.spark.monitor.state;

import java.util.Collection;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import javax.annotation.Nullable;
import org.questdbsf.net.ConnectSettings;
import org.questdbsf.net.Credentials;
import org.questdbsf.net.Endpoint;
import org.questdbsf.qwp.Names;

/**
 * Collects which tables were written, by server address and login. {@link org.questdbsf.spark
 * await_visible} asks the servers about these tables.
 */
public final class WrittenTables {
  /** Beyond so many tables of a server, the wait covers all tables there. */
  private static final int MAX_TABLES = 10_000;

  /**
   * Bounds the logins of one address, since a job may get a new token for each write. Beyond the
   * limit, the oldest login's tables move to the newest.
   */
  private static final int MAX_LOGINS = 64;

  /** Stands for all tables. No table has this name. */
  private static final String ALL = "*";

  /**
   * The tables that one login has written behind one {@code addr} option, which may name several
   * hosts.
   *
   * @param hosts those of the address that have acknowledged rows; empty if none is known
   * @param tables in lower case
   */
  public record OnServer(ConnectSettings login, Set<Endpoint> hosts, Set<String> tables) {
    public boolean covers(String table) {
      return tables.contains(ALL) || tables.contains(Names.fold(table));
    }
  }

  private record Key(List<Endpoint> addr, Credentials login) {}

  /** The oldest login first. The sets of these entries change, so only copies are handed out. */
  private final Map<Key, OnServer> servers = new LinkedHashMap<>();

  void add(ConnectSettings login, Collection<Endpoint> hosts, Collection<String> tables) {
    // A known entry keeps its hosts and tables, but gets the newest settings.
    OnServer server =
        servers.merge(
            new Key(login.endpoints(), login.credentials()),
            new OnServer(login, new HashSet<>(), new HashSet<>()),
            (known, empty) -> new OnServer(login, known.hosts, known.tables));
    hosts.stream().filter(login.endpoints()::contains).forEach(server.hosts::add);
    for (String table : tables) {
      boolean hasRoom = server.tables.size() < MAX_TABLES;
      server.tables.add(hasRoom ? Names.fold(table) : ALL);
    }
    List<Key> logins =
        servers.keySet().stream().filter(key -> key.addr.equals(login.endpoints())).toList();
    if (logins.size() > MAX_LOGINS) {
      OnServer oldest = servers.remove(logins.get(0));
      add(login, oldest.hosts, oldest.tables);
    }
  }

  void addAll(List<OnServer> others) {
    others.forEach(other -> add(other.login, other.hosts, other.tables));
  }

  /** Moves the tables of a database's old address to its new address. */
  void move(List<Endpoint> from, ConnectSettings to) {
    List<OnServer> moved =
        servers.values().stream().filter(server -> server.login.endpoints().equals(from)).toList();
    servers.values().removeAll(moved);
    moved.forEach(server -> add(to, server.hosts, server.tables));
  }

  List<OnServer> copyAll() {
    return copy(/* table= */ null);
  }

  /** Whether this table was written, or any table if {@code table} is null. */
  boolean includes(@Nullable String table) {
    return !copy(table).isEmpty();
  }

  /** Copies the entries of one table, or of all tables if {@code table} is null. */
  List<OnServer> copy(@Nullable String table) {
    return servers.values().stream()
        .filter(server -> table == null || server.covers(table))
        .map(server ->
            new OnServer(
                server.login,
                Set.copyOf(server.hosts),
                table == null ? Set.copyOf(server.tables) : Set.of(Names.fold(table))))
        .toList();
  }

  /**
   * Removes one table, or all tables if {@code table} is null. An entry goes with its last table.
   */
  void remove(@Nullable String table) {
    if (table == null) {
      servers.clear();
      return;
    }
    for (var entries = servers.values().iterator(); entries.hasNext(); ) {
      Set<String> tables = entries.next().tables;
      boolean removed = tables.remove(Names.fold(table));
      if (removed && tables.isEmpty()) {
        entries.remove();
      }
    }
  }
}

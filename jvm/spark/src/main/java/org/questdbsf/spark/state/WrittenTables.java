package org.questdbsf.spark.state;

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

/** The tables that {@code await_visible} must ask about, and the hosts that took their rows. */
public final class WrittenTables {
  /** Beyond so many tables of a server, the wait covers all tables there. */
  private static final int MAX_TABLES = 10_000;

  /** A job may get a new token for each write. The newest login then takes over from the oldest. */
  private static final int MAX_LOGINS = 64;

  /** Stands for all tables. No table has this name. */
  private static final String ALL = "*";

  /**
   * The tables that one login has written behind one {@code addr}.
   *
   * @param hosts empty if no receipt has named a host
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

  /** Asks a database's new address about the tables that were written at the old address. */
  void move(List<Endpoint> from, ConnectSettings to) {
    List<OnServer> moved =
        servers.values().stream().filter(server -> server.login.endpoints().equals(from)).toList();
    servers.values().removeAll(moved);
    moved.forEach(server -> add(to, server.hosts, server.tables));
  }

  /** Copies the entries of one table, or of all tables if {@code table} is null. */
  List<OnServer> copy(@Nullable String table) {
    return servers.values().stream()
        .filter(server -> table == null || server.covers(table))
        .map(
            server ->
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

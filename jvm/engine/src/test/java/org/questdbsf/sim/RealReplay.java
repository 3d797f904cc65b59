package org.questdbsf.sim;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.StringJoiner;
import java.util.TreeMap;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import org.questdbsf.config.ConnectString;
import org.questdbsf.config.SenderConfig;
import org.questdbsf.metadata.WalGoal;
import org.questdbsf.metadata.WalWait;
import org.questdbsf.net.ConnectFailure;
import org.questdbsf.net.ConnectSettings;
import org.questdbsf.net.Endpoint;
import org.questdbsf.net.sql.SqlFailure;
import org.questdbsf.net.sql.SqlOverHttp;
import org.questdbsf.net.sql.SqlResult;
import org.questdbsf.net.ws.CloseInfo;
import org.questdbsf.net.ws.ConnectionEvents;
import org.questdbsf.net.ws.QwpConnection;
import org.questdbsf.net.ws.ServerReply;
import org.questdbsf.sim.History.Verb;
import org.questdbsf.testserver.Release;

/**
 * Checks the model of QuestDB 10.0 against a real one. The messages and statements that reached the
 * model in a simulation are sent to the real server in the same order. Each message must get the
 * same reply, and each table must end with the same rows.
 */
final class RealReplay implements AutoCloseable {
  private static final long PATIENCE_SECONDS = 60;

  /** An open WebSocket and its replies. */
  private record Socket(QwpConnection connection, BlockingQueue<Object> replies) {}

  private final ConnectSettings settings;
  private final Endpoint host;
  private final SqlOverHttp sql;
  private final Map<Integer, Socket> sockets = new HashMap<>();

  private RealReplay(String address) {
    settings = SenderConfig.of(ConnectString.parse("ws::addr=" + address + ";")).connectSettings();
    host = settings.endpoints().get(0);
    sql = new SqlOverHttp(settings);
  }

  /** Replays the first histories that change a table under a writer, and prints the counts. */
  static void run(String address, int count) throws Exception {
    int replayed = 0;
    int differing = 0;
    int discarding = 0;
    for (long seed = 0; replayed < count; seed++) {
      History history = Schedules.draw(seed);
      if (history.release() != Release.V10_0
          || history.prior() > 0
          || !history.has(
              Verb.DROP,
              Verb.RENAME,
              Verb.KEYS,
              Verb.RETYPE,
              Verb.DROP_COLUMN,
              Verb.RENAME_COLUMN)) {
        continue;
      }
      Simulation played = Simulation.play(history, "sim" + System.nanoTime(), null);
      boolean discards = played.oracle.reached.contains("acknowledged and discarded");
      if (!discards && replayed % 4 == 0) {
        continue; // discarded rows are rare, and matter most
      }
      try (RealReplay replay = new RealReplay(address)) {
        Optional<String> difference = replay.difference(played.server);
        difference.ifPresent(System.out::println);
        if (difference.isPresent()) {
          System.out.println("seed " + seed + "\n" + history);
          differing++;
        }
      }
      replayed++;
      discarding += discards ? 1 : 0;
    }
    System.out.printf(
        "{\"replayed_on_real\": %s, \"with_discarded_rows\": %s, \"differing\": %s}%n",
        replayed, discarding, differing);
  }

  private Optional<String> difference(ModelServer model) throws Exception {
    try {
      for (int i = 0; i < model.inputs.size(); i++) {
        if (model.inputs.get(i) instanceof ModelServer.Message message) {
          long outcome = send(message);
          if (outcome != message.outcome()) {
            return Optional.of(
                "input %s gives %s, and %s in the model".formatted(i, outcome, message.outcome()));
          }
        } else {
          awaitApplied();
          sql.query(host, ((ModelServer.Statement) model.inputs.get(i)).sql());
        }
      }
      awaitApplied();
      for (ModelTable table : model.tables()) {
        List<String> expected = table.rows().stream().map(Object::toString).sorted().toList();
        List<String> found = rows(table);
        if (!found.equals(expected)) {
          return Optional.of(
              "%s has%n%s, and in the model%n%s".formatted(table.name, found, expected));
        }
      }
      return Optional.empty();
    } finally {
      for (ModelTable table : model.tables()) {
        sql.query(host, "DROP TABLE IF EXISTS " + table.name);
      }
    }
  }

  private long send(ModelServer.Message message) throws Exception {
    if (!sockets.containsKey(message.connection())) {
      sockets.put(message.connection(), open());
    }
    Socket socket = sockets.get(message.connection());
    socket.connection.send(
        socket.connection.allocate(message.bytes().length).writeBytes(message.bytes()));
    Object reply = socket.replies.poll(PATIENCE_SECONDS, TimeUnit.SECONDS);
    if (reply instanceof ServerReply.Ok ok) {
      return ok.tables().isEmpty() ? ModelServer.Message.UNNAMED : ok.tables().get(0).seqTxn();
    } else if (reply instanceof ServerReply.Nack) {
      return ModelServer.Message.REFUSED;
    }
    throw new AssertionError("the server's reply is " + reply);
  }

  private Socket open() throws ConnectFailure, InterruptedException {
    BlockingQueue<Object> replies = new LinkedBlockingQueue<>();
    ConnectionEvents events =
        new ConnectionEvents() {
          @Override
          public void onReply(ServerReply reply, int bytes) {
            replies.add(reply);
          }

          @Override
          public void onClosed(CloseInfo info) {
            replies.add(info);
          }

          @Override
          public void onWritable() {}
        };
    return new Socket(QwpConnection.open(host, settings, events), replies);
  }

  private void awaitApplied() throws SqlFailure, InterruptedException {
    for (List<Object> table :
        sql.query(host, "SELECT name FROM wal_tables() WHERE name LIKE 'sim%'").rows()) {
      WalWait.awaitTable(
          sql, host, (String) table.get(0), WalGoal.endOfWal(), 1000 * PATIENCE_SECONDS);
    }
  }

  /** A table's rows in the form of {@link ModelTable#rows}. */
  private List<String> rows(ModelTable table) throws SqlFailure, InterruptedException {
    StringJoiner columns = new StringJoiner(",");
    for (List<Object> column :
        sql.query(host, "SELECT \"column\",type FROM table_columns('" + table.name + "')").rows()) {
      String as =
          Map.of("TIMESTAMP", "::long", "FLOAT", "::double").getOrDefault(column.get(1), "");
      columns.add("\"" + column.get(0) + "\"" + as + " \"" + column.get(0) + "\"");
    }
    SqlResult result = sql.query(host, "SELECT " + columns + " FROM " + table.name);
    List<String> rows = new ArrayList<>();
    for (int row = 0; row < result.rows().size(); row++) {
      Map<String, Object> values = new TreeMap<>();
      for (String column : result.columns()) {
        Object value = result.value(row, column);
        values.compute(column, (key, none) -> value);
      }
      rows.add(values.toString());
    }
    return rows.stream().sorted().toList();
  }

  @Override
  public void close() {
    sockets.values().forEach(socket -> socket.connection.close());
  }
}

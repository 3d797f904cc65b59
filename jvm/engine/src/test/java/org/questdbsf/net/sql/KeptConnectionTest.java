package org.questdbsf.net.sql;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.questdbsf.fixture.RawServer.PATIENCE_MILLIS;
import static org.questdbsf.fixture.Texts.assertNames;

import java.util.List;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;
import org.questdbsf.fixture.RawServer;
import org.questdbsf.fixture.RawServer.Request;
import org.questdbsf.fixture.RawServer.Script;
import org.questdbsf.net.ConnectSettings;
import org.questdbsf.net.Endpoint;
import org.questdbsf.net.TlsSettings;

/** Tests queries on a persistent connection. */
class KeptConnectionTest {
  private final BlockingQueue<Request> requests = new LinkedBlockingQueue<>();
  private final AtomicInteger connections = new AtomicInteger();

  /** Each statement has a client of its own, as each lane has. */
  private record Session(Endpoint server, int millis) {
    long ask(String statement) throws Exception {
      return (long) client(server, millis).query(server, statement).value(0, "x");
    }
  }

  private static Session session(Endpoint e, int millis) {
    return new Session(e, millis);
  }

  private static SqlOverHttp client(Endpoint e, int millis) {
    ConnectSettings settings =
        new ConnectSettings(
            List.of(e),
            false,
            TlsSettings.SYSTEM,
            () -> "Basic eA==",
            PATIENCE_MILLIS,
            millis,
            false,
            "t/1");
    return new SqlOverHttp(settings);
  }

  private static String answer(String header, int value) {
    String body = "{\"columns\":[{\"name\":\"x\",\"type\":\"INT\"}],\"dataset\":[[" + value + "]]}";
    return "HTTP/1.1 200 OK\r\n" + header + "Content-Length: " + body.length() + "\r\n\r\n" + body;
  }

  /** Answers some requests on each connection, in the same words, and closes it. */
  private Script answering(int eachConnection, String header) {
    return peer -> {
      int connection = connections.incrementAndGet();
      for (int i = 0; i < eachConnection; i++) {
        requests.add(peer.readRequest());
        peer.write(answer(header, connection));
      }
    };
  }

  private static long ask(Session session) throws Exception {
    return session.ask("select 1");
  }

  @Test
  void oneConnectionTakesAllQueries() throws Exception {
    try (RawServer server = new RawServer(answering(5, ""))) {
      Session session = session(server.endpoint(), PATIENCE_MILLIS);
      for (int i = 0; i < 5; i++) {
        assertEquals(1, ask(session));
        Request request = requests.take();
        assertEquals("keep-alive", request.header("Connection"));
        assertEquals("Basic eA==", request.header("Authorization"));
      }
    }
  }

  @Test
  void onlyAStatementThatChangesNothingIsRepeated() throws Exception {
    Script script =
        peer -> {
          int connection = connections.incrementAndGet();
          peer.readRequest();
          peer.write(answer("", connection));
          peer.readRequest(); // and hangs up
        };
    try (RawServer server = new RawServer(script)) {
      Session session = session(server.endpoint(), PATIENCE_MILLIS);
      assertEquals(1, ask(session));
      assertEquals(2, ask(session));
      assertThrows(SqlFailure.class, () -> session.ask("DROP TABLE t"));
      assertEquals(2, connections.get());
    }
  }

  @Test
  void aServerThatClosesIsAskedThroughAnotherConnection() throws Exception {
    try (RawServer server = new RawServer(answering(2, ""))) {
      Session session = session(server.endpoint(), PATIENCE_MILLIS);
      for (int i = 0; i < 6; i++) {
        assertEquals(1 + i / 2, ask(session));
      }
    }
    connections.set(0);
    try (RawServer server = new RawServer(answering(1, "Connection: close\r\n"))) {
      Session session = session(server.endpoint(), PATIENCE_MILLIS);
      assertEquals(1, ask(session));
      assertEquals(2, ask(session));
    }
  }

  @Test
  void whatNobodyAskedForIsNotTakenForAnAnswer() throws Exception {
    CountDownLatch gone = new CountDownLatch(1);
    Script script =
        peer -> {
          int connection = connections.incrementAndGet();
          peer.readRequest();
          peer.write(answer("", connection) + (connection == 1 ? answer("", 77) : ""));
          if (connection == 1) {
            peer.readByte();
            gone.countDown();
          }
        };
    try (RawServer server = new RawServer(script)) {
      Session session = session(server.endpoint(), PATIENCE_MILLIS);
      assertEquals(1, ask(session));
      gone.await();
      assertEquals(2, ask(session));
      assertEquals(2, connections.get());
    }
  }

  @Test
  void aTimeoutIsNotRetried() throws Exception {
    Script script =
        peer -> {
          connections.incrementAndGet();
          peer.readRequest();
          peer.write(answer("", 1));
          peer.readRequest();
          peer.readByte();
        };
    try (RawServer server = new RawServer(script)) {
      assertEquals(1, ask(session(server.endpoint(), PATIENCE_MILLIS)));
      Session hasty = session(server.endpoint(), 300);
      SqlFailure failure = assertThrows(SqlFailure.class, () -> ask(hasty));
      assertNames(failure.getMessage(), "300 ms");
      assertEquals(1, connections.get());
    }
  }
}

package org.questdbsf.net.sql;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.questdbsf.fixture.RawServer.PATIENCE_MILLIS;
import static org.questdbsf.fixture.Texts.assertNames;

import java.net.URLDecoder;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicReference;
import org.junit.jupiter.api.Test;
import org.questdbsf.fixture.RawServer;
import org.questdbsf.fixture.RawServer.Request;
import org.questdbsf.fixture.RawServer.Script;
import org.questdbsf.net.ConnectSettings;
import org.questdbsf.net.Credentials;
import org.questdbsf.net.Endpoint;
import org.questdbsf.net.TlsSettings;

class SqlOverHttpTest {
  private final BlockingQueue<Request> requests = new LinkedBlockingQueue<>();

  private static ConnectSettings settings(Endpoint e, Credentials credentials, int authMillis) {
    return new ConnectSettings(
        List.of(e),
        false,
        TlsSettings.SYSTEM,
        credentials,
        PATIENCE_MILLIS,
        authMillis,
        false,
        "t/1");
  }

  private Script answering(String text) {
    return peer -> {
      requests.add(peer.readRequest());
      peer.write(text.getBytes(StandardCharsets.UTF_8));
    };
  }

  private static String json(String status, String body) {
    int length = body.getBytes(StandardCharsets.UTF_8).length;
    return "HTTP/1.1 " + status + "\r\nContent-Length: " + length + "\r\n\r\n" + body;
  }

  private SqlResult query(Script script, String sql) throws Exception {
    try (RawServer server = new RawServer(script)) {
      Endpoint e = server.endpoint();
      return new SqlOverHttp(settings(e, () -> "Basic eA==", PATIENCE_MILLIS)).query(e, sql);
    }
  }

  private SqlFailure failureOf(Script script) throws Exception {
    return failureWithin(PATIENCE_MILLIS, script);
  }

  private SqlFailure failureWithin(int millis, Script script) throws Exception {
    try (RawServer server = new RawServer(script)) {
      Endpoint e = server.endpoint();
      SqlOverHttp http = new SqlOverHttp(settings(e, Credentials.NONE, millis));
      SqlFailure failure = assertThrows(SqlFailure.class, () -> http.query(e, "select 1"));
      assertTrue(failure.getMessage().contains(e.toString()), failure.getMessage());
      return failure;
    }
  }

  @Test
  void readsColumnsAndRows() throws Exception {
    SqlResult result =
        query(
            answering(
                json(
                    "200 OK",
                    "{\"query\":\"q\",\"columns\":[{\"name\":\"é\",\"type\":\"LONG\"},{\"name\":"
                        + "\"d\",\"type\":\"DOUBLE[]\",\"dim\":1,\"elemType\":\"DOUBLE\"}],"
                        + "\"timestamp\":-1,\"dataset\":[[1,[1.5,null]],[null,true]],\"count\":2}")),
            "select 1");
    assertEquals(List.of("é", "d"), result.columns());
    assertEquals(List.of("LONG", "DOUBLE[]"), result.types());
    assertEquals(
        List.of(Arrays.asList(1L, Arrays.asList(1.5, null)), Arrays.asList(null, true)),
        result.rows());
    assertEquals(1L, result.value(0, "é"));
    assertNull(result.value(1, "é"));
    assertThrows(IllegalArgumentException.class, () -> result.value(0, "nope"));
  }

  @Test
  void asksWithEncodedTextAndCredentials() throws Exception {
    String sql = "select 'a+b & c=d%é\ud83d\ude00' from \"t\"\n;";
    SqlResult result = query(answering(json("200 OK", "{\"ddl\":\"OK\"}")), sql);
    assertEquals(new SqlResult(List.of(), List.of(), List.of()), result);
    Request request = requests.take();
    String prefix = "GET /exec?query=";
    assertTrue(request.line().startsWith(prefix), request.line());
    String encoded = request.line().substring(prefix.length(), request.line().indexOf("&count="));
    assertEquals(sql, URLDecoder.decode(encoded, StandardCharsets.UTF_8));
    assertEquals("Basic eA==", request.header("Authorization"));
    assertEquals("keep-alive", request.header("Connection"));
    assertNull(request.header("Accept-Encoding"));
  }

  @Test
  void readsChunks() throws Exception {
    SqlResult result =
        query(
            answering(
                "HTTP/1.1 200 OK\r\nTransfer-Encoding: chunked\r\n\r\n"
                    + "a\r\n{\"columns\"\r\n39\r\n:[{\"name\":\"x\",\"type\":\"INT\"}],\"dataset\":"
                    + "[[1],[2],[3],[4]]}\r\n0\r\n\r\n"),
            "select 1");
    assertEquals(4, result.rows().size());
  }

  @Test
  void keepsTheServersMessageAndPosition() throws Exception {
    SqlFailure failure =
        failureOf(
            answering(
                json(
                    "400 Bad Request",
                    "{\"query\":\"x\",\"error\":\"table does not exist [table=t]\","
                        + "\"position\":14}")));
    assertEquals(400, failure.httpStatus());
    assertEquals("table does not exist [table=t]", failure.serverMessage());
    assertTrue(failure.getMessage().endsWith(" (at character 14)"), failure.getMessage());
    assertTrue(failure.getMessage().contains("table does not exist [table=t]"));
  }

  @Test
  void keepsTheTextOfAProxyAndNamesAPage() throws Exception {
    SqlFailure text = failureOf(answering(json("502 Bad Gateway", "no\nupstream")));
    assertEquals("no upstream", text.serverMessage());
    SqlFailure failure =
        failureOf(answering(json("502 Bad Gateway", "<body><h1>502</h1>\nNo server.\n</body>")));
    assertEquals(502, failure.httpStatus());
    assertEquals("an HTML page that says '502 No server.'", failure.serverMessage());
    assertFalse(failure.getMessage().contains("at character"), failure.getMessage());
  }

  @Test
  void refusesARedirectAndAnEmpty401() throws Exception {
    SqlFailure redirect =
        failureOf(answering("HTTP/1.1 302 Found\r\nLocation: /x\r\nContent-Length: 0\r\n\r\n"));
    assertEquals(302, redirect.httpStatus());
    SqlFailure auth = failureOf(answering(json("401 Unauthorized", "")));
    assertEquals(401, auth.httpStatus());
    assertNull(auth.serverMessage());
  }

  @Test
  void refusesAnswersThatAreCutOffOrNotWhatTheyShouldBe() throws Exception {
    String[] answers = {
      "HTTP/1.1 200 OK\r\nContent-Length: 100\r\n\r\n{\"ddl\":\"OK\"}",
      "HTTP/1.1 200 OK\r\nTransfer-Encoding: chunked\r\n\r\nc\r\n{\"ddl\":\"OK\"}\r\n",
      json("200 OK", ""),
      json("200 OK", "[]"),
      json("200 OK", "{\"columns\":[{\"name\":\"x\"}],\"dataset\":[]}"),
      json("200 OK", "{\"columns\":[{\"name\":\"x\",\"type\":\"INT\"}],\"dataset\":[[1,2]]}"),
      json("200 OK", "{\"columns\":[{\"name\":\"x\",\"type\":\"INT\"}]}"),
      "HTTP/1.1 200 OK\r\nContent-Length: 13\r\n\r\n{\"ddl\":\"O\u00ff\"}",
    };
    for (int i = 0; i < answers.length; i++) {
      String answer = answers[i];
      SqlFailure failure =
          failureOf(peer -> {
            peer.readRequest();
            peer.write(answer); // as latin-1: the last is not UTF-8
          });
      assertEquals(200, failure.httpStatus(), answer);
      assertTrue(failure.getMessage().contains("cannot be read"), failure.getMessage());
    }
  }

  @Test
  void boundsTheSizeOfAnAnswer() throws Exception {
    SqlFailure failure =
        failureOf(peer -> {
          peer.readRequest();
          peer.write("HTTP/1.1 200 OK\r\n\r\n");
          byte[] spaces = new byte[1 << 20];
          try {
            for (int i = 0; i < 64; i++) {
              peer.write(spaces);
            }
          } catch (java.net.SocketException e) {
            return; // the client has gone, as it should
          }
          peer.endedByFin();
        });
    assertTrue(failure.getMessage().contains("larger than"), failure.getMessage());
  }

  @Test
  void boundsTheWait() throws Exception {
    SqlFailure failure =
        failureWithin(
            1000,
            peer -> {
              peer.readRequest();
              peer.endedByFin();
            });
    assertEquals(0, failure.httpStatus());
    assertNames(failure.getMessage(), "1000 ms");
  }

  @Test
  void reportsAnUnreachableServer() {
    Endpoint e = new Endpoint("127.0.0.1", 1);
    SqlOverHttp http = new SqlOverHttp(settings(e, Credentials.NONE, PATIENCE_MILLIS));
    SqlFailure failure = assertThrows(SqlFailure.class, () -> http.query(e, "select 1"));
    assertEquals(0, failure.httpStatus());
    assertTrue(failure.getMessage().contains("Connection refused"), failure.getMessage());
    assertFalse(failure.getMessage().isEmpty());
  }

  @Test
  void anInterruptEndsTheWait() throws Exception {
    CountDownLatch asked = new CountDownLatch(1);
    try (RawServer server =
        new RawServer(peer -> {
          peer.readRequest();
          asked.countDown();
          peer.endedByFin();
        })) {
      Endpoint e = server.endpoint();
      AtomicReference<Throwable> thrown = new AtomicReference<>();
      Thread asker =
          new Thread(() -> {
            try {
              new SqlOverHttp(settings(e, Credentials.NONE, 10 * PATIENCE_MILLIS))
                  .query(e, "select 1");
            } catch (Throwable t) {
              thrown.set(t);
            }
          });
      asker.start();
      assertTrue(asked.await(PATIENCE_MILLIS, TimeUnit.MILLISECONDS));
      asker.interrupt();
      asker.join(PATIENCE_MILLIS);
      assertEquals(InterruptedException.class, thrown.get().getClass());
    }
  }
}

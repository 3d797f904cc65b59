package org.questdbsf.hostile;

import static org.questdbsf.hostile.Mode.terminal;
import static org.questdbsf.hostile.Mode.waits;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.List;
import org.questdbsf.error.ErrorCode;

/** Modes that serve QWP correctly but misbehave on SQL. */
final class SqlModes {
  private SqlModes() {}

  static List<Mode> all() {
    return List.of(
        sql("never answers", SqlModes::hang),
        sql("resets", peer -> peer.peer().reset()),
        sql("ends before it answers", peer -> {}),
        sql("500", peer -> peer.http("500 Oops", "oops")),
        sql("503", peer -> peer.http("503 Busy", "{\"error\":\"busy\"}")),
        noSql("302", peer -> peer.http("302 Found\r\nLocation: /exec", "")),
        noSql("a page", peer -> peer.http("200 OK", "<html>hello</html>")),
        sql("half a JSON", peer -> peer.http("200 OK", "{\"columns\":[{\"name\":\"id\"")),
        sql("another JSON", peer -> peer.http("200 OK", "{\"columns\":7,\"dataset\":\"x\"}")),
        sql("rows of another length", peer -> peer.http("200 OK", rows("[1],[1,2,3]"))),
        sql(
            "JSON of 100,000 levels",
            peer -> peer.http("200 OK", "{\"columns\":" + "[".repeat(100_000))),
        sql("less than it announced", SqlModes::cut),
        sql("a body without an end", SqlModes::endlessBody),
        sql("headers without an end", SqlModes::endlessHeaders),
        noSql("403", peer -> peer.http("403 Forbidden", "no")),
        noSql("404", Conversation::refuseSql));
  }

  private static Mode noSql(String what, Mode.Script script) {
    return terminal("SQL: " + what, ErrorCode.CONFIG_MISSING, Conversation::behave).withSql(script);
  }

  private static Mode sql(String what, Mode.Script script) {
    return waits("SQL: " + what, Conversation::behave).withSql(script);
  }

  /** An answer with two columns and these rows. */
  private static String rows(String dataset) {
    return "{\"columns\":[{\"name\":\"id\",\"type\":\"INT\"},"
        + "{\"name\":\"table_name\",\"type\":\"STRING\"}],\"dataset\":["
        + dataset
        + "]}";
  }

  private static void hang(Conversation peer) throws IOException {
    while (peer.peer().readByte() >= 0) {
      // whatever it says
    }
  }

  /** Knows no table at first, so that it is made by the frames; never answers afterwards. */
  static void hangOnceKnown(Conversation peer) throws IOException {
    if (peer.isFirstRequest()) {
      listNoTable(peer);
    } else {
      hang(peer);
    }
  }

  static void listNoTable(Conversation peer) throws IOException {
    peer.http("200 OK\r\nConnection: close", rows(""));
  }

  private static void cut(Conversation peer) throws IOException {
    peer.peer().write("HTTP/1.1 200 OK\r\nContent-Length: 9999\r\n\r\n{\"columns\":[");
  }

  private static void endlessBody(Conversation peer) throws IOException {
    peer.peer().write("HTTP/1.1 200 OK\r\nTransfer-Encoding: chunked\r\n\r\n");
    peer.flood(("1000\r\n" + " ".repeat(0x1000) + "\r\n").getBytes(StandardCharsets.US_ASCII));
  }

  private static void endlessHeaders(Conversation peer) throws IOException {
    peer.peer().write("HTTP/1.1 200 OK\r\n");
    peer.flood("X-Header: y\r\n".getBytes(StandardCharsets.US_ASCII));
  }
}

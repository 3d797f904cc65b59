package org.questdbsf.net.sql;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.questdbsf.fixture.Texts.assertNames;

import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.questdbsf.error.ErrorCode;
import org.questdbsf.error.SfException;
import org.questdbsf.fixture.RawServer;
import org.questdbsf.fixture.WithTestServer;
import org.questdbsf.net.ConnectSettings;
import org.questdbsf.net.Credentials;
import org.questdbsf.net.Endpoint;
import org.questdbsf.net.TlsSettings;
import org.questdbsf.net.Tunnel;
import org.questdbsf.qwp.QwpLimits;

class LongStatementTest extends WithTestServer {
  private final Endpoint endpoint = new Endpoint("127.0.0.1", server.port());

  private static SqlOverHttp client(Endpoint e, String path) {
    return new SqlOverHttp(
        new ConnectSettings(
            List.of(e),
            false,
            TlsSettings.SYSTEM,
            Credentials.NONE,
            5000,
            30_000,
            "false",
            "t/1",
            path,
            Tunnel.Route.DIRECT,
            Optional.empty()));
  }

  private static String padded(String sql, int bytes) {
    return " ".repeat(bytes - sql.length()) + sql;
  }

  @Test
  void hasTheAnswerOfAShortOneUpToTheLimit() throws Exception {
    SqlOverHttp sql = client(endpoint, "/exec");
    String select =
        "SELECT -x, x::INT, (-x)::SHORT, (-x)::BYTE, x / 4.0, 1.5f, x > 1, x::VARCHAR,"
            + " 'ab'::SYMBOL, nullif(x, 2), x::DATE, x::TIMESTAMP, x::TIMESTAMP_NS FROM"
            + " long_sequence(3)";
    String longest = padded(select, QwpLimits.MAX_SQL_BYTES);
    assertEquals(sql.query(endpoint, select), sql.query(endpoint, longest));
    assertEquals(sql.query(endpoint, select), sql.query(endpoint, longest));

    SfException refused = assertThrows(SfException.class, () -> sql.query(endpoint, longest + " "));
    assertEquals(ErrorCode.LIMIT_EXCEEDED, refused.code());
    assertNames(refused.getMessage(), "1048577");
  }

  @Test
  void hasNoGapAroundTheLongestUrl() throws Exception {
    SqlOverHttp sql = client(endpoint, "/exec");
    sql.query(endpoint, "CREATE TABLE " + table + " (n INT)");
    List<Integer> lengths = List.of(30_700, 30_800, 32_400, 40_000, 49_000);
    for (int bytes : lengths) {
      sql.query(endpoint, padded("ALTER TABLE " + table + " ADD COLUMN c" + bytes + " INT", bytes));
    }
    assertEquals(
        1 + lengths.size(), sql.query(endpoint, "SELECT * FROM " + table).columns().size());
  }

  @Test
  void isNotSentIfSqlIsOff() {
    String create = padded("CREATE TABLE " + table + " (n INT)", 100_000);
    SqlOverHttp sql = client(endpoint, ConnectSettings.SQL_OFF);
    assertTrue(assertThrows(SqlFailure.class, () -> sql.query(endpoint, create)).isNoSql());
  }

  @Test
  void goesOverQwpIfAProxyRefusesItsUrlAndNamesTheLimitOfASmallServer() throws Exception {
    RawServer.Script proxy =
        peer -> {
          RawServer.Request request = peer.readRequest();
          if (request.line().startsWith("GET /read/v1 ")) {
            peer.write(RawServer.switching(request));
            peer.readFrame();
            peer.close(1009, "");
            peer.readFrame();
          } else {
            peer.write("HTTP/1.1 414 URI Too Long\r\nContent-Length: 0\r\n\r\n");
          }
        };
    try (RawServer small = new RawServer(proxy)) {
      Endpoint e = small.endpoint();
      String select = padded("SELECT 1", 9000);
      SfException refused =
          assertThrows(SfException.class, () -> client(e, "/exec").query(e, select));
      assertEquals(ErrorCode.LIMIT_EXCEEDED, refused.code());
      assertNames(refused.getMessage(), "http.recv.buffer.size");
    }
  }
}

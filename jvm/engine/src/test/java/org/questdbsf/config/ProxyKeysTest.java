package org.questdbsf.config;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.questdbsf.error.SfException;
import org.questdbsf.net.Credentials;
import org.questdbsf.net.Endpoint;
import org.questdbsf.net.Tunnel;
import org.questdbsf.target.SlotTarget;

class ProxyKeysTest {
  private static final Endpoint SERVER = new Endpoint("db.corp.test", 9000);

  @ParameterizedTest
  @CsvSource({
    "h:1/a/b/,/a/b",
    "http://h:1/qdb/index.html,/qdb",
    "http://h:1/index.html,''",
    "[::1]:1/a%20b,/a%20b",
    "h:1//,''"
  })
  void thePrefixFollowsThePort(String entry, String prefix) {
    assertEquals(prefix, Addresses.parse(List.of(entry)).get(0).prefix());
  }

  @Test
  void aSlotRemembersItsPrefixAndGoesToNoOther() {
    SlotTarget own = SlotTarget.of(SenderConfig.parse("ws::addr=h:1/test;"), List.of(), "");
    SlotTarget other = SlotTarget.of(SenderConfig.parse("ws::addr=h:1/live;"), List.of(), "");
    SlotTarget stored = SlotTarget.fromMap("slot", own.toMap());
    assertEquals(Optional.empty(), stored.difference(own));
    assertTrue(stored.difference(other).isPresent());
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "addr=g:1/a/../b",
        "addr=g:1/a%zz",
        "addr=g:1/a b",
        "addr=g:1/qdb/write/v4",
        "proxy=socks5://u:hunter2@p:1",
        "proxy=https://u:hunter2@p:1",
        "proxy=http://u:hunter2%@p:1",
        "proxy=http://u:hunter2@p:99999",
        "proxy=on",
        "proxy_password=hunter2",
        "client_key=/k",
        "client_cert=-----BEGIN PRIVATE KEY----- hunter2"
      })
  void aMistakeIsRefusedWithoutItsSecret(String pair) {
    String message =
        assertThrows(SfException.class, () -> SenderConfig.parse("wss::addr=h:1;" + pair))
            .getMessage();
    assertTrue(message.contains(pair.substring(0, pair.indexOf('='))), message);
    assertFalse(message.contains("hunter2"), message);
  }

  @Test
  void aPasswordInTheUrlIsDecodedAndNeverShown() {
    SenderConfig config = SenderConfig.parse("ws::addr=h;proxy=http://me:hunter2%40+@p:3128/;");
    Tunnel tunnel = config.route().to(SERVER, false).orElseThrow();
    assertEquals(new Tunnel(new Endpoint("p", 3128), Credentials.basic("me", "hunter2@+")), tunnel);
    assertFalse((config + " " + config.route() + tunnel).contains("hunter2"));
  }

  @ParameterizedTest
  @CsvSource({
    "'',true",
    "rp.test,true",
    "'a, .corp.test',false",
    "CORP.test,false",
    "db.corp.test:9000,false",
    "*,false"
  })
  void theEnvironmentExemptsHosts(String exempt, boolean tunneled) {
    var environment = Map.of("HTTPS_PROXY", "http://p:1", "no_proxy", exempt);
    assertEquals(tunneled, ProxyRoute.ofSystem(SERVER, "https", environment).isPresent());
  }

  @ParameterizedTest
  @CsvSource({
    "db.corp.test.,'',true",
    "10.1.2.3,10.0.0.0/8,false",
    "10.1.2.3,10.0.0.0/16,true",
    "fd00::1,'10.0.0.0/8,fc00::/7',false",
    "db,0.0.0.0/0,true"
  })
  void subnetsExemptOnlyTheirAddresses(String host, String exempt, boolean tunneled) {
    var environment = Map.of("https_proxy", "http://p:1", "no_proxy", exempt);
    assertEquals(
        tunneled, ProxyRoute.ofSystem(new Endpoint(host, 9000), "https", environment).isPresent());
  }
}

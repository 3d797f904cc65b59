package org.questdbsf.config;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.IOException;
import java.nio.charset.Charset;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.function.Executable;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.questdbsf.error.ErrorCode;
import org.questdbsf.error.SfException;
import org.questdbsf.net.Endpoint;

/** Secret files, addresses and connect strings as people save and type them. */
class TypedInputTest {
  private static final String MARK = Character.toString(0xfeff);
  private static final String SECRET = " hunter2-pä€ ";
  private static final String LIMIT = Integer.toString(SecretRef.MAX_LENGTH);

  @TempDir Path dir;

  private static String resolve(Object file) {
    return SecretRef.parse("password", "${file:" + file + "}").resolve();
  }

  private Path saved(byte[] content) throws IOException {
    return Files.write(dir.resolve("secret"), content);
  }

  private static void assertRefused(ErrorCode code, String cause, Executable input) {
    SfException e = assertThrows(SfException.class, input);
    assertEquals(code, e.code(), e.getMessage());
    assertTrue(e.getMessage().contains(cause), e.getMessage());
    assertFalse(e.getMessage().contains("hunter2"), e.getMessage());
  }

  @Test
  void aSecretFileMayHaveAByteOrderMarkAndAnyLineEnding() throws IOException {
    for (String start : List.of("", MARK, MARK + "\r\n")) {
      for (String end : List.of("", "\n", "\r\n", "\r", "\r\n  \r\n")) {
        assertEquals(SECRET, resolve(saved((start + SECRET + end).getBytes(UTF_8))));
      }
    }
  }

  @ParameterizedTest
  @ValueSource(strings = {"UTF-16LE", "UTF-16BE", "UTF-32LE"})
  void aSecretFileInAWideEncodingIsRejected(String charset) throws IOException {
    for (String text : List.of("hunter2", SECRET, MARK + "hunter2\r\n", MARK + SECRET)) {
      Path file = saved(text.getBytes(charset));
      assertRefused(ErrorCode.SECRET_UNRESOLVED, "UTF-16", () -> resolve(file));
      assertRefused(ErrorCode.SECRET_UNRESOLVED, "save it as UTF-8", () -> resolve(file));
    }
  }

  @Test
  void aSecretFileInACodePageOrWithANulIsRejected() throws IOException {
    Path file = saved(SECRET.getBytes(Charset.forName("windows-1252")));
    assertRefused(ErrorCode.SECRET_UNRESOLVED, "Windows-1252", () -> resolve(file));
    saved("hunter2\0".getBytes(UTF_8));
    assertRefused(ErrorCode.SECRET_UNRESOLVED, "save it as UTF-8", () -> resolve(file));
  }

  @Test
  void secretsAndKeysHaveALimit() throws IOException {
    String longest = "a".repeat(SecretRef.MAX_LENGTH);
    assertEquals(longest, resolve(saved(longest.getBytes(UTF_8))));
    assertEquals(longest, SecretRef.parse("token", longest).resolve());
    Path file = saved((longest + "a").getBytes(UTF_8));
    assertRefused(ErrorCode.SECRET_UNRESOLVED, LIMIT, () -> resolve(file));
    assertRefused(ErrorCode.SECRET_UNRESOLVED, LIMIT, () -> resolve("/dev/zero"));
    ErrorCode invalid = ErrorCode.CONFIG_INVALID_VALUE;
    assertRefused(invalid, LIMIT, () -> SecretRef.parse("token", longest + "a"));
    assertRefused(invalid, LIMIT, () -> SenderConfig.parse("ws::addr=h;token=" + longest));
    assertRefused(
        ErrorCode.CONFIG_UNKNOWN_KEY,
        "128",
        () -> SenderConfig.parse("ws::addr=h;" + "k".repeat(129) + "=1"));
  }

  /** The distance between these two would take 10^11 steps. */
  @Test
  void aLongNameIsNotComparedWithShorterOnes() {
    List<String> names = List.of("a".repeat(100_000));
    assertEquals(Optional.empty(), EditDistance.nearest("a".repeat(1_000_000), names));
  }

  @ParameterizedTest
  @CsvSource({
    "h:9001/, h, false",
    "http://h:9001, h, false",
    "HTTP://h:9001/index.html, h, false",
    "ws://[::1]:9001/, ::1, false",
    "https://h:9001/, h, true",
    "wss://h:9001, h, true"
  })
  void anAddressMayBeAUrl(String addr, String host, boolean tls) {
    SenderConfig config = SenderConfig.of(Map.of(ConnectKey.ADDR, addr));
    assertEquals(List.of(new Endpoint(host, 9001)), config.endpoints());
    assertEquals(tls, config.tls());
    assertEquals(config.endpoints(), SenderConfig.parse(config.toString()).endpoints());
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          ws::addr=https://h:1                | CONFIG_CONFLICT      | wss::
          wss::addr=http://h:1                | CONFIG_CONFLICT      | TLS is on
          ws::addr=http://h:1/exec?p:hunter2  | CONFIG_INVALID_VALUE | path
          ws::addr=postgresql://h:8812/qdb    | CONFIG_INVALID_VALUE | HTTP port
          ws::addr=http://u:hunter2,x@h:1     | CONFIG_INVALID_VALUE | username
          ws::host=h;port=1                   | CONFIG_UNKNOWN_KEY   | addr=
          addr=h;token=hunter2::x             | CONFIG_INVALID_VALUE | no scheme
          "ws::addr=h;token=hunter2;"         | CONFIG_INVALID_VALUE | quot
          'ws::addr=h;token=hunter2 '         | CONFIG_INVALID_VALUE | blank
          'ws::addr=h;token=hunter2;; '       | CONFIG_INVALID_VALUE | blank
          'ws::addr=h;sf_dir=/d '             | CONFIG_INVALID_VALUE | blank
          """)
  void whatIsAmbiguousIsRefused(String text, ErrorCode code, String cause) {
    assertRefused(code, cause, () -> SenderConfig.parse(text));
  }

  @Test
  void blanksAndLineEndsAroundPairsAreIgnored() {
    var clean = ConnectString.parse("ws::addr=h;token= t ;auto_flush=off;");
    for (String text :
        List.of(
            "ws::addr=h;token= t ;auto_flush=off;\n",
            MARK + "ws::addr=h;token= t ;auto_flush=off\r\n",
            " \tws::addr=h; token= t ; auto_flush=off ",
            "\r\nws::\r\n  addr=h;\r\n  token= t ;\r\n  auto_flush=off; \r\n\r\n")) {
      assertEquals(clean, ConnectString.parse(text), text);
    }
    assertEquals("t", ConnectString.parse("ws::addr=h;token=t\r\n").get(ConnectKey.TOKEN));
  }
}

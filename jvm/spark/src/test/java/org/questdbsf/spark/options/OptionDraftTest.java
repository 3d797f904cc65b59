package org.questdbsf.spark.options;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.questdbsf.config.ConnectString;
import org.questdbsf.error.ErrorCode;
import org.questdbsf.error.SfException;
import org.questdbsf.spark.Errors;
import org.questdbsf.spark.advice.statement.Correction;

class OptionDraftTest {
  private static OptionDraft draft(String key, String value) {
    return new OptionDraft(Map.of(key, value), OptionDraft.Use.STREAM);
  }

  private static String shown(OptionDraft draft) {
    Correction correction = new Correction(OptionRules.missing("refused."), draft);
    return correction.error("To write", correction.options()).detail();
  }

  private static List<String> foreignNames() {
    return ForeignOptions.all().stream()
        .flatMap(option -> Stream.of(option.names().replace("*", "x").split(" ")))
        .filter(name -> !List.of("header", "inferSchema").contains(name)) // a write ignores them
        .toList();
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          url | jdbc:postgresql://h:18812/qdb?sslmode=require | {addr=h:9000, tls=on}
          url | jdbc:mysql://h/db?useSSL=true | {addr=h, tls=on}
          url | jdbc:postgresql://h/qdb?user=u&ssl | {addr=h, tls=on, username=u}
          url | mongodb+srv://h | {addr=h, tls=on}
          shardKey | city | {}
          addr | postgresql://u:p@[::1]:8812/qdb | {addr=[::1]:9000, password=p, username=u}
          url | https://h:443/db/exec | {addr=https://h:443/db}
          kafka.bootstrap.servers | a:9092,b:9001 | {addr=a:9000,b:9001}
          spark.mongodb.write.connection.uri | mongodb://h/db.t | {addr=h, table=t}
          conf | https::addr=h:1;token=a;;b;auto_flush=off; | {addr=h:1, tls=on, token=a;b}
          conf | ws::addr=h; | {connect_string=ws::addr=h;}
          connect_string | tcp::addr=h:9009;protocol_version=2; | {addr=h:9000}
          connect_string | ws::addr=h;retry_timeout=5; | {addr=h, reconnect_max_duration_millis=5}
          retry_timeout | 0 | {}
          request_timeout | 9000 | {ack_timeout_millis=9000}
          createTableOptions | timestamp(t) WAL | {timestamp=t}
          kafka.security.protocol | SASL_SSL | {tls=on}
          dbtable | public.t | {table=t}
          at | ts | {timestamp=ts}
          at | ServerTimestamp | {server_timestamp=on}
          transactional.id | job | {exactly_once=on}
          mergeSchema | false | {new_columns=error}
          createTable | on | {create_table=on}
          tabel | t | {table=t}
          addr | h:8812 | {addr=h:9000}
          port | 8812 | {port=9000}
          createTableColumnTypes | text TEXT, b BIGINT | {column_types=text VARCHAR, b LONG}
          fanout-enabled | true | {}
          batchsize | 10 | {}
          """)
  void translates(String key, String value, String expected) {
    OptionDraft draft = draft(key, value);
    assertEquals(expected, draft.options().toString());
    assertFalse(draft.needsUser());
  }

  @Test
  void aForeignOptionIsNeverGuessedAndHidesNoneOfOurs() {
    for (String name : foreignNames()) {
      Errors.of(
          ErrorCode.CONFIG_UNKNOWN_KEY,
          () -> SfOptions.of(Map.of(name, "1")),
          "is not a known key here");
      assertFalse(shown(draft(name, "1")).contains("did you mean"), name);
    }
  }

  @Test
  void oneErrorNamesEachProblem() {
    Errors.of(
        ErrorCode.CONFIG_UNKNOWN_KEY,
        () ->
            SfOptions.of(
                new TreeMap<>(Map.of("at", "ts", "max_lanes", "0", "transactional.id", "a"))),
        "use timestamp",
        "max_lanes=0",
        "exactly_once=on");
    Errors.of(
        ErrorCode.CONFIG_MISSING,
        () -> SfOptions.of(Map.of("commit_on", "store")),
        "addr is not",
        "table is not",
        "needs sf_dir");
  }

  @Test
  void oneErrorNamesEachProblemOfAnotherClientsString() {
    Errors.of(
        ErrorCode.CONFIG_INVALID_VALUE,
        () -> ConnectString.parse("tcp::addr=h:9009;protocol_version=2;retry_timeout=1;"),
        "ws::",
        "9000",
        "protocol_version",
        "reconnect_max_duration_millis");
    SfException error =
        assertThrows(SfException.class, () -> ConnectString.parse("ws::pasword=a;hush=b;"));
    assertFalse(error.getMessage().contains("hush"));
  }

  @ParameterizedTest
  @CsvSource({
    "es.net.ssl, true",
    "proxyHost, p",
    "token_provider, azure",
    "url, jdbc:postgresql://h/q?sslrootcert=/r.pem"
  })
  void noStatementLeavesOutWhatProtectsTheCredentials(String key, String value) {
    assertFalse(shown(draft(key, value)).contains("run:"));
  }

  @Test
  void noStatementLeavesOutWhatDecidesTheRows() {
    for (String key :
        List.of(
            "versionAsOf",
            "datePartition",
            "replaceUsing",
            "preactions",
            "branch",
            "mode",
            "pipeline",
            "operationType",
            "transactional.id",
            "sslcert")) {
      OptionDraft draft = new OptionDraft(Map.of(key, "x"), OptionDraft.Use.BATCH);
      assertFalse(shown(draft).contains("run:"), key);
    }
  }

  @Test
  void noLoginGoesToAGuessedConnection() {
    assertTrue(draft("dbtable", "t").mayConnect());
    for (String key : List.of("url", "adr", "tsl", "tls", "ssl", "sslcert", "unheard_of")) {
      assertFalse(draft(key, "h").mayConnect(), key);
    }
  }

  @Test
  void noSecretIsShown() {
    for (String key :
        "password pass pwd pasword pw pat tokn apiKey secret proxy sslpassword kafka.sasl.jaas.config client_key_password token_x"
            .split(" ")) {
      assertFalse(shown(draft(key, "hush")).contains("hush"), key);
    }
    List<String> forms =
        List.of(
            "jdbc:postgresql://h/qdb?user=u&password=%s",
            "mongodb://u:%s@h/db",
            "https://%s@h:1",
            "http::addr=h;password=%s;",
            "ws::addr=h;token=%s;",
            "ws::addr=h;auth=%s;");
    for (String key : List.of("url", "conf", "addr", "connect_string")) {
      for (String form : forms) {
        for (String secret :
            List.of("hush", "a@hush", "hush/a", "hush?a=b", "a;hush=b", "a&hush")) {
          String text = shown(draft(key, form.formatted(secret)));
          assertFalse(text.contains("hush"), text);
        }
      }
    }
    assertFalse(shown(draft("addr", "u:hush@h:1")).contains("hush"));
    assertFalse(shown(draft("connect_string", "ws::addr=u:hush@h:1;")).contains("hush"));
    assertFalse(shown(draft("checkpointLocation", "s3a://k:hush@b/c")).contains("hush"));
    assertTrue(shown(draft("pwd", "${env:P}")).endsWith(".option(\"password\", \"${env:P}\")"));
  }
}

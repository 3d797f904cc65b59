package org.questdbsf.testserver;

import java.io.IOException;
import java.io.OutputStream;
import java.io.PrintStream;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CountDownLatch;
import java.util.stream.IntStream;

/** The test server's command line. {@code --help} lists the options. */
public final class Main {
  private static final String HELP =
      """
      questdb-sf test server: QWP in front of a real QuestDB 9.3.4. A test fixture, not QuestDB 10.

      usage: java -jar questdb-sf-testserver-VERSION-all.jar --root DIR [options]

        --root DIR            database root, created if missing; its data survives restarts
        --port N              first port to listen on (default 0: any free port)
        --ports N             number of ports, each with its own script (default 1); they
                              count up from --port, or are any free ports if that is 0
        --host H              address to listen on (default 127.0.0.1)
        --ack-delay-millis N  delay every acknowledgement by N ms (default 0)
        --like RELEASE        the QuestDB to imitate: 10.0, 10.1 or 10.2
                              (default: QUESTDB_SF_TESTSERVER_LIKE, or 10.2)
        --max-uncommitted-rows N                 as qwp.max.uncommitted.rows
        --deny-suspended-writes true|false       as cairo.wal.apply.suspended.write.denied
        --user U --password P require basic authentication
        --token T             require a bearer token
        --tls-cert FILE --tls-key FILE           enable TLS: PEM certificate chain, PKCS#8 key
        --tls-keystore FILE --tls-password P     enable TLS: PKCS#12 file
        --help                show this help

      Prints {"ready": true, "port": N, "ports": [..], "http": N, "pg": N} when ready.
      SIGTERM and SIGINT stop it cleanly. On every port: GET /qwp/counters, POST /qwp/script.
      """;

  private static final Set<String> OPTIONS =
      Set.of(
          "--root",
          "--port",
          "--ports",
          "--host",
          "--ack-delay-millis",
          "--like",
          "--max-uncommitted-rows",
          "--deny-suspended-writes",
          "--user",
          "--password",
          "--token",
          "--tls-cert",
          "--tls-key",
          "--tls-keystore",
          "--tls-password");

  private final Map<String, String> values = new LinkedHashMap<>();
  private final TestServerOptions options;
  private final int ackDelayMillis;
  private final int maxUncommittedRows;
  private final boolean denySuspendedWrites;

  /** Throws {@link IllegalArgumentException} for invalid options. */
  Main(String[] args) {
    for (int i = 0; i < args.length; i += 2) {
      if (!OPTIONS.contains(args[i])) {
        throw new IllegalArgumentException("unknown option " + args[i] + "; --help lists them");
      }
      if (i + 1 == args.length) {
        throw new IllegalArgumentException(args[i] + " needs a value");
      }
      values.put(args[i], args[i + 1]);
    }
    options = options();
    ackDelayMillis = number("--ack-delay-millis", 0);
    maxUncommittedRows = number("--max-uncommitted-rows", OpenTable.MAX_UNCOMMITTED_ROWS);
    denySuspendedWrites = flag("--deny-suspended-writes");
  }

  /** Starts the server and waits for a signal. Exits 2 for invalid options, 1 if startup fails. */
  public static void main(String[] args) throws InterruptedException, IOException {
    if (List.of(args).contains("--help")) {
      System.out.print(HELP);
      return;
    }
    Main main;
    try {
      main = new Main(args);
    } catch (IllegalArgumentException e) {
      System.err.println(e.getMessage());
      System.exit(2);
      return;
    }
    // QuestDB prints a banner, but stdout is reserved for the ready line.
    PrintStream out = System.out;
    System.setOut(System.err);
    TestServer server;
    try {
      server = main.start();
    } catch (RuntimeException e) {
      e.printStackTrace();
      System.exit(1);
      return;
    }
    Runtime.getRuntime().addShutdownHook(new Thread(server::close, "questdb-sf-testserver-stop"));
    List<Integer> ports =
        IntStream.range(0, main.options.ports().size()).mapToObj(server::port).toList();
    out.println(readyLine(server, ports));
    out.flush();
    if (Boolean.getBoolean("questdbsf.testserver.endsWithInput")) { // Windows has no SIGTERM
      System.in.transferTo(OutputStream.nullOutputStream());
      System.exit(0);
    }
    new CountDownLatch(1).await();
  }

  TestServer start() {
    TestServer server = TestServer.start(options);
    for (int n = 0; n < options.ports().size(); n++) {
      server
          .script(n)
          .ackDelayMillis(ackDelayMillis)
          .maxUncommittedRows(maxUncommittedRows)
          .denySuspendedWrites(denySuspendedWrites);
    }
    return server;
  }

  private static String readyLine(TestServer server, List<Integer> ports) {
    Map<String, Object> ready = new LinkedHashMap<>();
    ready.put("ready", true);
    ready.put("port", server.port());
    ready.put("ports", ports);
    ready.put("http", server.httpPort());
    ready.put("pg", server.pgPort());
    return Json.write(ready);
  }

  private TestServerOptions options() {
    String root = values.get("--root");
    if (root == null) {
      throw new IllegalArgumentException("--root is needed; --help lists the options");
    }
    int first = number("--port", 0);
    int count = number("--ports", 1);
    List<Integer> ports = new ArrayList<>();
    for (int n = 0; n < count; n++) {
      ports.add(first == 0 ? 0 : first + n);
    }
    return new TestServerOptions(
        Path.of(root),
        values.getOrDefault("--host", "127.0.0.1"),
        ports,
        values.get("--user"),
        values.get("--password"),
        values.get("--token"),
        tls(),
        values.containsKey("--like")
            ? Release.parse("--like", values.get("--like"))
            : Release.fromEnvironment());
  }

  private TlsFiles tls() {
    TlsFiles pem = null;
    if (together("--tls-cert", "--tls-key")) {
      pem = TlsFiles.pem(Path.of(values.get("--tls-cert")), Path.of(values.get("--tls-key")));
    }
    if (together("--tls-keystore", "--tls-password")) {
      if (pem != null) {
        throw new IllegalArgumentException("--tls-cert and --tls-keystore exclude each other");
      }
      return TlsFiles.pkcs12(Path.of(values.get("--tls-keystore")), values.get("--tls-password"));
    }
    return pem;
  }

  private boolean together(String one, String other) {
    if (values.containsKey(one) != values.containsKey(other)) {
      throw new IllegalArgumentException(one + " and " + other + ": give both or none");
    }
    return values.containsKey(one);
  }

  private boolean flag(String option) {
    String value = values.getOrDefault(option, "false");
    if (!Set.of("true", "false").contains(value)) {
      throw new IllegalArgumentException(option + " " + value + ": neither true nor false");
    }
    return Boolean.parseBoolean(value);
  }

  private int number(String option, int otherwise) {
    String value = values.get(option);
    if (value == null) {
      return otherwise;
    }
    try {
      return Integer.parseUnsignedInt(value);
    } catch (NumberFormatException e) {
      throw new IllegalArgumentException(option + " " + value + ": not a number from 0");
    }
  }
}

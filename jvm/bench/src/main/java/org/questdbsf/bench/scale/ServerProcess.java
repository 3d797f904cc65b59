package org.questdbsf.bench.scale;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.IOException;
import java.io.InputStream;
import java.net.Proxy;
import java.net.URI;
import java.net.URLConnection;
import java.net.URLEncoder;
import java.nio.file.Path;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** The test server, in its own process, so that its work is not measured. */
final class ServerProcess implements AutoCloseable {
  /** Counts since the server started. */
  record Counts(long rows, long sqlRequests, long sqlConnections) {}

  private final Process process;
  private final long port;

  ServerProcess(Path jar, Path directory) throws IOException {
    Path log = directory.resolveSibling("scale-server.log");
    ProcessBuilder command =
        new ProcessBuilder(
                Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                "-XX:TieredStopAtLevel=1",
                "-XX:+UseSerialGC",
                "-Dquestdbsf.testserver.noConsole=true",
                "-jar",
                jar.toString(),
                "--root",
                directory.resolve("server").toString())
            .redirectError(log.toFile());
    // Rows stay in the WAL: applying them to 1,000 tables takes more than 20,000 descriptors.
    command.environment().put("QDB_CAIRO_WAL_APPLY_ENABLED", "false");
    process = command.start();
    Runtime.getRuntime().addShutdownHook(new Thread(this::close));
    String ready = process.inputReader(UTF_8).readLine();
    if (ready == null) {
      throw new IOException("the test server did not start; see " + log);
    }
    port = number(ready, "port");
  }

  String address() {
    return "127.0.0.1:" + port;
  }

  void run(String sql) throws IOException {
    get("/exec?query=" + URLEncoder.encode(sql, UTF_8));
  }

  Counts counts() throws IOException {
    String json = get("/qwp/counters");
    return new Counts(
        number(json, "rows_received"),
        number(json, "http_requests"),
        number(json, "http_connections"));
  }

  private String get(String path) throws IOException {
    URLConnection request =
        URI.create("http://" + address() + path).toURL().openConnection(Proxy.NO_PROXY);
    request.setRequestProperty("Connection", "close");
    try (InputStream body = request.getInputStream()) {
      return new String(body.readAllBytes(), UTF_8);
    }
  }

  /** The first number with this key. */
  private static long number(String json, String key) throws IOException {
    Matcher found = Pattern.compile('"' + key + "\": ?(\\d+)").matcher(json);
    if (!found.find()) {
      throw new IOException("the test server's answer lacks " + key + ": " + json);
    }
    return Long.parseLong(found.group(1));
  }

  /** Kills the server: its data is of no further use. */
  @Override
  public void close() {
    process.destroyForcibly().onExit().join();
  }
}

package org.questdbsf.command;

import java.io.PrintStream;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Optional;
import org.questdbsf.check.CheckReport;
import org.questdbsf.check.ServerCheck;
import org.questdbsf.config.SenderConfig;
import org.questdbsf.error.SfException;
import org.questdbsf.net.Endpoint;

/**
 * Checks servers and tables and prints a {@link CheckReport}. {@code questdb-sf check} runs it as:
 *
 * <pre>QDB_CLIENT_CONF='ws::addr=HOST:9000;' java -cp ... CheckCommand [--features] [TABLE ...]
 * </pre>
 *
 * <p>The flag adds {@link ServerCheck#features}, which commands that only connect do without.
 *
 * <p>Exit status: 0 no error was found; 1 some were; 2 the connect string cannot be used.
 */
public final class CheckCommand {
  private CheckCommand() {}

  /** Runs the command line and exits the JVM with its status. */
  public static void main(String[] arguments) throws InterruptedException {
    boolean features = arguments.length > 0 && arguments[0].equals("--features");
    List<String> tables = List.of(arguments).subList(features ? 1 : 0, arguments.length);
    CheckReport report = new CheckReport();
    int status;
    try {
      ServerCheck check = new ServerCheck(SenderConfig.fromEnvironment(), report);
      Optional<Endpoint> server = check.servers();
      if (features) {
        check.features(tables.isEmpty() ? "" : tables.get(0));
      }
      if (server.isPresent()) {
        for (String table : tables) {
          check.table(server.get(), table, false);
        }
      }
      status = report.hasErrors() ? 1 : 0;
    } catch (SfException e) {
      report.error("connect string", e.getMessage(), "");
      status = 2;
    }
    new PrintStream(System.out, true, StandardCharsets.UTF_8).println(report.toJson());
    System.exit(status);
  }
}

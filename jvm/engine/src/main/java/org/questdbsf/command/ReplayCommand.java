package org.questdbsf.command;

import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.io.PrintStream;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.StringJoiner;
import org.questdbsf.config.SenderConfig;
import org.questdbsf.deadletter.RowReplay;
import org.questdbsf.net.JsonString;

/**
 * Sends the rows on standard input to the server in {@code QDB_CLIENT_CONF}.
 *
 * <p>Each line is a JSON array of two objects: the operator's flags ({@code table}, {@code
 * timestamp}, {@code table_column}, and the options that {@code ReplayOptions} reads) and a line of
 * a dead-letter file. An empty line ends a batch. The answer to a batch is one line with a JSON
 * array: for each row null if the server has acknowledged it, or else why it was not sent. Its last
 * element counts the outdated rows.
 */
public final class ReplayCommand {
  private ReplayCommand() {}

  /** Runs until the input ends. */
  public static void main(String[] args) throws IOException, InterruptedException {
    var in = new BufferedReader(new InputStreamReader(System.in, StandardCharsets.UTF_8));
    var out = new PrintStream(System.out, true, StandardCharsets.UTF_8);
    try (RowReplay replay = new RowReplay(System.getenv(SenderConfig.ENVIRONMENT_VARIABLE))) {
      List<String> batch = new ArrayList<>();
      for (String line = in.readLine(); line != null; line = in.readLine()) {
        if (line.isEmpty()) {
          out.println(json(replay.send(batch), replay.outdated()));
          batch.clear();
        } else {
          batch.add(line);
        }
      }
    }
  }

  private static String json(String[] reasons, long outdated) {
    StringJoiner json = new StringJoiner(",", "[", "]");
    for (String reason : reasons) {
      json.add(reason == null ? "null" : JsonString.quote(reason));
    }
    return json.add(Long.toString(outdated)).toString();
  }
}

package org.questdbsf.command;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.List;
import org.questdbsf.net.sql.JsonReader;
import org.questdbsf.net.sql.JsonReader.MalformedJsonException;

/**
 * Starts a command with the arguments on standard input, as a JSON array. On Windows, Java's own
 * launcher replaces each character that the system's code page lacks, as in a table's name.
 */
public final class Launcher {
  private Launcher() {}

  /** Runs the main class that the only argument names. */
  public static void main(String[] args)
      throws IOException, MalformedJsonException, ReflectiveOperationException {
    String json = new String(System.in.readAllBytes(), StandardCharsets.UTF_8);
    Object arguments =
        ((List<?>) JsonReader.read(json)).stream().map(String.class::cast).toArray(String[]::new);
    Class.forName(args[0]).getMethod("main", String[].class).invoke(null, arguments);
  }
}

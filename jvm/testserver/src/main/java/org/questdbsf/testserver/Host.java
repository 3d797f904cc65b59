package org.questdbsf.testserver;

import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.io.PrintStream;
import java.nio.charset.StandardCharsets;

/**
 * Runs test servers one after another in one JVM, because a warm JVM starts them much faster.
 *
 * <p>A line on stdin starts a server; it holds the options of {@link Main}, separated by tabs. The
 * next line stops it, and {@code stopped} on stdout confirms that. The JVM exits when stdin ends or
 * a server fails to start or stop.
 */
public final class Host {
  private Host() {}

  /** Takes no arguments. */
  public static void main(String[] args) {
    PrintStream out = System.out;
    System.setOut(System.err);
    BufferedReader in =
        new BufferedReader(new InputStreamReader(System.in, StandardCharsets.UTF_8));
    try {
      for (String options = in.readLine(); options != null; options = in.readLine()) {
        try (TestServer ignored = new Main(options.split("\t", -1)).start()) {
          in.readLine();
        }
        out.println("stopped");
      }
    } catch (IOException | RuntimeException e) {
      e.printStackTrace();
      System.exit(1);
    }
    System.exit(0);
  }
}

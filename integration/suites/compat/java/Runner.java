import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.BufferedReader;
import java.io.File;
import java.io.InputStreamReader;
import java.io.PrintStream;
import java.net.URL;
import java.net.URLClassLoader;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import javax.tools.ToolProvider;

/**
 * Compiles and runs programs one after another, because a JVM starts Spark much faster the second
 * time. Its argument is the connector's jar.
 *
 * <p>A line on stdin has a source file, a directory and the program's arguments, separated by tabs.
 * When the program has ended, the file {@code printed} in that directory has its output and errors.
 */
public final class Runner {
  public static void main(String[] arguments) throws Exception {
    String libraries = arguments[0] + File.pathSeparator + System.getProperty("java.class.path");
    ClassLoader shared = Thread.currentThread().getContextClassLoader();
    BufferedReader in = new BufferedReader(new InputStreamReader(System.in, UTF_8));
    for (String line = in.readLine(); line != null; line = in.readLine()) {
      String[] words = line.split("\t");
      Path work = Path.of(words[1]);
      try (PrintStream out = new PrintStream(work.resolve("printing").toFile(), UTF_8)) {
        System.setOut(out);
        String[] options = {"-proc:none", "-cp", libraries, "-d", words[1], words[0]};
        if (ToolProvider.getSystemJavaCompiler().run(null, null, null, options) != 0) {
          throw new IllegalStateException(words[0] + " does not compile");
        }
        ClassLoader own = new URLClassLoader(new URL[] {work.toUri().toURL()}, shared);
        Thread.currentThread().setContextClassLoader(own);
        try {
          own.loadClass("Program")
              .getMethod("main", String[].class)
              .invoke(null, (Object) Arrays.copyOfRange(words, 2, words.length));
        } catch (ReflectiveOperationException e) {
          e.printStackTrace(out);
        }
      }
      Files.move(work.resolve("printing"), work.resolve("printed"));
    }
  }
}

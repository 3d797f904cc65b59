package org.questdbsf.runtime;

import java.io.BufferedInputStream;
import java.io.File;
import java.io.FileInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.ByteBuffer;
import java.nio.charset.CharacterCodingException;
import java.nio.charset.StandardCharsets;
import java.nio.file.InvalidPathException;
import java.nio.file.Path;

/**
 * Reads the text files that users save: UTF-8, with or without a byte-order mark. Messages are
 * clauses that follow the file's name, and never show its content.
 */
public final class UserText {
  /** The advice for text that the JVM cannot exchange with the operating system. */
  public static final String USE_UTF8_LOCALE = "start the process with LC_ALL=C.UTF-8";

  private static final String NOT_UTF8 =
      "is not UTF-8 text (it may be UTF-16 or Windows-1252); save it as UTF-8";

  private UserText() {}

  /** Converts a name to a path. Fails for a non-ASCII name in the C locale. */
  public static Path path(String name) throws IOException {
    try {
      return Path.of(name);
    } catch (InvalidPathException e) {
      if (File.separatorChar != '/') {
        throw new IOException("has a name that Windows forbids (" + e.getReason() + ")", e);
      }
      throw new IOException(
          name.indexOf(0) >= 0
              ? "has a NUL character in its name; remove it"
              : "has a name that this process's locale cannot encode; " + USE_UTF8_LOCALE,
          e);
    }
  }

  /** Reads a text file of at most {@code limit} bytes, without its byte-order mark. */
  public static String read(String file, int limit) throws IOException {
    ByteBuffer content = ByteBuffer.wrap(bytes(path(file), limit));
    String text;
    try {
      text = StandardCharsets.UTF_8.newDecoder().decode(content).toString();
    } catch (CharacterCodingException e) {
      throw new IOException(NOT_UTF8, e);
    }
    if (text.indexOf(0) >= 0) { // UTF-16 without a byte-order mark can be valid UTF-8
      throw new IOException(NOT_UTF8);
    }
    return withoutMark(text);
  }

  /** Reads at most {@code limit} bytes. The size of a device or pipe is known only by reading. */
  public static byte[] bytes(Path file, int limit) throws IOException {
    byte[] content;
    // Avoid FileChannel, because an interrupt closes it. The buffer keeps readNBytes from seeking,
    // which a pipe does not allow.
    try (InputStream in = new BufferedInputStream(new FileInputStream(file.toFile()))) {
      content = in.readNBytes(limit + 1);
    } catch (IOException e) {
      throw new IOException("cannot be read (" + e.getMessage() + ")", e);
    }
    if (content.length > limit) {
      throw new IOException("is larger than the limit of " + limit + " bytes");
    }
    return content;
  }

  /** Removes a leading byte-order mark, which {@code $(cat FILE)} also puts into a variable. */
  public static String withoutMark(String text) {
    return !text.isEmpty() && text.charAt(0) == 0xfeff ? text.substring(1) : text;
  }

  /**
   * Returns an environment variable, or null.
   *
   * @throws IOException if the JVM has replaced bytes that its locale cannot decode
   */
  public static String variable(String name) throws IOException {
    String value = System.getenv(name);
    if (value != null && value.indexOf(0xfffd) >= 0) {
      throw new IOException(
          "has bytes that this process's locale cannot decode; write it in UTF-8, and "
              + USE_UTF8_LOCALE);
    }
    return value;
  }
}

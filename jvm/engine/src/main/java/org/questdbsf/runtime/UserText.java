package org.questdbsf.runtime;

import java.io.BufferedInputStream;
import java.io.File;
import java.io.FileInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.ByteBuffer;
import java.nio.CharBuffer;
import java.nio.charset.Charset;
import java.nio.charset.StandardCharsets;
import java.nio.file.InvalidPathException;
import java.nio.file.Path;

/**
 * Reads the text files that users save: UTF-8 or UTF-16, with or without a byte-order mark. A code
 * page such as Windows-1252 cannot be told from the others, so it is refused, not guessed. Messages
 * are clauses that follow the file's name, and never show its content.
 */
public final class UserText {
  /** The advice for text that the JVM cannot exchange with the operating system. */
  public static final String USE_UTF8_LOCALE = "start the process with LC_ALL=C.UTF-8";

  private static final String SAVE_AS_UTF8 = "; save it as UTF-8";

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
    byte[] content = bytes(path(file), limit);
    Charset charset = charset(content);
    CharBuffer decoded = CharBuffer.allocate(content.length);
    boolean invalid =
        charset.newDecoder().decode(ByteBuffer.wrap(content), decoded, true).isError();
    String text = decoded.flip().toString();
    if (text.indexOf(0) >= 0) {
      throw new IOException("has NUL characters, so it is not UTF-8 or UTF-16 text" + SAVE_AS_UTF8);
    }
    if (invalid) {
      long line = 1 + text.chars().filter(c -> c == '\n').count();
      String guess = charset.equals(StandardCharsets.UTF_8) ? " (it may be Windows-1252)" : "";
      throw new IOException("is not " + charset + " in line " + line + guess + SAVE_AS_UTF8);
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

  /** Detects UTF-16 by its mark, or by the zero bytes of text that is mostly ASCII. */
  public static Charset charset(byte[] content) {
    int mark = content.length < 2 ? 0 : ByteBuffer.wrap(content).getChar();
    int[] zeros = new int[2];
    for (int i = 0; i < content.length; i++) {
      zeros[i % 2] += content[i] == 0 ? 1 : 0;
    }
    if (mark == 0xfffe || (mark != 0xfeff && zeros[1] > content.length / 4)) {
      return StandardCharsets.UTF_16LE;
    }
    boolean bigEndian = mark == 0xfeff || zeros[0] > content.length / 4;
    return bigEndian ? StandardCharsets.UTF_16BE : StandardCharsets.UTF_8;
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

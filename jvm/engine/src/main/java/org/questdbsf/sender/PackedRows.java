package org.questdbsf.sender;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.math.BigDecimal;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.time.temporal.ChronoUnit;
import java.util.Arrays;
import java.util.UUID;
import org.questdbsf.qwp.QwpType;

/**
 * Adds a row that Python has packed into one array, because a call into the JVM costs more than all
 * the work on a cell. Producer's thread only.
 *
 * <p>The array begins with a count and the names of the table and the columns. A cell for each
 * column follows, and one for the designated timestamp. A cell is a letter for its type and then
 * its value. Numbers are little-endian, and a text is its length in four bytes followed by its
 * UTF-8. {@code questdb_sf.sender._packer} writes all this.
 */
@SuppressWarnings("ByteBufferBackingArray") // each buffer wraps a whole array
public final class PackedRows {
  private static final int PADDED_BYTES = 256;

  private final Sender sender;

  public PackedRows(Sender sender) {
    this.sender = sender;
  }

  /**
   * Adds the row, or throws as {@link Row} does and leaves no row open. A row that ends early is
   * checked as far as it goes, and discarded.
   */
  public void add(byte[] packed) throws InterruptedException {
    ByteBuffer in = wrap(packed);
    read(names(in), null, in);
  }

  /**
   * Prepares for rows of one fixed layout.
   *
   * @param names the beginning of such a row
   * @param letters those of the cells, which then hold only values. Three more letters stand for
   *     cells that are padded to 256 bytes: S and V for a text with a length of one byte, and * for
   *     a cell with its own letter
   * @param memory where the caller puts the cells of each row
   */
  public Template template(byte[] names, byte[] letters, ByteBuffer memory) {
    return new Template(names(wrap(names)), letters, memory);
  }

  /** See {@link #template}. */
  public final class Template {
    private final String[] names;
    private final byte[] letters;
    private final ByteBuffer memory;
    private final ByteBuffer copy;

    private Template(String[] names, byte[] letters, ByteBuffer memory) {
      this.names = names;
      this.letters = letters;
      this.memory = memory;
      this.copy = wrap(new byte[memory.capacity()]);
    }

    /** As {@link PackedRows#add}, for the row that is in the memory now. */
    public void add() throws InterruptedException {
      memory.get(0, copy.array());
      read(names, letters, copy.clear());
    }
  }

  private void read(String[] names, byte[] letters, ByteBuffer in) throws InterruptedException {
    try {
      Row row = sender.table(names[0]);
      for (int i = 0; i < names.length && in.hasRemaining(); i++) {
        int start = in.position();
        byte letter = letters == null ? in.get() : letters[i];
        byte type = letter == '*' ? in.get() : letter;
        if (i + 1 < names.length) {
          put(row, names[i + 1], type, in);
        } else {
          end(row, type, in);
        }
        if (letter == '*' || letter == 'S' || letter == 'V') {
          in.position(start + PADDED_BYTES);
        }
      }
    } finally {
      sender.cancelRow();
    }
  }

  private static ByteBuffer wrap(byte[] bytes) {
    return ByteBuffer.wrap(bytes).order(ByteOrder.LITTLE_ENDIAN);
  }

  private static String[] names(ByteBuffer in) {
    String[] names = new String[in.getInt()];
    Arrays.setAll(names, i -> text(in));
    return names;
  }

  private static void put(Row row, String name, byte type, ByteBuffer in) {
    switch (type) {
      case '-' -> row.nullColumn(name);
      case 's', 'v', 'S', 'V' -> {
        int length = type == 's' || type == 'v' ? in.getInt() : in.get() & 0xFF;
        QwpType wire = type == 's' || type == 'S' ? QwpType.SYMBOL : QwpType.VARCHAR;
        row.utf8(name, wire, in.array(), in.position(), length);
        in.position(in.position() + length);
      }
      case 'b' -> row.boolColumn(name, in.getLong() != 0);
      case 'l' -> row.longColumn(name, in.getLong());
      case 'd' -> row.doubleColumn(name, in.getDouble());
      case 't', 'T' -> row.timestampColumn(name, micros(type, in), ChronoUnit.MICROS);
      case 'n' -> row.timestampColumn(name, in.getLong(), ChronoUnit.NANOS);
      case 'e' -> row.decimalColumn(name, new BigDecimal(text(in)));
      case 'u' -> row.uuidColumn(name, new UUID(in.getLong(), in.getLong()));
      case 'i' -> row.ipv4Column(name, in.getLong());
      case 'x' -> {
        byte[] bytes = new byte[in.getInt()];
        in.get(bytes);
        row.binaryColumn(name, bytes);
      }
      case 'a' -> {
        int[] lengths = new int[in.getInt()];
        Arrays.setAll(lengths, i -> in.getInt());
        double[] elements = new double[in.getInt()];
        Arrays.setAll(elements, i -> in.getDouble());
        row.doubleArrayColumn(name, elements, lengths);
      }
      default -> throw new IllegalArgumentException("a cell of type " + type);
    }
  }

  private static void end(Row row, byte type, ByteBuffer in) throws InterruptedException {
    switch (type) {
      case '-' -> row.atNow();
      case 't', 'T' -> row.at(micros(type, in), ChronoUnit.MICROS);
      case 'n' -> row.at(in.getLong(), ChronoUnit.NANOS);
      default -> throw new IllegalArgumentException("a designated timestamp of type " + type);
    }
  }

  /** T has days, seconds and microseconds, which Python is slow to add up. */
  private static long micros(byte type, ByteBuffer in) {
    return type == 't'
        ? in.getLong()
        : (in.getInt() * 86_400L + in.getInt()) * 1_000_000 + in.getInt();
  }

  private static String text(ByteBuffer in) {
    int length = in.getInt();
    int at = in.position();
    in.position(at + length);
    return new String(in.array(), at, length, UTF_8);
  }
}

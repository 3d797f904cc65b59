package org.questdbsf.sender;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.math.BigDecimal;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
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
   * Adds the row, or throws as {@link CellRows} does and leaves no row open. A row that ends early
   * is checked as far as it goes, and discarded.
   */
  public void add(byte[] packed) throws InterruptedException {
    ByteBuffer in = wrap(packed);
    String[] names = names(in);
    Cell[] cells = new Cell[names.length];
    int count = 0;
    boolean whole = false;
    while (!whole && in.hasRemaining()) {
      whole = count + 1 == names.length;
      cells[count] = cell(names, count, in.get(), in);
      count += cells[count] == null ? 0 : 1;
    }
    sender.addRow(names[0], count == cells.length ? cells : Arrays.copyOf(cells, count), whole);
  }

  /** Announces that a column of whole blocks has dates. The empty name is the timestamp's. */
  public void expectDates(String table, String column) {
    sender.tables().noteDates(table, column, true);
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

  /**
   * See {@link #template}. Its usual cells are refilled in place, because JPype answers a garbage
   * collection in Java with a full one in Python.
   */
  public final class Template {
    private final String[] names;
    private final byte[] letters;
    private final ByteBuffer memory;
    private final ByteBuffer copy;
    private final int[] starts;
    private final Cell[] cells;

    private Template(String[] names, byte[] letters, ByteBuffer memory) {
      this.names = names;
      this.letters = letters;
      this.memory = memory;
      this.copy = wrap(new byte[memory.capacity()]);
      this.starts = new int[letters.length];
      this.cells = new Cell[letters.length];
      for (int i = 0; i < letters.length; i++) {
        starts[i] = copy.position();
        cells[i] = letters[i] == '*' ? null : cell(names, i, letters[i], copy);
        if (letters[i] == '*' || letters[i] == 'S' || letters[i] == 'V') {
          copy.position(starts[i] + PADDED_BYTES);
        }
      }
    }

    /** As {@link PackedRows#add}, for the row that is in the memory now. */
    public void add() throws InterruptedException {
      refill();
      int time = cells.length - 1;
      sender.addRow(names[0], cells[time] == null ? Arrays.copyOf(cells, time) : cells, true);
    }

    private void refill() {
      byte[] bytes = copy.array();
      memory.get(0, bytes);
      for (int i = 0; i < cells.length; i++) {
        int at = starts[i];
        switch (letters[i]) {
          case '*' -> cells[i] = cell(names, i, bytes[at], copy.position(at + 1));
          case 'S', 'V' -> cells[i].bits = bytes[at] & 0xFF;
          case 'T' -> cells[i].bits = micros(copy.position(at));
          default -> cells[i].bits = copy.getLong(at);
        }
      }
    }
  }

  /**
   * Prepares for rows of any layout.
   *
   * @param memory where the caller puts the length of each row in four bytes, and then the row
   */
  public Shared shared(ByteBuffer memory) {
    return new Shared(memory);
  }

  /** See {@link #shared}. */
  public final class Shared {
    private final ByteBuffer memory;

    private Shared(ByteBuffer memory) {
      this.memory = memory.duplicate().order(ByteOrder.LITTLE_ENDIAN);
    }

    /** As {@link PackedRows#add}, for the row that is in the memory now. */
    public void add() throws InterruptedException {
      byte[] packed = new byte[memory.getInt(0)];
      memory.get(Integer.BYTES, packed);
      PackedRows.this.add(packed);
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

  /** Reads a row's cell. The last one is null if the server assigns the time. */
  private static Cell cell(String[] names, int index, byte type, ByteBuffer in) {
    if (index + 1 < names.length) {
      return cell(names[index + 1], type, in);
    }
    return type == '-' ? null : cell("", type, in).asDesignated();
  }

  private static Cell cell(String name, byte type, ByteBuffer in) {
    return switch (type) {
      case '-' -> Cell.ofNull(name);
      case 's', 'v', 'S', 'V' -> {
        int length = type == 's' || type == 'v' ? in.getInt() : in.get() & 0xFF;
        QwpType wire = type == 's' || type == 'S' ? QwpType.SYMBOL : QwpType.VARCHAR;
        int at = in.position();
        in.position(at + length);
        yield new Cell(name, false, wire, length, new Cell.Text(in.array(), at));
      }
      case 'b' -> Cell.of(name, QwpType.BOOLEAN, in.getLong());
      case 'l' -> Cell.of(name, QwpType.LONG, in.getLong());
      case 'd' -> Cell.of(name, QwpType.DOUBLE, in.getLong());
      case 't' -> Cell.of(name, QwpType.TIMESTAMP, in.getLong());
      case 'D' -> Cell.ofDate(name, in.getLong());
      case 'T' -> Cell.of(name, QwpType.TIMESTAMP, micros(in));
      case 'n' -> Cell.of(name, QwpType.TIMESTAMP_NANOS, in.getLong());
      case 'e' -> Cell.of(name, QwpType.DECIMAL256, new BigDecimal(text(in)));
      case 'u' -> Cell.of(name, QwpType.UUID, new UUID(in.getLong(), in.getLong()));
      case 'i' -> Cell.of(name, QwpType.IPV4, in.getLong());
      case 'x' -> {
        byte[] bytes = new byte[in.getInt()];
        in.get(bytes);
        yield Cell.of(name, QwpType.BINARY, bytes);
      }
      case 'a' -> {
        int[] lengths = new int[in.getInt()];
        Arrays.setAll(lengths, i -> in.getInt());
        double[] elements = new double[in.getInt()];
        Arrays.setAll(elements, i -> in.getDouble());
        yield Cell.of(name, QwpType.DOUBLE_ARRAY, new Cell.Doubles(elements, lengths));
      }
      default -> throw new IllegalArgumentException("a cell of type " + type);
    };
  }

  /** T has days, seconds and microseconds, which Python is slow to add up. */
  private static long micros(ByteBuffer in) {
    return (in.getInt() * 86_400L + in.getInt()) * 1_000_000 + in.getInt();
  }

  private static String text(ByteBuffer in) {
    int length = in.getInt();
    int at = in.position();
    in.position(at + length);
    return new String(in.array(), at, length, UTF_8);
  }
}

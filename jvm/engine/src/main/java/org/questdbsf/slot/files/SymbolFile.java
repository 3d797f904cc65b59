package org.questdbsf.slot.files;

import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.BufferUnderflowException;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.zip.CRC32C;
import org.questdbsf.slot.io.DiskFullException;
import org.questdbsf.slot.io.DiskIo;
import org.questdbsf.slot.log.Symbols;

/**
 * The file {@code .symbol-dict}, which keeps the symbols of frames that are gone
 * (docs/internals/slot-format.md, "The dictionary"). An entry's position is its id.
 *
 * <pre>
 * "SYD1", u8 version 1, 3 reserved bytes; then chunks:
 * varint entries, varint bytes, the entries (varint length, UTF-8), u32 CRC-32C of the chunk
 * </pre>
 *
 * <p>Not thread-safe: the keeper is the only writer.
 */
public final class SymbolFile {
  public static final String FILE = ".symbol-dict";

  private static final byte[] HEADER = {'S', 'Y', 'D', '1', 1, 0, 0, 0};
  private static final int MAGIC_AND_VERSION = 5;

  /** Above the largest dictionary that a server takes, with the overhead of its chunks. */
  private static final int MAX_BYTES = 320 << 20;

  private final Path directory;
  private final Path file;
  private final DiskIo io;

  private List<byte[]> stored = new ArrayList<>();
  private boolean exists;
  private boolean whole; // the file has a header, and nothing after its last valid chunk
  private int count;
  private long end; // of the last valid chunk; 0 without a header
  private boolean forced;

  /** Stands for a file without entries, until {@link #read}. */
  public SymbolFile(Path directory, DiskIo io) {
    this.directory = directory;
    this.file = directory.resolve(FILE);
    this.io = io;
  }

  /** Reads the existing file up to its first bad chunk, which is no damage by itself. */
  public void read() throws IOException {
    byte[] header = io.readHead(file, HEADER.length); // first: the rest may be a huge hole
    exists = true;
    if (header.length < HEADER.length
        || !Arrays.equals(header, 0, MAGIC_AND_VERSION, HEADER, 0, MAGIC_AND_VERSION)) {
      return;
    }
    byte[] bytes = io.readHead(file, MAX_BYTES);
    ByteBuffer in = ByteBuffer.wrap(bytes).order(ByteOrder.LITTLE_ENDIAN).position(HEADER.length);
    do {
      end = in.position();
      count = stored.size();
    } while (readChunk(in));
    stored.subList(count, stored.size()).clear();
    whole = end == bytes.length;
  }

  private boolean readChunk(ByteBuffer in) {
    try {
      final int start = in.position();
      int entries = length(in);
      int bytes = length(in);
      ByteBuffer body = in.slice(in.position(), bytes);
      in.position(in.position() + bytes);
      if (entries == 0 || crc(in.array(), start, in.position() - start) != in.getInt()) {
        return false;
      }
      for (int i = 0; i < entries; i++) {
        byte[] text = new byte[length(body)];
        body.get(text);
        stored.add(text);
      }
      return !body.hasRemaining();
    } catch (BufferUnderflowException e) {
      return false;
    }
  }

  /** Reads a varint that counts some of the remaining bytes. */
  private static int length(ByteBuffer in) {
    long value = 0;
    for (int shift = 0; shift < Integer.SIZE; shift += 7) {
      byte next = in.get();
      value |= (next & 0x7FL) << shift;
      if (next >= 0 && value <= in.remaining()) {
        return (int) value;
      } else if (next >= 0) {
        break;
      }
    }
    throw new BufferUnderflowException();
  }

  /** Hands over the entries that were read. They may be many, so they are not kept. */
  public List<byte[]> takeStored() {
    List<byte[]> entries = stored;
    stored = List.of();
    return entries;
  }

  /** Creates the file, or cuts it after its last valid chunk. */
  public void prepare() throws IOException {
    if (!whole) {
      DiskIo.replace(io, file, end == 0 ? HEADER : io.readHead(file, (int) end), true);
      io.forceDirectory(directory);
      end = Math.max(end, HEADER.length);
      exists = true;
      whole = true;
      forced = true;
    }
  }

  /** Appends the entries that the file lacks. Exception messages start with the file name. */
  void write(Symbols symbols, boolean force) throws IOException {
    try {
      if (symbols.count() > count) {
        prepare();
        byte[] chunk =
            chunk(symbols.count() - count, symbols.entries().encode(count, symbols.count()));
        forced = false;
        io.write(file, end, chunk);
        end += chunk.length;
        count = symbols.count();
      }
      if (force && !forced && count > 0) {
        io.force(file);
        forced = true;
      }
    } catch (IOException e) {
      throw DiskFullException.naming(FILE, e);
    }
  }

  /** Removes all entries, durably. The slot must hold no frame. */
  void clear() throws IOException {
    count = 0;
    end = 0;
    whole = false;
    try {
      if (exists) {
        prepare();
      }
    } catch (DiskFullException e) { // the next write creates the file
      io.delete(file);
      io.forceDirectory(directory);
      exists = false;
    }
  }

  private static byte[] chunk(int entries, byte[] body) {
    ByteArrayOutputStream out = new ByteArrayOutputStream(body.length + 16);
    for (int value : new int[] {entries, body.length}) {
      int rest = value;
      for (; rest >= 0x80; rest >>>= 7) {
        out.write(rest | 0x80);
      }
      out.write(rest);
    }
    out.writeBytes(body);
    out.writeBytes(new byte[Integer.BYTES]);
    byte[] chunk = out.toByteArray();
    int crcAt = chunk.length - Integer.BYTES;
    ByteBuffer.wrap(chunk).order(ByteOrder.LITTLE_ENDIAN).putInt(crcAt, crc(chunk, 0, crcAt));
    return chunk;
  }

  private static int crc(byte[] bytes, int from, int length) {
    CRC32C crc = new CRC32C();
    crc.update(bytes, from, length);
    return (int) crc.getValue();
  }
}

package org.questdbsf.qwp.encode;

import java.util.Arrays;
import java.util.Objects;
import org.questdbsf.error.ErrorCode;
import org.questdbsf.error.SfException;
import org.questdbsf.qwp.LittleEndian;
import org.questdbsf.qwp.QwpLimits;
import org.questdbsf.qwp.Utf8;
import org.questdbsf.qwp.Varint;

/**
 * Maps symbol texts to dense ids starting at 0 (docs/internals/protocol.md, "Columns"). Texts are
 * stored contiguously in the format of a delta section, so one copy writes a range of ids.
 *
 * <p>Only the producer thread writes. Another thread may read the ids below any size that the
 * producer published to it by release and acquire. It may use {@link #utf8}, {@link #encoded},
 * {@link #encodedBytes} and {@link MessageEncoder} on those ids.
 */
public final class SymbolDictionary {
  /** Replaced as a whole when either array grows, so a reader always sees a matching pair. */
  private record Texts(byte[] encoded, int[] starts) {
    /** Offset of an id's text. It ends where the next id starts. */
    int textStart(int id) {
      int at = starts[id];
      while (encoded[at++] < 0) {
        // Skip the length prefix.
      }
      return at;
    }
  }

  /** A text up to this length has a key of two words: its bytes, and its length in the last. */
  private static final int SHORT_BYTES = 15;

  /** The second word of the key of every longer text. */
  private static final long LONG_TEXT = -1;

  private final int maxSymbols;
  private volatile Texts texts;
  private int size;

  /** Two words for each id. A short text is compared without a loop; a long one has its hash. */
  private long[] keys;

  /** Hash table of id + 1. It starts sparse, because each collision costs a mispredicted branch. */
  private int[] slots;

  @SuppressWarnings("UnusedVariable")
  private long prefetched; // keeps the compiler from dropping the loads

  private byte[] scratch = new byte[256];

  /** Creates a dictionary for up to {@link QwpLimits#MAX_SYMBOLS} entries. */
  public SymbolDictionary() {
    this(QwpLimits.MAX_SYMBOLS);
  }

  /** Creates a dictionary that throws SYMBOLS_EXHAUSTED beyond {@code maxSymbols} entries. */
  public SymbolDictionary(int maxSymbols) {
    this.maxSymbols = maxSymbols;
    int ids = Integer.highestOneBit(Math.max(1, Math.min(256, maxSymbols)));
    texts = new Texts(new byte[16 * ids], new int[ids + 1]);
    keys = new long[2 * ids];
    slots = new int[16 * ids];
  }

  /**
   * Returns a text's id, assigning the next one if the text is new.
   *
   * @throws SfException VALUE_INVALID if the bytes are not UTF-8 or exceed {@link
   *     QwpLimits#MAX_SYMBOL_BYTES}, SYMBOLS_EXHAUSTED if the dictionary is full
   */
  public int idOf(byte[] utf8, int off, int len) {
    Objects.checkFromIndexSize(off, len, utf8.length);
    return idOf(utf8, off, len, null);
  }

  /** Like {@link #idOf(byte[], int, int)}. Refuses unpaired surrogates. */
  public int idOf(CharSequence text) {
    return idOf(text, null);
  }

  int idOf(CharSequence text, CellLocation cell) {
    long most = Utf8.maxBytes(text);
    if (most > scratch.length) {
      if (text.length() > QwpLimits.MAX_SYMBOL_BYTES) {
        throw tooLong(text.length(), cell);
      }
      scratch = new byte[(int) Math.max(most, scratch.length * 2L)];
    }
    int len = Utf8.encode(text, scratch, 0);
    if (len < 0) {
      throw refused(
          ErrorCode.VALUE_INVALID,
          "the symbol has half of a surrogate pair at character " + (-1 - len),
          cell);
    }
    return idOf(scratch, 0, len, cell);
  }

  int idOf(byte[] utf8, int off, int len, CellLocation cell) {
    int id = find(utf8, off, len);
    if (id >= 0) {
      return id;
    }
    add(utf8, off, len, cell);
    return size - 1;
  }

  /** Returns a text's id, or −1 if it has none. */
  int find(byte[] utf8, int off, int len) {
    if (len > SHORT_BYTES) {
      return findLong(utf8, off, len);
    }
    long low = low(utf8, off, len);
    long high = high(utf8, off, len);
    int mask = slots.length - 1;
    for (int slot = hash(low, high), id; (id = slots[slot & mask] - 1) >= 0; slot++) {
      if ((keys[2 * id] ^ low | keys[2 * id + 1] ^ high) == 0) {
        return id;
      }
    }
    return -1;
  }

  /** Whether the tables are likely to be larger than the processor's nearest caches. */
  boolean isLarge() {
    return size > 1 << 13;
  }

  /**
   * Loads what {@link #find} will read for texts with these hashes. In a loop this short the
   * processor waits for many loads at once.
   */
  void prefetch(int[] hashes, int count) {
    int mask = slots.length - 1;
    long sum = 0;
    for (int i = 0; i < count; i++) {
      int entry = slots[hashes[i] & mask];
      sum += keys[2 * entry - 1 & keys.length - 1];
    }
    prefetched += sum;
  }

  private int findLong(byte[] utf8, int off, int len) {
    long digest = digest(utf8, off, len);
    int mask = slots.length - 1;
    Texts known = texts;
    for (int slot = hash(digest, LONG_TEXT), id; (id = slots[slot & mask] - 1) >= 0; slot++) {
      if (keys[2 * id] == digest) {
        int end = known.starts[id + 1];
        if (end - known.starts[id] == Varint.size(len) + len
            && Arrays.equals(known.encoded, end - len, end, utf8, off, off + len)) {
          return id;
        }
      }
    }
    return -1;
  }

  private void add(byte[] utf8, int off, int len, CellLocation cell) {
    if (len > QwpLimits.MAX_SYMBOL_BYTES) {
      throw tooLong(len, cell);
    }
    int bad = Utf8.invalidAt(utf8, off, len);
    if (bad != Utf8.VALID) {
      throw refused(
          ErrorCode.VALUE_INVALID, "the symbol is not UTF-8 at byte " + (bad - off), cell);
    }
    put(utf8, off, len, cell);
  }

  /**
   * Gives a stored text the next id, unchecked and even if it has one already.
   *
   * @return whether the text is new
   */
  public boolean append(byte[] utf8) {
    boolean isNew = find(utf8, 0, utf8.length) < 0;
    put(utf8, 0, utf8.length, null);
    return isNew;
  }

  private void put(byte[] utf8, int off, int len, CellLocation cell) {
    int start = texts.starts[size];
    int bytes = Varint.size(len) + len;
    if (size >= maxSymbols || start + bytes > QwpLimits.MAX_DICTIONARY_BYTES) {
      throw refused(
          ErrorCode.SYMBOLS_EXHAUSTED,
          ("the symbol dictionary is full (%s symbols, %s bytes); use VARCHAR for columns with many"
                  + " distinct values")
              .formatted(size, start),
          cell);
    }
    grow(start + bytes);
    Texts target = texts;
    System.arraycopy(utf8, off, target.encoded, Varint.put(target.encoded, start, len), len);
    target.starts[size + 1] = start + bytes;
    keys[2 * size] = len > SHORT_BYTES ? digest(utf8, off, len) : low(utf8, off, len);
    keys[2 * size + 1] = len > SHORT_BYTES ? LONG_TEXT : high(utf8, off, len);
    size++;
    insert(size - 1);
  }

  /** Ensures capacity for one more text that ends at offset {@code end}. */
  private void grow(int end) {
    Texts old = texts;
    if (end > old.encoded.length || size + 1 == old.starts.length) {
      byte[] encoded = old.encoded;
      int[] starts = old.starts;
      if (end > encoded.length) {
        encoded = Arrays.copyOf(encoded, Math.max(end, encoded.length * 2));
      }
      if (size + 1 == starts.length) {
        starts = Arrays.copyOf(starts, starts.length * 2);
      }
      texts = new Texts(encoded, starts);
    }
    if (2 * size == keys.length) {
      keys = Arrays.copyOf(keys, keys.length * 2);
    }
    if ((size + 1) * 2 > slots.length) {
      slots = new int[slots.length * 2];
      for (int id = 0; id < size; id++) {
        insert(id);
      }
    }
  }

  private void insert(int id) {
    int mask = slots.length - 1;
    int slot = hashOf(id) & mask;
    while (slots[slot] != 0) {
      slot = slot + 1 & mask;
    }
    slots[slot] = id + 1;
  }

  /** The number of assigned ids. Producer thread only. */
  public int size() {
    return size;
  }

  /** A copy of the text of an id. */
  public byte[] utf8(int id) {
    Texts known = texts;
    return Arrays.copyOfRange(known.encoded, known.textStart(id), known.starts[id + 1]);
  }

  /** Continues a {@link CellHash} with the text of an id. */
  long addToHash(long hash, int id) {
    Texts known = texts;
    return CellHash.add(hash, known.encoded, known.textStart(id), known.starts[id + 1]);
  }

  /** Finds or adds another dictionary's symbol and returns its id here. Producer thread only. */
  int idOf(SymbolDictionary other, int otherId) {
    Texts theirs = other.texts;
    int at = theirs.textStart(otherId);
    return idOf(theirs.encoded, at, theirs.starts[otherId + 1] - at, null);
  }

  /** Bytes of the ids [fromId, toId) in a delta section, without its two counts. */
  public long encodedBytes(int fromId, int toId) {
    int[] starts = texts.starts;
    return starts[toId] - starts[fromId];
  }

  /** A copy of the bytes that {@link #encodedBytes} counts. */
  public byte[] encoded(int fromId, int toId) {
    Texts known = texts;
    return Arrays.copyOfRange(known.encoded, known.starts[fromId], known.starts[toId]);
  }

  /**
   * Removes all ids from {@code newSize} up, so they can be reassigned. Use only for ids that no
   * message contains, such as those of a cancelled row.
   */
  public void rollbackTo(int newSize) {
    Objects.checkIndex(newSize, size + 1);
    // Removing entries newest first keeps every probe chain intact.
    while (size > newSize) {
      size--;
      int mask = slots.length - 1;
      int slot = hashOf(size) & mask;
      while (slots[slot] != size + 1) {
        slot = slot + 1 & mask;
      }
      slots[slot] = 0;
    }
  }

  /** Writes a delta section: first id, count, texts. */
  void writeDelta(WireBuffer out, int fromId, int toId) {
    Texts known = texts;
    out.putVarint(fromId);
    out.putVarint(toId - fromId);
    int start = known.starts[fromId];
    out.putBytes(known.encoded, start, known.starts[toId] - start);
  }

  static int hash(byte[] utf8, int off, int len) {
    return len > SHORT_BYTES
        ? hash(digest(utf8, off, len), LONG_TEXT)
        : hash(low(utf8, off, len), high(utf8, off, len));
  }

  private int hashOf(int id) {
    return hash(keys[2 * id], keys[2 * id + 1]);
  }

  private static int hash(long low, long high) {
    // The last bytes of a text affect the high bits, but the low bits select the slot.
    long h = mix(low) + high;
    return (int) ((h ^ h >>> 29) * 0x9E3779B97F4A7C15L >>> 32);
  }

  private static long digest(byte[] b, int off, int len) {
    long h = len;
    int last = off + len - 8;
    for (int at = off; at < last; at += 8) {
      h = mix(h ^ LittleEndian.getLong(b, at));
    }
    return mix(h ^ LittleEndian.getLong(b, last));
  }

  // No branches: lengths on both sides of eight would defeat prediction. 7 - len >> 31 is all ones
  // if the first word is full, and a shift counts modulo 64.
  private static long low(byte[] b, int off, int len) {
    return word(b, off) & (~(-1L << 8 * len) | 7 - len >> 31);
  }

  private static long high(byte[] b, int off, int len) {
    return word(b, off + 8) & ~(-1L << 8 * len) & 7 - len >> 31 | (long) len << 56;
  }

  /** Reads eight bytes; those beyond the end of the array are zero. */
  private static long word(byte[] b, int at) {
    return at <= b.length - Long.BYTES ? LittleEndian.getLong(b, at) : lastWord(b, at);
  }

  private static long lastWord(byte[] b, int at) {
    long word = 0;
    for (int i = b.length - 1; i >= at; i--) {
      word = word << 8 | b[i] & 0xFF;
    }
    return word;
  }

  private static long mix(long h) {
    long m = h * 0xD6E8FEB86659FD93L;
    return m ^ m >>> 32;
  }

  private static SfException tooLong(int bytes, CellLocation cell) {
    return refused(
        ErrorCode.VALUE_INVALID,
        "a symbol of %s bytes exceeds the limit of %s; use VARCHAR for long values"
            .formatted(bytes, QwpLimits.MAX_SYMBOL_BYTES),
        cell);
  }

  private static SfException refused(ErrorCode code, String fault, CellLocation cell) {
    return cell == null ? new SfException(code, fault) : cell.error(code, fault);
  }
}

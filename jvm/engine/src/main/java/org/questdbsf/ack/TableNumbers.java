package org.questdbsf.ack;

import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.questdbsf.qwp.Names;

/**
 * Numbers the tables of a connection from 0. Names are case-insensitive, as on the server.
 * Allocates only for a new spelling. Not thread-safe.
 */
final class TableNumbers {
  private static final int NONE = -1;

  /** Hash table of names as spelled in frames. Linear probing; the size is a power of two. */
  private byte[][] spellings = new byte[16][];

  private int[] numberOfSpelling = new int[16];
  private int known;
  private final Map<String, Integer> numbers = new HashMap<>();
  private final List<String> names = new ArrayList<>();

  /** Returns the number for a UTF-8 table name, assigning one if the table is new. */
  int of(byte[] bytes, int offset, int length) {
    int mask = spellings.length - 1;
    int slot = hash(bytes, offset, length) & mask;
    for (; spellings[slot] != null; slot = slot + 1 & mask) {
      byte[] name = spellings[slot];
      if (Arrays.equals(name, 0, name.length, bytes, offset, offset + length)) {
        return numberOfSpelling[slot];
      }
    }
    int number = add(new String(bytes, offset, length, StandardCharsets.UTF_8));
    put(Arrays.copyOfRange(bytes, offset, offset + length), number);
    if (++known > spellings.length / 2) {
      grow();
    }
    return number;
  }

  /** Returns a table's number, assigning one if the table is new. */
  int add(String name) {
    Integer number = numbers.putIfAbsent(Names.fold(name), names.size());
    if (number != null) {
      return number;
    }
    names.add(name);
    return names.size() - 1;
  }

  /** Returns a table's name as the first frame spelled it. */
  String name(int number) {
    return names.get(number);
  }

  /** The number of known tables. */
  int size() {
    return names.size();
  }

  /** Returns a table's number, or −1 if the table is unknown. */
  int find(String name) {
    return numbers.getOrDefault(Names.fold(name), NONE);
  }

  private void put(byte[] name, int number) {
    int mask = spellings.length - 1;
    int slot = hash(name, 0, name.length) & mask;
    while (spellings[slot] != null) {
      slot = slot + 1 & mask;
    }
    spellings[slot] = name;
    numberOfSpelling[slot] = number;
  }

  private void grow() {
    byte[][] names = spellings;
    int[] oldNumbers = numberOfSpelling;
    spellings = new byte[2 * names.length][];
    numberOfSpelling = new int[2 * names.length];
    for (int i = 0; i < names.length; i++) {
      if (names[i] != null) {
        put(names[i], oldNumbers[i]);
      }
    }
  }

  private static int hash(byte[] bytes, int offset, int length) {
    int hash = 1;
    for (int i = offset; i < offset + length; i++) {
      hash = 31 * hash + bytes[i];
    }
    return hash ^ hash >>> 16;
  }
}

package org.questdbsf.qwp.result;

import java.util.Arrays;

/** The symbol dictionary of one query: UTF-8 in one array, which only grows. */
public final class ResultSymbols {
  private byte[] bytes = new byte[1024];
  private int[] starts = new int[128];
  private int count;

  ResultSymbols() {}

  /** Appends the delta section of a batch. */
  void read(ResultInput in) {
    in.expect("the first new symbol id", in.varint(), count);
    for (long added = in.varint(); added > 0; added--) {
      long length = in.varint();
      int from = in.take(length);
      int start = starts[count];
      int end = start + (int) length;
      if (end > bytes.length) {
        bytes = Arrays.copyOf(bytes, end + end / 2);
      }
      if (count + 1 == starts.length) {
        starts = Arrays.copyOf(starts, count + count / 2);
      }
      System.arraycopy(in.bytes(), from, bytes, start, (int) length);
      starts[++count] = end;
    }
  }

  int count() {
    return count;
  }

  byte[] bytes() {
    return bytes;
  }

  int start(int id) {
    return starts[id];
  }

  /** The memory that the entries take. */
  public long sizeInBytes() {
    return starts[count] + (long) Integer.BYTES * count;
  }
}

package org.questdbsf.spark.write.keys;

import java.io.Serializable;
import java.util.List;

/** What the {@link TaskKeys} of one task tell the driver. */
public final class KeyHashes implements Serializable {
  /** Of a task that has compared nothing. */
  public static final KeyHashes NONE = new KeyHashes(List.of(), List.of(), KeyChunk.BUCKETS, false);

  private static final long serialVersionUID = 1L;

  /** A table with its deduplication keys, the designated timestamp among them. */
  record Table(String name, List<String> keys) implements Serializable {}

  final List<KeyChunk> chunks;
  final List<Table> tables; // by the numbers in the tags
  final int buckets; // the first so many are complete
  final boolean readsFiles;

  KeyHashes(List<KeyChunk> chunks, List<Table> tables, int buckets, boolean readsFiles) {
    this.chunks = chunks;
    this.tables = tables;
    this.buckets = buckets;
    this.readsFiles = readsFiles;
  }
}

package org.questdbsf.spark.deadletter;

import java.io.BufferedInputStream;
import java.io.BufferedOutputStream;
import java.io.Closeable;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;

/**
 * Keeps the hashes of a batch's letters in a temporary file, because a backlog may have more than
 * the driver's heap holds. They are read back in slices, and equal hashes share a slice. Not
 * thread-safe.
 */
final class HashSpill implements Closeable {
  static final int SLICE_LETTERS = 100_000;

  /** Receives a letter's file, its index there, and its hash. */
  @FunctionalInterface
  interface Visitor {
    void letter(SavedFile file, int index, String hash);
  }

  private record Section(SavedFile file, long firstLetter) {}

  private final Path path;
  private final DataOutputStream out;
  private final List<Section> sections = new ArrayList<>();
  private long letters;

  HashSpill() throws IOException {
    path = Files.createTempFile("questdb-sf-letters", null);
    out = new DataOutputStream(new BufferedOutputStream(Files.newOutputStream(path)));
  }

  /** Adds the letters of a file. If this throws, none of them is visited. */
  void add(SavedFile file) throws IOException {
    Section section = new Section(file, letters);
    file.read(hash -> {
      out.writeUTF(hash);
      letters++;
    });
    sections.add(section);
  }

  int slices() {
    return (int) (letters / SLICE_LETTERS) + 1;
  }

  void visit(int slice, Visitor visitor) throws IOException {
    out.flush();
    try (var in = new DataInputStream(new BufferedInputStream(Files.newInputStream(path)))) {
      long next = 0;
      for (Section section : sections) {
        for (; next < section.firstLetter + section.file.letters(); next++) {
          String hash = in.readUTF();
          if (next >= section.firstLetter && Math.floorMod(hash.hashCode(), slices()) == slice) {
            visitor.letter(section.file, (int) (next - section.firstLetter), hash);
          }
        }
      }
    }
  }

  @Override
  public void close() throws IOException {
    try {
      out.close();
    } finally {
      Files.delete(path);
    }
  }
}

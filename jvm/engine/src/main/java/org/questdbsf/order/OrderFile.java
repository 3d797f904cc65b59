package org.questdbsf.order;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.NavigableMap;
import java.util.TreeMap;
import java.util.function.Consumer;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.questdbsf.error.ErrorCode;
import org.questdbsf.error.SfException;
import org.questdbsf.error.Warning;
import org.questdbsf.slot.dir.Slot;
import org.questdbsf.slot.files.MetadataFile;
import org.questdbsf.slot.io.DiskIo;

/**
 * A slot's {@code .order}, which says where each batch begins (docs/internals/slot-format.md,
 * "Order"). A line is appended before the batch's first frame. Producer's thread only.
 */
public final class OrderFile implements SlotOrder.Marks {
  private static final Pattern LINE =
      Pattern.compile("(\\d{1,18}) (\\d{1,18}) (\\d{1,18}) (-1|\\d{1,18})\n");

  /** The file is written anew once this many lines, and half of all, are about released frames. */
  static final int MOST_OUTDATED = 1024;

  private static final int MAX_BYTES = 1 << 30;

  private final Slot slot;
  private final NavigableMap<Long, Stamp> needed = new TreeMap<>();
  private long lines;
  private long length;

  private OrderFile(Slot slot) {
    this.slot = slot;
  }

  /**
   * Returns the order of an open slot's frames, those of earlier owners included.
   *
   * @throws SfException DISK_FAILED
   */
  public static SlotOrder orderOf(
      Slot slot, BatchOrder order, DiskIo io, Consumer<Warning> warnings)
      throws InterruptedException {
    String name = slot.directory().toString();
    SlotOrder frames = new SlotOrder(order, name, slot.ring(), new OrderFile(slot), warnings);
    try {
      if (!slot.startedEmpty()) {
        frames.recover(read(slot.directory(), io));
      }
    } catch (IOException e) {
      throw new SfException(
          ErrorCode.DISK_FAILED, "cannot read the order of " + name + ": " + e, e);
    }
    return frames;
  }

  /** The batches by their first frames. A line that a crash has cut short has no frames. */
  public static NavigableMap<Long, Stamp> read(Path directory, DiskIo io) throws IOException {
    NavigableMap<Long, Stamp> stamps = new TreeMap<>();
    try {
      byte[] bytes = io.read(directory.resolve(MetadataFile.ORDER), MAX_BYTES);
      for (Matcher line = LINE.matcher(new String(bytes, StandardCharsets.ISO_8859_1));
          line.find(); ) {
        stamps.put(number(line, 1), new Stamp(number(line, 2), number(line, 3), number(line, 4)));
      }
      return stamps;
    } catch (NoSuchFileException e) {
      return stamps;
    }
  }

  private static long number(Matcher line, int group) {
    return Long.parseLong(line.group(group));
  }

  @Override
  public void add(long firstFsn, Stamp stamp) {
    needed.put(firstFsn, stamp);
    needed
        .headMap(needed.floorKey(Math.max(needed.firstKey(), slot.ring().releasedFsn() + 1)))
        .clear();
    boolean anew = lines == 0 || lines - needed.size() >= Math.max(MOST_OUTDATED, needed.size());
    StringBuilder text = new StringBuilder();
    (anew ? needed : needed.tailMap(firstFsn))
        .forEach((fsn, its) ->
            text.append(fsn + " " + its.driver() + " " + its.began() + " " + its.batch() + "\n"));
    long at = anew ? 0 : length;
    slot.writeOrder(at, text.toString().getBytes(StandardCharsets.ISO_8859_1));
    length = at + text.length();
    lines = anew ? needed.size() : lines + 1;
  }
}

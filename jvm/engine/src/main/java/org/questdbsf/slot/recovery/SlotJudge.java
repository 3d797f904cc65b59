package org.questdbsf.slot.recovery;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import org.questdbsf.slot.files.SlotWitness;
import org.questdbsf.slot.files.SlotWitness.Testimony;
import org.questdbsf.slot.log.Marks;
import org.questdbsf.slot.log.SegmentFormat;
import org.questdbsf.slot.recovery.RecoveryReport.Missing;
import org.questdbsf.slot.recovery.SegmentScanner.Kind;
import org.questdbsf.slot.recovery.SegmentScanner.Scan;

/**
 * Decides from the scans of a slot's files how to recover it. Touches no file, so that every rule
 * can be tested in isolation. When in doubt it refuses: a wrong refusal costs an operator's time, a
 * wrong opening costs rows. The Python package has the same rules in {@code _judge.py}.
 */
final class SlotJudge {
  /** A segment file and its scan result. */
  record Found(String name, Scan scan) {
    long generation() {
      return SegmentFormat.generation(name);
    }
  }

  /** The reason a slot cannot be opened. The slot must stay unchanged. */
  static final class Refusal extends Exception {
    private static final long serialVersionUID = 1L;
    private final boolean newer;

    private Refusal(boolean newer, String reason) {
      super(reason, null, false, false);
      this.newer = newer;
    }

    /** Whether the slot is in a newer format rather than damaged. */
    boolean newer() {
      return newer;
    }
  }

  /**
   * The recovery plan.
   *
   * @param keep segments that hold frames, by FSN; the last is appended to
   * @param drop segments that are wholly acknowledged, oldest first
   * @param empty files without a frame
   * @param forcedFsn highest forced FSN according to the witness; −1 if no witness matches the
   *     frames
   * @param missing frames to report as missing; their delivery is unknown
   */
  record Decision(
      List<Found> keep,
      List<Found> drop,
      List<Found> empty,
      long publishedFsn,
      long ackedFsn,
      long forcedFsn,
      List<Missing> missing,
      List<String> notes) {

    long tornBytes() {
      return keep.stream().mapToLong(f -> f.scan().tornBytes()).sum();
    }
  }

  private final SlotClues clues;
  private final List<Found> framed = new ArrayList<>();
  private final List<Found> empty = new ArrayList<>();
  private final List<Found> keep = new ArrayList<>();
  private final List<Found> drop = new ArrayList<>();
  private final List<Missing> missing = new ArrayList<>();
  private final List<String> notes = new ArrayList<>();

  private SlotJudge(SlotClues clues) {
    this.clues = clues;
  }

  static Decision judge(List<Found> found, SlotClues clues) throws Refusal {
    return new SlotJudge(clues).judge(found);
  }

  private Decision judge(List<Found> found) throws Refusal {
    for (Found f : found) {
      if (f.scan().kind() == Kind.NEWER) {
        throw new Refusal(true, f.name() + " " + f.scan().problem());
      }
    }
    for (Found f : found) {
      switch (f.scan().kind()) {
        case FRAMES -> framed.add(f);
        case EMPTY -> empty.add(f);
        default -> throw new Refusal(false, f.name() + " " + f.scan().problem());
      }
    }
    framed.sort(
        Comparator.comparingLong((Found f) -> f.scan().baseFsn()).thenComparing(Found::name));
    if (framed.isEmpty()) {
      checkEnd(-1);
      return new Decision(framed, List.of(), empty, -1, -1, -1, missing, notes);
    }
    return judgeFrames();
  }

  private Decision judgeFrames() throws Refusal {
    long published = framed.get(framed.size() - 1).scan().lastFsn();
    final long acked = believedAck(published);
    for (int i = 0; i < framed.size() - 1; i++) {
      long end = lastHeld(framed.get(i).scan(), framed.get(i + 1).scan());
      (end > acked ? keep : drop).add(framed.get(i));
    }
    keep.add(framed.get(framed.size() - 1));
    checkOrder();
    long lowest = keep.get(0).scan().baseFsn();
    checkFront(lowest, published);
    checkContiguous();
    checkEnd(published);
    return new Decision(
        keep,
        drop,
        empty,
        published,
        Math.max(acked, lowest - 1),
        forced(published),
        missing,
        notes);
  }

  /** Highest FSN that a segment held. A torn segment is assumed to have reached the next one. */
  private static long lastHeld(Scan segment, Scan following) {
    return segment.tornBytes() > 0
        ? Math.max(segment.lastFsn(), following.baseFsn() - 1)
        : segment.lastFsn();
  }

  private long believedAck(long published) {
    if (headDisplaced(published)) {
      notes.add(
          ("no segment begins with FSN %s, as %s says, so FSNs are in doubt and all frames are"
                  + " sent again")
              .formatted(clues.witness().get().marks().head(), SlotWitness.FILE));
      return -1;
    }
    long acked = clues.acked();
    if (acked <= published) {
      return acked;
    }
    notes.add(
        "the watermark (FSN %s) is above the newest frame (FSN %s) and was reset"
            .formatted(acked, published));
    return -1;
  }

  /**
   * Whether the witness's head FSN lies within the frames found, but no segment starts at it.
   * Either a base FSN is wrong, or another client emptied and reused the slot.
   */
  private boolean headDisplaced(long published) {
    if (clues.witness().isEmpty()) {
      return false;
    }
    long head = clues.witness().get().marks().head();
    return framed.get(0).scan().baseFsn() < head
        && head <= published
        && framed.stream().noneMatch(f -> f.scan().baseFsn() == head);
  }

  private long forced(long published) {
    boolean fits =
        clues.witness().isPresent() && !clues.witnessIsStale() && !headDisplaced(published);
    return fits ? Math.min(clues.witness().get().marks().forced(), published) : -1;
  }

  /** Checks that base FSNs follow the order in which the segments were created. */
  private void checkOrder() throws Refusal {
    for (int i = 1; i < framed.size(); i++) {
      Found before = framed.get(i - 1);
      Found after = framed.get(i);
      if (before.generation() > after.generation()) {
        throw new Refusal(
            false,
            ("%s begins with FSN %s, but %s, which is older, with FSN %s: one of the two"
                    + " headers is wrong")
                .formatted(
                    before.name(), before.scan().baseFsn(), after.name(), after.scan().baseFsn()));
      }
    }
  }

  /**
   * Checks that the watermark covers all frames missing before the first one. The watermark is
   * forced before a segment is deleted, so a crash cannot leave it too low. A higher witness may
   * refer to earlier frames with the same FSNs.
   */
  private void checkFront(long lowest, long published) throws Refusal {
    long released = clues.watermark().orElse(-1);
    if (lowest - 1 <= released) {
      noteOtherClient(lowest);
      return;
    }
    if (witnessIsMet(lowest, published)) {
      lack(
          released + 1,
          lowest - 1,
          "are taken for acknowledged, as %s says; the watermark is %s"
              .formatted(SlotWitness.FILE, clues.watermarkFault()));
      return;
    }
    Found first = keep.get(0);
    String gap =
        "frames " + (released + 1) + " to " + (lowest - 1) + " are missing before " + first.name();
    if (clues.watermark().isPresent()) {
      throw new Refusal(false, gap + ": they are above the watermark");
    }
    if (clues.ours()) {
      throw new Refusal(false, gap + ", and no watermark says that they were acknowledged");
    }
    if (!clues.setAside().isEmpty()) {
      throw new Refusal(
          false, gap + "; they may be in " + clues.setAside().get(0) + ", which was set aside");
    }
    lack(
        0,
        lowest - 1,
        "are taken for acknowledged, as another client made the slot and wrote no watermark");
  }

  private void noteOtherClient(long lowest) {
    if (clues.witness().isEmpty()) {
      return;
    }
    Marks marks = clues.witness().get().marks();
    if (lowest > marks.head() && lowest - 1 > marks.acked()) {
      notes.add("another client acknowledged frames above FSN " + marks.acked());
    }
  }

  /** Whether all frames that the witness records exist. If so, the watermark is at fault. */
  private boolean witnessIsMet(long lowest, long published) {
    if (clues.witness().isEmpty()) {
      return false;
    }
    Testimony witness = clues.witness().get();
    return lowest <= witness.marks().head()
        && witness.written() <= published
        && !headDisplaced(published);
  }

  private void checkContiguous() throws Refusal {
    for (int i = 1; i < keep.size(); i++) {
      Found before = keep.get(i - 1);
      Found after = keep.get(i);
      long expected = before.scan().lastFsn() + 1;
      long base = after.scan().baseFsn();
      if (base != expected) {
        throw new Refusal(
            false,
            "%s ends with FSN %s%s, but %s begins with FSN %s%s"
                .formatted(
                    before.name(),
                    expected - 1,
                    before.scan().tornBytes() > 0
                        ? " and is damaged from offset " + before.scan().validEnd()
                        : "",
                    after.name(),
                    base,
                    base > expected
                        ? ": frames " + expected + " to " + (base - 1) + " are missing"
                        : ": frames " + base + " to " + (expected - 1) + " are there twice"));
      }
    }
  }

  /**
   * Checks that every written frame exists or is acknowledged. This applies to a torn end too,
   * because only a host crash loses unforced frames.
   */
  private void checkEnd(long published) throws Refusal {
    if (clues.witness().isEmpty()) {
      return;
    }
    Testimony witness = clues.witness().get();
    long known = Math.max(published, clues.released());
    if (witness.written() <= known) {
      return;
    }
    if (clues.witnessIsStale()) {
      lack(
          known + 1,
          witness.written(),
          "are taken for acknowledged, as another client emptied the slot: its watermark is "
              + clues.watermarkFault());
      return;
    }
    if (witness.promised() > known) {
      throw new Refusal(
          false,
          ("frames %s to %s are missing at the end: %s says they were %s. If another client emptied"
                  + " the slot and began again, 'questdb-sf slots repair' takes it as it is")
              .formatted(
                  known + 1,
                  witness.promised(),
                  SlotWitness.FILE,
                  witness.sameBoot() ? "written, and the host is up since" : "forced to disk"));
    }
    lack(known + 1, witness.written(), "were written, not forced to disk, and are lost");
  }

  private void lack(long from, long to, String why) {
    Missing these = new Missing(from, to, why);
    missing.add(these);
    notes.add(these.toString());
  }
}

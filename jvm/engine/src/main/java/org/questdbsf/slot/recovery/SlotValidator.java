package org.questdbsf.slot.recovery;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import org.questdbsf.slot.files.SlotManifest;
import org.questdbsf.slot.files.SlotWitness;
import org.questdbsf.slot.log.Marks;
import org.questdbsf.slot.log.SegmentFormat;
import org.questdbsf.slot.recovery.RecoveryReport.Missing;
import org.questdbsf.slot.recovery.SegmentScanner.Kind;
import org.questdbsf.slot.recovery.SegmentScanner.Scan;

/**
 * Decides from the scans of a slot's files how to recover it. Touches no file, so that every rule
 * can be tested in isolation. When in doubt it refuses: a wrong refusal costs an operator's time, a
 * wrong opening costs rows. The Python package has the same rules in {@code _check.py}.
 */
final class SlotValidator {
  /** A segment file and its scan result. */
  record ScannedFile(String name, Scan scan) {
    long generation() {
      return SegmentFormat.generation(name);
    }
  }

  /** The reason a slot cannot be opened. The slot must stay unchanged. */
  static final class Refusal extends Exception {
    private static final long serialVersionUID = 1L;
    private final boolean newer;

    private Refusal(String reason) {
      this(false, reason);
    }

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
      List<ScannedFile> keep,
      List<ScannedFile> drop,
      List<ScannedFile> empty,
      long publishedFsn,
      long ackedFsn,
      long forcedFsn,
      List<Missing> missing,
      List<String> notes) {

    long tornBytes() {
      return keep.stream().mapToLong(f -> f.scan().tornBytes()).sum();
    }
  }

  /**
   * Evidence for recovery from the files next to a slot's segments.
   *
   * @param watermark FSN in the watermark file, empty when it holds none
   * @param witness the record in {@code .witness}, empty if there is no valid one, or if the
   *     manifest shows that it is a leftover
   * @param manifest empty in format 1
   * @param ours whether this engine created the slot. A {@code .target} proves this even if an
   *     earlier version wrote no witness. This engine never leaves a gap at the front
   * @param quarantined names of segments that another client set aside as damaged
   */
  record Evidence(
      OptionalLong watermark,
      Optional<SlotWitness.Contents> witness,
      Optional<SlotManifest.Bounds> manifest,
      boolean ours,
      List<String> quarantined) {

    /**
     * Highest FSN that either file records as acknowledged. Frames up to it may be missing at the
     * end of the log.
     */
    long released() {
      return Math.max(releasedAtFront(), witness.isPresent() ? byWitness() : -1);
    }

    /** Highest FSN whose segment may have been deleted. Both files are forced before that. */
    long releasedAtFront() {
      return Math.max(watermark.orElse(-1), manifest.isPresent() ? manifest.get().head() - 1 : -1);
    }

    /**
     * Highest FSN that need not be sent: the lower of watermark and witness, because resending is
     * safe. A witness without a watermark may refer to earlier frames with the same FSNs. In format
     * 2 the watermark has a checksum, and stands alone.
     */
    long acked() {
      long byWatermark = watermark.orElse(-1);
      return witness.isPresent() && manifest.isEmpty()
          ? Math.min(byWatermark, byWitness())
          : byWatermark;
    }

    /**
     * Whether a client without witness support has emptied the slot and left the old witness
     * behind. Such clients delete the watermark when they empty a slot, and may start a new one.
     * This engine forces the watermark before the first frame and always writes it before the
     * witness.
     *
     * <p>Routine writes force neither file, so a power cut may keep the newer witness and lose the
     * newer watermark. After a reboot a lower watermark therefore proves nothing, and all forced
     * frames must exist. This rule does not refuse a slot that another client emptied: that slot
     * has no watermark, and a power cut never removes one. It does refuse a slot that the client
     * then reused, until the slot is emptied, is repaired, or holds as many frames as were forced.
     */
    boolean witnessIsStale() {
      if (manifest.isPresent()) {
        return false; // it has vouched for the witness
      }
      if (witness.isEmpty() || watermark.isEmpty()) {
        return witness.isPresent();
      }
      return witness.get().sameBoot() && watermark.getAsLong() < byWitness();
    }

    /** Describes a watermark that is missing or below the witness. */
    String watermarkFault() {
      return watermark.isEmpty() ? "missing" : "lower than in " + SlotWitness.FILE;
    }

    private long byWitness() {
      return witness.get().marks().acked();
    }
  }

  private final Evidence evidence;
  private final List<ScannedFile> framed = new ArrayList<>();
  private final List<ScannedFile> empty = new ArrayList<>();
  private final List<ScannedFile> keep = new ArrayList<>();
  private final List<ScannedFile> drop = new ArrayList<>();
  private final List<Missing> missing = new ArrayList<>();
  private final List<String> notes = new ArrayList<>();

  SlotValidator(Evidence evidence) {
    this.evidence = evidence;
  }

  /** Call once per instance. */
  Decision validate(List<ScannedFile> found) throws Refusal {
    for (ScannedFile f : found) {
      if (f.scan().kind() == Kind.NEWER) {
        throw new Refusal(true, f.name() + " " + f.scan().problem());
      }
    }
    for (ScannedFile f : found) {
      switch (f.scan().kind()) {
        case FRAMES -> framed.add(f);
        case EMPTY -> empty.add(f);
        default -> throw new Refusal(f.name() + " " + f.scan().problem());
      }
    }
    framed.sort(
        Comparator.comparingLong((ScannedFile f) -> f.scan().baseFsn())
            .thenComparing(ScannedFile::name));
    checkManifest(found);
    if (framed.isEmpty()) {
      checkEnd(-1);
      reportLostActive(-1);
      reportLastSegmentGone();
      return new Decision(framed, List.of(), empty, -1, -1, -1, missing, notes);
    }
    return validateFrames();
  }

  private Decision validateFrames() throws Refusal {
    long published = framed.get(framed.size() - 1).scan().lastFsn();
    final long acked = Math.max(trustedAck(published), belowHead());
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
    reportLostActive(published);
    long ackedFsn = Math.max(acked, lowest - 1);
    return new Decision(keep, drop, empty, published, ackedFsn, forced(published), missing, notes);
  }

  /**
   * Checks that the segments which the manifest names exist, and that none holds later frames. The
   * manifest and a new segment reach the disk in any order, so after a power cut the witness
   * decides instead.
   */
  private void checkManifest(List<ScannedFile> found) throws Refusal {
    if (evidence.manifest().isEmpty()) {
      for (ScannedFile f : found) {
        if (f.scan().flagged()) {
          throw new Refusal(
              f.name() + " requires " + SlotManifest.FILE + ", which is missing or damaged");
        }
      }
      return;
    }
    SlotManifest.Bounds bounds = evidence.manifest().get();
    if (isDrained(bounds) || evidence.witness().filter(w -> !w.sameBoot()).isPresent()) {
      return;
    }
    for (long base : new long[] {bounds.head(), bounds.active()}) {
      if (!begins(base)) {
        throw new Refusal(
            "the segment with base FSN %s, named by %s, is missing"
                .formatted(base, SlotManifest.FILE));
      }
    }
    ScannedFile newest = framed.get(framed.size() - 1);
    if (newest.scan().baseFsn() > bounds.active()) {
      throw new Refusal(
          newest.name() + " holds frames beyond the active segment of " + SlotManifest.FILE);
    }
  }

  /** Whether the slot is as a new one, or as the deletion of a drained one leaves it. */
  private boolean isDrained(SlotManifest.Bounds bounds) {
    return framed.isEmpty() && bounds.head() == bounds.active();
  }

  /** Whether a segment begins with an FSN. An empty one counts only where the frames end. */
  private boolean begins(long base) {
    if (framed.isEmpty()) {
      return false;
    }
    boolean atEnd = base == framed.get(framed.size() - 1).scan().lastFsn() + 1;
    return framed.stream().anyMatch(f -> f.scan().baseFsn() == base)
        || (atEnd && empty.stream().anyMatch(f -> f.scan().baseFsn() == base));
  }

  /** Highest FSN of the segments that an interrupted trim has left, or −1. */
  private long belowHead() {
    return evidence.manifest().filter(m -> begins(m.head())).map(m -> m.head() - 1).orElse(-1L);
  }

  /** Reports a newest segment that a power cut has taken before the witness knew of its frames. */
  private void reportLostActive(long published) {
    long first = Math.max(published, evidence.released()) + 1;
    evidence
        .manifest()
        .filter(
            m -> missing.isEmpty() && !isDrained(m) && m.active() >= first && !begins(m.active()))
        .ifPresent(m ->
            reportMissing(
                first, m.active(), "and any later ones were not forced to disk, and are lost"));
  }

  /**
   * Without a witness, a slot that has lost its only segment looks like one whose deletion was
   * interrupted. An empty segment shows that neither happened, unless it is a spare: that has base
   * FSN 0, and is never the first file.
   */
  private void reportLastSegmentGone() {
    if (evidence.manifest().isEmpty() || evidence.witness().isPresent()) {
      return;
    }
    long active = evidence.manifest().get().active();
    if (empty.stream()
        .noneMatch(f -> f.scan().baseFsn() == active && (active > 0 || f.generation() <= 0))) {
      long first = evidence.released() + 1;
      reportMissing(
          first, first, "and any later ones are assumed acknowledged: their segment is gone");
    }
  }

  /** Highest FSN that a segment held. A torn segment is assumed to have reached the next one. */
  private static long lastHeld(Scan segment, Scan following) {
    return segment.tornBytes() > 0
        ? Math.max(segment.lastFsn(), following.baseFsn() - 1)
        : segment.lastFsn();
  }

  private long trustedAck(long published) {
    if (headDisplaced(published)) {
      notes.add(
          ("no segment begins with FSN %s, which %s records as the head; FSNs are unreliable, so"
                  + " all frames are sent again")
              .formatted(evidence.witness().get().marks().head(), SlotWitness.FILE));
      return -1;
    }
    long acked = evidence.acked();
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
    if (evidence.witness().isEmpty()) {
      return false;
    }
    long head = evidence.witness().get().marks().head();
    return framed.get(0).scan().baseFsn() < head
        && head <= published
        && framed.stream().noneMatch(f -> f.scan().baseFsn() == head);
  }

  private long forced(long published) {
    boolean fits =
        evidence.witness().isPresent() && !evidence.witnessIsStale() && !headDisplaced(published);
    return fits ? Math.min(evidence.witness().get().marks().forced(), published) : -1;
  }

  /**
   * Checks that base FSNs follow the order in which the segments were created. Another client may
   * overtake its own spare, so two that join without a gap pass if a manifest vouches for the ends.
   */
  private void checkOrder() throws Refusal {
    for (int i = 1; i < framed.size(); i++) {
      ScannedFile before = framed.get(i - 1);
      ScannedFile after = framed.get(i);
      boolean joins =
          evidence.manifest().isPresent() && before.scan().lastFsn() + 1 == after.scan().baseFsn();
      if (before.generation() > after.generation() && !joins) {
        throw new Refusal(
            ("%s begins with FSN %s, but the older %s begins with FSN %s: one of the two headers is"
                    + " wrong")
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
    long released = evidence.releasedAtFront();
    if (lowest - 1 <= released) {
      noteOtherClient(lowest);
      return;
    }
    if (matchesWitness(lowest, published)) {
      reportMissing(
          released + 1,
          lowest - 1,
          "are assumed acknowledged, based on %s; the watermark is %s"
              .formatted(SlotWitness.FILE, evidence.watermarkFault()));
      return;
    }
    ScannedFile first = keep.get(0);
    String gap =
        "frames " + (released + 1) + " to " + (lowest - 1) + " are missing before " + first.name();
    if (evidence.watermark().isPresent() || evidence.manifest().isPresent()) {
      throw new Refusal(gap + ": they are above the watermark");
    }
    if (evidence.ours()) {
      throw new Refusal(gap + ", and no watermark shows that they were acknowledged");
    }
    if (!evidence.quarantined().isEmpty()) {
      throw new Refusal(
          gap + "; they may be in " + evidence.quarantined().get(0) + ", which was quarantined");
    }
    reportMissing(
        0,
        lowest - 1,
        "are assumed acknowledged: another client created the slot without a watermark");
  }

  private void noteOtherClient(long lowest) {
    if (evidence.witness().isEmpty()) {
      return;
    }
    Marks marks = evidence.witness().get().marks();
    if (lowest > marks.head() && lowest - 1 > marks.acked()) {
      notes.add("another client acknowledged frames above FSN " + marks.acked());
    }
  }

  /** Whether all frames that the witness records exist. If so, the watermark is at fault. */
  private boolean matchesWitness(long lowest, long published) {
    if (evidence.witness().isEmpty()) {
      return false;
    }
    SlotWitness.Contents witness = evidence.witness().get();
    return lowest <= witness.marks().head()
        && witness.written() <= published
        && !headDisplaced(published);
  }

  private void checkContiguous() throws Refusal {
    for (int i = 1; i < keep.size(); i++) {
      ScannedFile before = keep.get(i - 1);
      ScannedFile after = keep.get(i);
      long expected = before.scan().lastFsn() + 1;
      long base = after.scan().baseFsn();
      if (base != expected) {
        Scan scan = before.scan();
        String damage =
            scan.tornBytes() > 0 ? " and is damaged from offset " + scan.validEnd() : "";
        String fault =
            base > expected
                ? expected + " to " + (base - 1) + " are missing"
                : base + " to " + (expected - 1) + " appear twice";
        throw new Refusal(
            "%s ends with FSN %s%s, but %s begins with FSN %s: frames %s"
                .formatted(before.name(), expected - 1, damage, after.name(), base, fault));
      }
    }
  }

  /**
   * Checks that every written frame exists or is acknowledged. This applies to a torn end too,
   * because only a host crash loses unforced frames.
   */
  private void checkEnd(long published) throws Refusal {
    if (evidence.witness().isEmpty()) {
      return;
    }
    SlotWitness.Contents witness = evidence.witness().get();
    long known = Math.max(published, evidence.released());
    if (witness.written() <= known) {
      return;
    }
    if (evidence.witnessIsStale()) {
      reportMissing(
          known + 1,
          witness.written(),
          "are assumed acknowledged, because another client emptied the slot: its watermark is "
              + evidence.watermarkFault());
      return;
    }
    if (witness.promised() > known) {
      String how = witness.sameBoot() ? "written since the host last booted" : "forced to disk";
      throw new Refusal(
          ("frames %s to %s are missing at the end: %s says they were %s. If another client emptied"
                  + " the slot and reused it, run 'questdb-sf slots repair' to accept it as it is")
              .formatted(known + 1, witness.promised(), SlotWitness.FILE, how));
    }
    reportMissing(
        known + 1, witness.written(), "were written but not forced to disk, and are lost");
  }

  private void reportMissing(long from, long to, String why) {
    Missing range = new Missing(from, to, why);
    missing.add(range);
    notes.add(range.toString());
  }
}

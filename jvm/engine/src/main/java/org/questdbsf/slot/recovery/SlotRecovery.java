package org.questdbsf.slot.recovery;

import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.function.BooleanSupplier;
import org.questdbsf.error.ErrorCode;
import org.questdbsf.error.SfException;
import org.questdbsf.slot.files.AckWatermark;
import org.questdbsf.slot.files.DiskStorage.SegmentFile;
import org.questdbsf.slot.files.DiskStorage.SlotFiles;
import org.questdbsf.slot.files.MetadataFile;
import org.questdbsf.slot.files.SlotFormat;
import org.questdbsf.slot.files.SlotManifest;
import org.questdbsf.slot.files.SlotWitness;
import org.questdbsf.slot.files.SymbolFile;
import org.questdbsf.slot.io.DiskFullException;
import org.questdbsf.slot.io.DiskIo;
import org.questdbsf.slot.log.Marks;
import org.questdbsf.slot.log.SegmentFormat;
import org.questdbsf.slot.log.SegmentRing;
import org.questdbsf.slot.recovery.SlotValidator.Decision;
import org.questdbsf.slot.recovery.SlotValidator.Evidence;
import org.questdbsf.slot.recovery.SlotValidator.ScannedFile;

/**
 * Recovers the segments of a locked slot in numbered passes (docs/internals/slot-format.md,
 * "Recovery"). Passes 1 to 5 only read, so a refusal leaves every byte unchanged. The caller
 * inspects the frames and then calls {@link #activate}, which changes the slot. Problems are never
 * just logged: findings go into the report, and failures throw.
 */
public final class SlotRecovery {

  private static final String CORRUPT = SegmentFormat.SUFFIX + ".corrupt";
  private static final int ZEROS = 1 << 16;

  /** The files of a drained slot other than segments, in deletion order. */
  public static final List<String> LEFTOVERS =
      List.of(
          AckWatermark.FILE,
          SymbolFile.FILE,
          SlotManifest.FILE,
          MetadataFile.TARGET,
          MetadataFile.LAST_ERROR,
          MetadataFile.OUTAGE,
          MetadataFile.ORDER,
          SlotWitness.FILE);

  private final Path directory;
  private final String slot;
  private final DiskIo io;
  private List<String> names;
  private boolean foreign; // another client began the slot, and left our files of an earlier use
  private Evidence evidence;
  private Decision decision;
  private SlotFiles files;
  private Marks marks;

  private SlotRecovery(Path directory, String slot, DiskIo io) {
    this.directory = directory;
    this.slot = slot;
    this.io = io;
  }

  /**
   * Inspects a locked slot without changing it.
   *
   * @param format the format that the slot gets if it holds no frame
   * @param abandoned whether the caller has stopped waiting; checked before each segment
   * @throws SfException SLOT_REFUSED, SLOT_NEWER_FORMAT
   * @throws IOException if a read fails; this does not imply damage, and retrying is safe
   */
  public static SlotRecovery inspect(
      Path directory, String slot, int format, DiskIo io, BooleanSupplier abandoned)
      throws IOException {
    SlotRecovery recovery = new SlotRecovery(directory, slot, io);
    recovery.list();
    recovery.readEvidence();
    recovery.validate(recovery.scan(abandoned));
    recovery.chooseFiles(format);
    return recovery;
  }

  /** Pass 1: lists the files. */
  private void list() throws IOException {
    names = new ArrayList<>(io.list(directory));
    names.sort(null);
  }

  /** Pass 2: reads the watermark, the witness and other evidence. */
  private void readEvidence() throws IOException {
    OptionalLong acked =
        names.contains(AckWatermark.FILE) ? AckWatermark.read(directory, io) : OptionalLong.empty();
    Optional<SlotManifest.Bounds> manifest =
        names.contains(SlotManifest.FILE) ? SlotManifest.read(directory, io) : Optional.empty();
    foreign = manifest.filter(bounds -> !bounds.ours()).isPresent();
    Optional<SlotWitness.Contents> witness =
        names.contains(SlotWitness.FILE) && !foreign
            ? SlotWitness.read(directory, io)
            : Optional.empty();
    boolean ours = names.contains(MetadataFile.TARGET) || names.contains(SlotWitness.FILE);
    List<String> quarantined = names.stream().filter(n -> n.endsWith(CORRUPT)).toList();
    evidence = new Evidence(acked, witness, manifest, ours, quarantined);
  }

  /** Pass 3: scans every segment file. */
  private List<ScannedFile> scan(BooleanSupplier abandoned) throws IOException {
    List<ScannedFile> found = new ArrayList<>();
    for (String name : names) {
      if (name.endsWith(SegmentFormat.SUFFIX)) {
        if (abandoned.getAsBoolean()) {
          throw new IOException("the caller cancelled the recovery of slot " + slot);
        }
        found.add(new ScannedFile(name, SegmentScanner.scan(directory.resolve(name), io)));
      }
    }
    return found;
  }

  /** Pass 4: decides what to keep, or refuses the slot. */
  private void validate(List<ScannedFile> found) {
    try {
      decision = new SlotValidator(evidence).validate(found);
    } catch (SlotValidator.Refusal e) {
      throw e.newer() ? newer(e.getMessage()) : refused(e.getMessage(), e);
    }
    Decision d = decision;
    if (d.tornBytes() > 0) {
      d.notes().add(d.tornBytes() + " torn bytes after FSN " + d.publishedFsn() + " are dropped");
    }
    if (!d.drop().isEmpty()) {
      d.notes().add(d.drop().size() + " acknowledged segments are dropped");
    }
    // Other clients begin with a watermark of zeros.
    if (evidence.watermark().isEmpty() && names.contains(AckWatermark.FILE) && !foreign) {
      d.notes().add("the watermark file held no FSN and was reset");
    }
  }

  /** A slot keeps its format, and its symbols, while it holds frames. */
  private void chooseFiles(int formatIfEmpty) throws IOException {
    boolean empty = decision.keep().isEmpty();
    SymbolFile symbols = new SymbolFile(directory, io);
    if (!empty && names.contains(SymbolFile.FILE)) {
      symbols.read();
    }
    int format = empty ? formatIfEmpty : evidence.manifest().isPresent() ? 2 : 1;
    long lastGeneration = names.stream().mapToLong(SegmentFormat::generation).max().orElse(-1);
    files = new SlotFiles(SlotFormat.of(format, directory, io), symbols, lastGeneration + 1);
  }

  /** Pass 5: maps the segments to keep and links them in FSN order. */
  public List<SegmentFile> map() throws IOException {
    List<SegmentFile> segments = new ArrayList<>();
    try {
      for (ScannedFile f : decision.keep()) {
        Path file = directory.resolve(f.name());
        DiskIo.Region region = io.map(file, (int) f.scan().fileBytes());
        SegmentFile segment = new SegmentFile(file, region, f.scan().baseFsn(), io);
        if (!segments.isEmpty()) {
          segments.get(segments.size() - 1).link(segment);
        }
        segments.add(segment);
      }
    } catch (IOException | RuntimeException | Error e) {
      segments.forEach(SegmentFile::unmap);
      throw e;
    }
    return segments;
  }

  /**
   * Prepares the slot for use. Can be retried after a failure.
   *
   * @return the append offset in the last segment, or its size if it accepts no more frames
   * @throws DiskFullException if the marks or the tail need space; the frames can still be read
   */
  public int activate() throws IOException {
    forgetEarlierUse();
    writeMarks();
    deleteUnkeptSegments();
    int position = repairTail();
    try {
      if (files.format().number() > 1) {
        files.symbols().prepare();
      }
    } catch (DiskFullException e) {
      return position; // the dictionary prepares itself before it takes more symbols
    }
    return position;
  }

  /**
   * Deletes the files that speak of frames which are gone, before new marks could vouch for them.
   */
  private void forgetEarlierUse() throws IOException {
    delete(
        names.stream()
            .filter(name -> MetadataFile.isTemporary(name) || name.equals(MetadataFile.OUTAGE))
            .toList());
    if (foreign) {
      delete(List.of(MetadataFile.TARGET, SlotWitness.FILE));
    }
    if (decision.keep().isEmpty()) {
      delete(decision.empty().stream().map(ScannedFile::name).toList());
      delete(
          List.of(
              SymbolFile.FILE, SlotManifest.FILE, MetadataFile.TARGET, MetadataFile.LAST_ERROR));
    }
  }

  /** Deletes those of the files that recovery has found, and forces the directory. */
  private void delete(List<String> unwanted) throws IOException {
    List<String> found =
        unwanted.stream().filter(name -> Collections.binarySearch(names, name) >= 0).toList();
    for (String name : found) {
      io.delete(directory.resolve(name));
    }
    if (!found.isEmpty()) {
      io.forceDirectory(directory);
    }
    names.removeAll(Set.copyOf(found));
  }

  /**
   * Pass 6: writes the marks. The watermark goes first and must exist before the first frame; see
   * {@link Evidence#witnessIsStale}. Both files are forced before any segment that they release is
   * deleted.
   */
  private void writeMarks() throws IOException {
    long activeBase = 0;
    if (decision.keep().isEmpty()) {
      marks = Marks.EMPTY;
    } else {
      activeBase = decision.keep().get(decision.keep().size() - 1).scan().baseFsn();
      long lowest = decision.keep().get(0).scan().baseFsn();
      marks = new Marks(decision.ackedFsn(), lowest, decision.publishedFsn(), decision.forcedFsn());
    }
    files.format().start(marks, activeBase);
  }

  /** The contents of the ring, given the segments from {@link #map}. */
  public SegmentRing.Contents contents(List<SegmentFile> segments) {
    return new SegmentRing.Contents(
        segments, decision.publishedFsn(), decision.ackedFsn(), decision.forcedFsn());
  }

  /** Pass 7: deletes the segments that recovery does not keep. */
  public void deleteUnkeptSegments() throws IOException {
    List<String> obsolete = new ArrayList<>();
    decision.drop().forEach(f -> obsolete.add(f.name()));
    decision.empty().forEach(f -> obsolete.add(f.name()));
    delete(obsolete);
  }

  /**
   * Pass 8: prepares the last segment for appends. Zeroes the bytes after its last frame, so that
   * no scan mistakes them for a frame, and allocates all its disk blocks. If the disk is full, the
   * segment is only read.
   */
  private int repairTail() throws IOException {
    if (decision.keep().isEmpty()) {
      return 0;
    }
    ScannedFile last = decision.keep().get(decision.keep().size() - 1);
    Path file = directory.resolve(last.name());
    long end = last.scan().fileBytes();
    if (last.scan().tornBytes() > 0) {
      for (long at = last.scan().validEnd(); at < end; at += ZEROS) {
        io.write(file, at, new byte[(int) Math.min(ZEROS, end - at)]);
      }
      io.force(file);
    }
    try {
      io.reserve(file, end);
      return (int) last.scan().validEnd();
    } catch (DiskFullException e) {
      return (int) end; // the next frame waits for space for a new segment
    }
  }

  public SlotFiles files() {
    return files;
  }

  /** The marks written by {@link #activate}. */
  public Marks marks() {
    return marks;
  }

  /** Returns the findings of this recovery. */
  public RecoveryReport report() {
    long frames = decision.keep().stream().mapToLong(f -> f.scan().frames()).sum();
    return new RecoveryReport(
        decision.tornBytes() > 0 ? RecoveryReport.Tail.TORN : RecoveryReport.Tail.CLEAN,
        frames == 0 ? -1 : decision.keep().get(0).scan().baseFsn(),
        decision.publishedFsn(),
        decision.ackedFsn(),
        frames,
        decision.tornBytes(),
        decision.missing(),
        List.copyOf(decision.notes()));
  }

  private SfException newer(String reason) {
    return new SfException(
        ErrorCode.SLOT_NEWER_FORMAT,
        ("slot '%s' at %s was written in a newer format: %s. Nothing was changed. Drain it"
                + " with the program that wrote it, or use another sender_id")
            .formatted(slot, directory, reason));
  }

  /** Creates the error for a damaged slot. */
  public SfException refused(String reason, Exception cause) {
    return new SfException(
        ErrorCode.SLOT_REFUSED,
        ("slot '%s' at %s is damaged: %s. Nothing was changed. Run 'questdb-sf slots show' for"
             + " details and 'questdb-sf slots extract' to save the readable rows. Then preview a"
             + " repair with 'questdb-sf slots repair', or move the slot away with 'questdb-sf"
             + " slots quarantine'")
            .formatted(slot, directory, reason),
        cause);
  }
}

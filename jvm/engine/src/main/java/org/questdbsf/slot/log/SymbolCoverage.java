package org.questdbsf.slot.log;

import java.io.IOException;
import org.questdbsf.slot.io.DiskFullException;

/**
 * Stores a ring's symbols, and tracks which frames have all their symbols stored. Each frame
 * carries the symbols that it introduces, so on a full disk the dictionary may fall behind. Frames
 * can then still be appended, forced and sent, but none may be released until its symbols are
 * stored. Used by the keeper, and finally by the thread that closes the slot.
 */
final class SymbolCoverage {
  private final RingState state;
  private long coveredFsn;
  private boolean behind;

  SymbolCoverage(RingState state, long ackedFsn) {
    this.state = state;
    this.coveredFsn = ackedFsn;
  }

  /**
   * Stores the symbols of all published frames. If the disk is full, {@code force} applies to those
   * that are stored already.
   *
   * @return false if the disk is full
   */
  boolean store(boolean force) throws IOException {
    long published = state.publishedFsn(); // first: symbols are named before their frame
    Symbols symbols = state.symbols;
    try {
      // Frames may have been forced meanwhile, and those must not depend on unforced symbols.
      state.storage.writeSymbols(symbols, force || behind);
      // Recovered frames may need symbols that are not named yet.
      coveredFsn = symbols.count() > 0 ? published : coveredFsn;
      behind = false;
    } catch (DiskFullException e) {
      behind = true;
      state.storage.writeSymbols(Symbols.NONE, force);
    } catch (IOException e) {
      if (behind) { // the caller may not know that this was a force, which cannot be repeated
        state.failDisk("cannot force the dictionary to disk: " + e.getMessage(), e);
      }
      throw e;
    }
    return !behind;
  }

  /** Returns the highest acknowledged FSN that may be released. Call {@link #store} first. */
  long releasable(long ackedFsn) {
    coveredFsn = Math.max(coveredFsn, behind ? state.recoveredCoveredFsn : ackedFsn);
    return Math.min(ackedFsn, coveredFsn);
  }
}

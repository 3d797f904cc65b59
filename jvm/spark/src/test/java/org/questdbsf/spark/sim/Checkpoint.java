package org.questdbsf.spark.sim;

import java.io.IOException;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import javax.annotation.Nullable;
import org.questdbsf.spark.losses.Alarm;
import org.questdbsf.spark.losses.LedgerStorage;

/** The storage of a stream's ledger, which fails while the world says so. */
final class Checkpoint implements LedgerStorage {
  long nextBatch;

  /** Whether a ledger exists that the current run has not read. */
  boolean unread;

  private final World world;
  private final Set<String> alarms = new HashSet<>();
  @Nullable private Stored stored;

  Checkpoint(World world) {
    this.world = world;
  }

  void runBegins() {
    unread = stored != null && nextBatch > 0;
  }

  private void access() throws IOException {
    if (world.storageFails) {
      throw new IOException("503 Slow Down");
    }
  }

  @Override
  public long nextBatch() throws IOException {
    access();
    return nextBatch;
  }

  @Override
  public Loaded load(String query) throws IOException {
    access();
    unread = false;
    return new Loaded(stored, List.of());
  }

  @Override
  public void save(Stored ledger, boolean creates) throws IOException {
    access();
    stored = ledger;
  }

  @Override
  public void write(Alarm alarm) throws IOException {
    access();
    alarms.add(alarm.fileName());
  }

  @Override
  public boolean exists(String name) throws IOException {
    access();
    return alarms.contains(name);
  }

  @Override
  public void delete(String name) throws IOException {
    access();
    alarms.remove(name);
  }

  @Override
  public String toString() {
    return "checkpoint";
  }
}

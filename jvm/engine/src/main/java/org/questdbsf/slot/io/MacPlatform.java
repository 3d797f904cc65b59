package org.questdbsf.slot.io;

import java.io.IOException;
import java.nio.file.Path;
import java.util.OptionalInt;

/** macOS: it has no list of locks, and its msync and fsync stop at the drive's cache. */
final class MacPlatform implements Platform {
  @Override
  public boolean supportsSlots() {
    return true;
  }

  @Override
  public OptionalInt user() {
    return OptionalInt.of(LibC.geteuid());
  }

  @Override
  public void fullSync(Path path) throws IOException {
    LibC.fullSync(path);
  }
}

package org.questdbsf.metadata;

import java.time.temporal.ChronoUnit;
import java.util.EnumSet;
import org.questdbsf.error.ErrorCode;
import org.questdbsf.error.SfException;

/** Reads the units of time in a server's metadata, such as that of a TTL. */
public final class ServerUnits {
  private ServerUnits() {}

  /**
   * Reads a name such as {@code DAY}.
   *
   * @param subject what has this unit, as in "the TTL of table 't'"
   * @throws SfException TABLE_MISMATCH for a unit of a later release
   */
  public static ChronoUnit parse(String name, String subject) {
    for (ChronoUnit unit : EnumSet.range(ChronoUnit.NANOS, ChronoUnit.DECADES)) {
      if (unit.name().equalsIgnoreCase(name + "S")) {
        return unit;
      }
    }
    throw new SfException(
        ErrorCode.TABLE_MISMATCH,
        ("%s has the unit '%s', which this release of questdb-sf does not know, so it cannot tell"
             + " which rows the server keeps. Upgrade questdb-sf, or set it in hours, days, weeks,"
             + " months or years.")
            .formatted(subject, name));
  }
}

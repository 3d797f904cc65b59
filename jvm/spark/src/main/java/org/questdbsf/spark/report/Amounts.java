package org.questdbsf.spark.report;

import java.util.List;
import java.util.Locale;

/** Formats numbers for display. */
public final class Amounts {
  private static final List<String> UNITS = List.of("KiB", "MiB", "GiB", "TiB");
  private static final int STEP = 1024;
  private static final double MILLIS = 1000;

  private Amounts() {}

  /** Formats a count, as in {@code 1,234,567}. */
  public static String count(long value) {
    return String.format(Locale.ROOT, "%,d", value);
  }

  /** Formats a size, as in {@code 512 B} and {@code 16.2 MiB}. */
  public static String bytes(long value) {
    double scaled = value;
    int unit = -1;
    while (scaled >= STEP && unit < UNITS.size() - 1) {
      scaled /= STEP;
      unit++;
    }
    return unit < 0
        ? value + " B"
        : String.format(Locale.ROOT, "%,.1f %s", scaled, UNITS.get(unit));
  }

  /** Formats milliseconds as seconds, as in {@code 0.042 s} and {@code 41.8 s}. */
  public static String seconds(long millis) {
    return String.format(Locale.ROOT, millis < MILLIS ? "%.3f s" : "%,.1f s", millis / MILLIS);
  }
}

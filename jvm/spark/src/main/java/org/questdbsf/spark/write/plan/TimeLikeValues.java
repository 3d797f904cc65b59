package org.questdbsf.spark.write.plan;

import java.nio.charset.StandardCharsets;
import java.time.Instant;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.IntStream;
import java.util.stream.LongStream;
import org.questdbsf.qwp.encode.TableBlock;
import org.questdbsf.qwp.frame.StoredColumn;
import org.questdbsf.qwp.frame.StoredFrame;

/** Finds the text and number columns whose first values all look like times. */
final class TimeLikeValues {
  private static final int ROWS = 100;

  /** A date in a usual form. The group is its time of day. */
  private static final Pattern TEXT =
      Pattern.compile(
          "(?:(?:19|20)\\d\\d[-/]\\d\\d?[-/]\\d\\d?|\\d\\d?[-/.](?:\\d\\d?|\\p{Alpha}{3})[-/.](?:19|20)\\d\\d)([T"
              + " :]\\d\\d?:\\d\\d.{0,40})?");

  private static final long YEAR_2000 = 946_684_800;
  private static final long YEAR_SECONDS = 366 * 86_400;

  /** What a column holds. */
  enum Kind {
    DATES,
    TEXTS,
    NUMBERS
  }

  private TimeLikeValues() {}

  /** Those of a block, in its order. */
  static Map<String, Kind> in(TableBlock block, Instant now) {
    StoredFrame frame = StoredFrame.of(block, 0, Math.min(ROWS, block.rows()));
    Map<String, Kind> found = new LinkedHashMap<>();
    for (StoredColumn column : frame.columns()) {
      List<Optional<Kind>> kinds =
          IntStream.range(0, frame.rows())
              .filter(row -> !column.isNull(row))
              .mapToObj(row -> kindOf(frame, column, row, now))
              .toList();
      if (!kinds.isEmpty() && kinds.stream().allMatch(Optional::isPresent)) {
        found.put(column.name(), Collections.max(kinds.stream().map(Optional::get).toList()));
      }
    }
    return found;
  }

  private static Optional<Kind> kindOf(
      StoredFrame frame, StoredColumn column, int row, Instant now) {
    return switch (column.type()) {
      case VARCHAR -> ofText(column.span(row), now);
      case SYMBOL -> ofText(frame.symbol((int) column.integer(row)), now);
      case INT, LONG -> ofNumber(column.integer(row), now);
      case DOUBLE -> ofNumber((long) Double.longBitsToDouble(column.integer(row)), now);
      default -> Optional.empty();
    };
  }

  private static Optional<Kind> ofText(byte[] utf8, Instant now) {
    String text = new String(utf8, StandardCharsets.UTF_8);
    Matcher time = TEXT.matcher(text);
    if (time.matches()) {
      return Optional.of(time.group(1) == null ? Kind.DATES : Kind.TEXTS);
    }
    return text.matches("1\\d{9,18}")
        ? ofNumber((long) Double.parseDouble(text), now)
        : Optional.empty();
  }

  /** A time from the year 2000 until next year, in any unit. */
  private static Optional<Kind> ofNumber(long number, Instant now) {
    return LongStream.of(1, 1_000, 1_000_000, 1_000_000_000)
            .map(perSecond -> number / perSecond)
            .anyMatch(
                seconds -> seconds >= YEAR_2000 && seconds < now.getEpochSecond() + YEAR_SECONDS)
        ? Optional.of(Kind.NUMBERS)
        : Optional.empty();
  }
}

package org.questdbsf.verify.trials;

import java.math.BigDecimal;
import java.time.ZoneId;
import java.time.ZoneOffset;
import org.questdbsf.read.Conditions;
import org.questdbsf.read.ServerColumn;

/** A column whose values have the form of {@link CellValues}. */
record PlainColumn(String name, String serverType) implements ServerColumn {
  static final PlainColumn TIME = new PlainColumn("ts", "TIMESTAMP");
  static final PlainColumn KEY = new PlainColumn("k", "SYMBOL");
  static final PlainColumn VALUE = new PlainColumn("v", "LONG");

  Conditions conditions() {
    return Conditions.of(this, equals(TIME)).orElseThrow();
  }

  @Override
  public ZoneId zone() {
    return ZoneOffset.UTC;
  }

  @Override
  public long stepNanos() {
    return 0;
  }

  @Override
  public BigDecimal numberOf(Object value) {
    return new BigDecimal(value.toString());
  }

  @Override
  public boolean isValidText(Object value) {
    return true;
  }
}

package org.questdbsf.read;

import static org.questdbsf.read.Translation.ALL;
import static org.questdbsf.read.Translation.DECLINED;
import static org.questdbsf.read.Translation.NONE;
import static org.questdbsf.read.Translation.exactly;

import java.math.BigDecimal;
import java.math.BigInteger;
import java.math.RoundingMode;
import java.time.ZoneOffset;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import java.util.function.Function;
import java.util.regex.Pattern;
import org.questdbsf.convert.ColumnType;
import org.questdbsf.metadata.Sql;
import org.questdbsf.qwp.QwpType;

/**
 * Translates conditions on one column into SQL that a server evaluates as Spark does. Each subclass
 * overrides the conditions that its types support, and all others are declined. Values are in
 * Spark's form of the column's type, and never null. Only {@link #isNull} matches a null.
 */
public class Conditions {
  /** The most values in an IN list. */
  public static final int MAX_LISTED = 1_000;

  /** The most values that are compared one by one, where a type has no IN. */
  static final int MAX_COMPARED = 32;

  /**
   * Even between quotes, a server reads a dot as the end of a table's name, and confuses a name
   * with a literal, an operator, a bind variable or a system table of the same spelling.
   */
  private static final Pattern PLAIN_NAME =
      Pattern.compile(
          "(?i)(?![-$]?\\d|pg_|(null|nan|true|false|and|or|not|in|between)$)[^.'\"`\\p{Cc}]+");

  final String name;
  final ColumnType type;
  final ServerColumn column;

  Conditions(ServerColumn column) {
    this.name = Sql.identifier(column.name());
    this.type = column.type().orElseThrow();
    this.column = column;
  }

  /** The conditions on a column; empty if it has none. */
  public static Optional<Conditions> of(ServerColumn column, boolean designated) {
    if (!PLAIN_NAME.matcher(column.name()).matches()) {
      return Optional.empty();
    }
    return column
        .type()
        .map(type ->
            switch (type.type()) {
              case BYTE, SHORT, INT, LONG, DECIMAL64, DECIMAL128 -> new Integral(column, false);
              case DATE, TIMESTAMP, TIMESTAMP_NANOS ->
                  column.keepsOrder()
                      ? new Integral(column, designated)
                      : new WallClock(column, designated);
              case FLOAT, DOUBLE -> new Floating(column);
              case BOOLEAN -> new Truth(column);
              case SYMBOL, VARCHAR -> new Text(column);
              case UUID, IPV4, CHAR -> new Formatted(column);
              case GEOHASH -> new Conditions(column);
              default -> null;
            });
  }

  public Translation isNull() {
    return type.hasNull() ? exactly(name + " IS NULL") : NONE;
  }

  public Translation isNotNull() {
    return type.hasNull() ? exactly(name + " IS NOT NULL") : ALL;
  }

  public Translation in(List<Object> values) {
    return DECLINED;
  }

  public Translation notIn(List<Object> values) {
    return DECLINED;
  }

  public Translation below(Object value, boolean orEqual) {
    return DECLINED;
  }

  public Translation above(Object value, boolean orEqual) {
    return DECLINED;
  }

  /** The rows that match a text between wildcards, or with {@code truth} false those that don't. */
  public Translation like(String before, Object text, String after, boolean truth) {
    return DECLINED;
  }

  /**
   * Those of some distinct values that a row can have, as a server casts them to text. Empty if
   * equality of these texts is not that of Spark's values.
   */
  Optional<List<String>> asTexts(List<Object> values) {
    return Optional.empty();
  }

  final Translation compared(String operator, String literal) {
    return exactly(name + " " + operator + " " + literal);
  }

  final String list(List<String> literals) {
    return name + " IN (" + String.join(", ", literals) + ")";
  }

  /** To a server null is a value that differs from all others, so it has to be left out. */
  final Translation not(String condition) {
    return exactly("NOT (" + condition + ")").and(isNotNull());
  }

  static <T> Translation anyOf(List<T> values, Function<T, Translation> condition) {
    return values.size() > MAX_COMPARED
        ? DECLINED
        : Translation.anyOf(values.stream().map(condition).toList());
  }

  final <T> Translation noneOf(List<T> values, Function<T, Translation> differs) {
    return values.size() > MAX_COMPARED
        ? DECLINED
        : Translation.allOf(values.stream().map(differs).toList()).and(isNotNull());
  }

  /** BOOLEAN. */
  private static final class Truth extends Conditions {
    Truth(ServerColumn column) {
      super(column);
    }

    @Override
    public Translation in(List<Object> values) {
      return anyOf(values, value -> compared("=", String.valueOf((boolean) value)));
    }

    @Override
    public Translation notIn(List<Object> values) {
      return noneOf(values, value -> compared("=", String.valueOf(!(boolean) value)));
    }
  }

  /**
   * FLOAT and DOUBLE. A server compares them with a tolerance and takes an infinity for null, so no
   * condition is exact.
   */
  private static final class Floating extends Conditions {
    Floating(ServerColumn column) {
      super(column);
    }

    @Override
    public Translation isNull() {
      return super.isNull().widened();
    }

    @Override
    public Translation isNotNull() {
      return DECLINED;
    }

    @Override
    public Translation in(List<Object> values) {
      return anyOf(values, value -> near("=", value));
    }

    @Override
    public Translation below(Object value, boolean orEqual) {
      return near("<=", value).or(isNull());
    }

    @Override
    public Translation above(Object value, boolean orEqual) {
      return near(">=", value).or(isNull());
    }

    private Translation near(String operator, Object value) {
      double number = ((Number) value).doubleValue();
      return Double.isFinite(number)
          ? compared(operator, Double.toString(number)).widened()
          : DECLINED;
    }
  }

  /**
   * Types that are stored as integers: also times, and decimals without their point. A value of
   * Spark is a span of stored values, which may be empty. Spans are cut to the column's range, so
   * no literal is a server's null.
   */
  private static class Integral extends Conditions {
    private final boolean designated;

    private final BigInteger max;
    private final BigInteger min;

    /** The stored values from {@code first} to {@code last}. */
    private record Span(BigInteger first, BigInteger last) {
      boolean isEmpty() {
        return first.compareTo(last) > 0;
      }
    }

    Integral(ServerColumn column, boolean designated) {
      super(column);
      this.designated = designated;

      max =
          switch (type.type()) {
            case BYTE -> BigInteger.valueOf(Byte.MAX_VALUE);
            case SHORT -> BigInteger.valueOf(Short.MAX_VALUE);
            case INT -> BigInteger.valueOf(Integer.MAX_VALUE);
            case DECIMAL64, DECIMAL128 ->
                BigInteger.TEN.pow(type.precision()).subtract(BigInteger.ONE);
            default -> BigInteger.valueOf(Long.MAX_VALUE);
          };
      min = type.hasNull() ? max.negate() : max.negate().subtract(BigInteger.ONE);
    }

    /** The condition would take a scan of a time range off the server's fast path. */
    @Override
    public Translation isNotNull() {
      return designated ? ALL : super.isNotNull();
    }

    @Override
    public Translation isNull() {
      return designated ? NONE : super.isNull();
    }

    @Override
    public Translation below(Object value, boolean orEqual) {
      Span span = span(value);
      return within(cut(min, orEqual ? span.last : span.first.subtract(BigInteger.ONE)));
    }

    @Override
    public Translation above(Object value, boolean orEqual) {
      Span span = span(value);
      return within(cut(orEqual ? span.first : span.last.add(BigInteger.ONE), max));
    }

    @Override
    public Translation in(List<Object> values) {
      List<Span> spans = spans(values);
      if (spans.isEmpty()) {
        return NONE;
      }
      Translation hull = within(new Span(spans.get(0).first, spans.get(spans.size() - 1).last));
      if (canList(spans)) {
        String list = list(literals(spans));
        return new Translation(list, true, hull.lower(), hull.upper(), designated ? list : null);
      }
      return spans.size() > MAX_COMPARED ? hull.widened() : anyOf(spans, this::within);
    }

    @Override
    public Translation notIn(List<Object> values) {
      List<Span> spans = spans(values);
      return canList(spans) ? not(list(literals(spans))) : noneOf(spans, this::outside);
    }

    @Override
    Optional<List<String>> asTexts(List<Object> values) {
      return type.isTime() || isDecimal() ? Optional.empty() : Optional.of(literals(spans(values)));
    }

    private Span span(Object value) {
      long step = column.stepNanos();
      if (step > 0) {
        BigInteger first = column.numberOf(value).toBigIntegerExact();
        return stored(first, first.add(BigInteger.valueOf(step - 1)));
      }
      BigDecimal number = column.numberOf(value).movePointRight(type.scale());
      return rounded(number, number);
    }

    /** The stored times that may show as one of these, which are in nanoseconds. */
    private Span stored(BigInteger first, BigInteger last) {
      boolean fixed = column.keepsOrder();
      long earliest = (fixed ? (ZoneOffset) column.zone() : ZoneOffset.MAX).getTotalSeconds();
      long latest = (fixed ? (ZoneOffset) column.zone() : ZoneOffset.MIN).getTotalSeconds();
      BigDecimal unit = BigDecimal.valueOf(ServerColumn.unitNanos(type.type()));
      return rounded(
          new BigDecimal(first).subtract(BigDecimal.valueOf(earliest, -9)).divide(unit),
          new BigDecimal(last).subtract(BigDecimal.valueOf(latest, -9)).divide(unit));
    }

    private static Span rounded(BigDecimal first, BigDecimal last) {
      return new Span(
          first.setScale(0, RoundingMode.CEILING).toBigInteger(),
          last.setScale(0, RoundingMode.FLOOR).toBigInteger());
    }

    private Span cut(BigInteger first, BigInteger last) {
      return new Span(first.max(min), last.min(max));
    }

    /** The spans that are not empty, in ascending order. */
    private List<Span> spans(List<Object> values) {
      return values.stream()
          .map(this::span)
          .map(span -> cut(span.first, span.last))
          .filter(span -> !span.isEmpty())
          .sorted(Comparator.comparing(Span::first))
          .toList();
    }

    private boolean canList(List<Span> spans) {
      return spans.size() > 1
          && spans.size() <= MAX_LISTED
          && !isDecimal()
          && spans.stream().allMatch(span -> span.first.equals(span.last))
          && type.type() != QwpType.DATE
          && canWrite(spans.get(0).first);
    }

    private List<String> literals(List<Span> spans) {
      return spans.stream().map(span -> literal(span.first)).toList();
    }

    private Translation within(Span span) {
      if (span.isEmpty()) {
        return NONE;
      }
      boolean openBelow = span.first.equals(min);
      boolean openAbove = span.last.equals(max);
      Translation made;
      if (span.first.equals(span.last)) {
        made = compared("=", span.first);
      } else if (openBelow) {
        // Some servers order a null decimal below all values, so exclude nulls explicitly.
        Translation known = isDecimal() || openAbove ? isNotNull() : ALL;
        made = openAbove ? known : compared("<=", span.last).and(known);
      } else {
        made = compared(">=", span.first).and(openAbove ? ALL : compared("<=", span.last));
      }
      if (!designated || !made.exact()) {
        return made;
      }
      Long lower = openBelow ? null : span.first.longValueExact();
      Long upper = openAbove ? null : span.last.longValueExact() + 1;
      return new Translation(made.sql(), true, lower, upper);
    }

    private Translation outside(Span span) {
      return span.first.equals(span.last)
          ? compared("!=", span.first)
          : within(cut(min, span.first.subtract(BigInteger.ONE)))
              .or(within(cut(span.last.add(BigInteger.ONE), max)));
    }

    private Translation compared(String operator, BigInteger stored) {
      return canWrite(stored) ? compared(operator, literal(stored)) : DECLINED;
    }

    /**
     * A server refuses a negative number for a designated time, and the JIT of QuestDB 9.3 misreads
     * the smallest BYTE and SHORT.
     */
    private boolean canWrite(BigInteger stored) {
      return designated ? stored.signum() >= 0 : type.hasNull() || !stored.equals(min);
    }

    private String literal(BigInteger stored) {
      if (type.isTime()) {
        return Sql.time(stored.longValueExact());
      }
      return isDecimal()
          ? new BigDecimal(stored, type.scale()).toPlainString() + "m"
          : stored.toString();
    }

    private boolean isDecimal() {
      return ColumnType.digits(type.type()) > 0;
    }
  }

  /**
   * Times that are read on the wall clock of a zone whose offset changes. A value stands for all
   * times that any offset could show as it, and Spark filters again.
   */
  private static final class WallClock extends Integral {
    WallClock(ServerColumn column, boolean designated) {
      super(column, designated);
    }

    @Override
    public Translation below(Object value, boolean orEqual) {
      return super.below(value, true).widened();
    }

    @Override
    public Translation above(Object value, boolean orEqual) {
      return super.above(value, true).widened();
    }

    @Override
    public Translation in(List<Object> values) {
      return super.in(values).widened();
    }

    @Override
    public Translation notIn(List<Object> values) {
      return DECLINED;
    }
  }

  /** SYMBOL, VARCHAR and STRING. They have no order here, because a server's is not Spark's. */
  private static final class Text extends Conditions {
    /** Text that a server holds as UTF-16 is read with a question mark for a lone surrogate. */
    private final String unsafe;

    Text(ServerColumn column) {
      super(column);
      if (type.type() == QwpType.SYMBOL) {
        // A lookup in a symbol's index leaves a doubled quote as it is.
        unsafe = "\0?'";
      } else {
        unsafe = column.serverType().equalsIgnoreCase("STRING") ? "\0?" : "\0";
      }
    }

    @Override
    public Translation in(List<Object> values) {
      return equality(values).map(Translation::exactly).orElse(DECLINED);
    }

    @Override
    public Translation notIn(List<Object> values) {
      return equality(values).map(this::excluding).orElse(DECLINED);
    }

    /**
     * A server merges excluded values into the lookup in a symbol's index. It then drops a
     * condition on another column that has the same value, and fails on a long list. It does not
     * look inside an OR, and the nulls that this one adds are left out again.
     */
    private Translation excluding(String equality) {
      return type.type() == QwpType.SYMBOL
          ? exactly("NOT (" + equality + ")").or(isNull()).and(isNotNull())
          : not(equality);
    }

    @Override
    public Translation like(String before, Object text, String after, boolean truth) {
      String plain = safe(text, unsafe);
      if (plain == null) {
        return DECLINED;
      }
      if (plain.isEmpty()) {
        return truth ? isNotNull() : NONE;
      }
      String pattern = before + plain.replaceAll("[%_\\\\]", "\\\\$0") + after;
      Translation matches = compared("LIKE", Sql.literal(pattern));
      return truth ? matches : not(matches.sql());
    }

    /** No index takes part in a lookup, so a symbol may have a quote. */
    @Override
    Optional<List<String>> asTexts(List<Object> values) {
      String rejected = unsafe.replace("'", "");
      return values.stream().allMatch(value -> safe(value, rejected) != null)
          ? Optional.of(values.stream().map(Object::toString).toList())
          : Optional.empty();
    }

    private Optional<String> equality(List<Object> values) {
      List<String> literals = new ArrayList<>();
      for (Object value : values) {
        String text = safe(value, unsafe);
        if (text == null || literals.size() == MAX_LISTED) {
          return Optional.empty();
        }
        literals.add(Sql.literal(text));
      }
      return Optional.of(
          literals.size() == 1 ? compared("=", literals.get(0)).sql() : list(literals));
    }

    /** The text, or null if a server might not compare it as Spark does. */
    private String safe(Object value, String rejected) {
      String text = value.toString();
      boolean valid = column.isValidText(value);
      return valid && text.chars().noneMatch(c -> rejected.indexOf(c) >= 0) ? text : null;
    }
  }

  /**
   * UUID, IPv4 and CHAR, which Spark reads as text in one form. They must never get an order: a
   * comparison of UUIDs by order crashes a server.
   */
  private static final class Formatted extends Conditions {
    private static final String OCTET = "(25[0-5]|2[0-4]\\d|1\\d\\d|[1-9]?\\d)";
    private static final Pattern IPV4 = Pattern.compile(OCTET + "(\\." + OCTET + "){3}");
    private static final Pattern UUID = Pattern.compile("[0-9a-f]{8}(-[0-9a-f]{4}){4}[0-9a-f]{8}");
    private static final Pattern CHAR = Pattern.compile("[0-9A-Za-z]");
    private static final List<String> NULLS =
        List.of("0.0.0.0", "80000000-0000-0000-8000-000000000000");

    Formatted(ServerColumn column) {
      super(column);
    }

    /** QuestDB 9.3 misses the null CHARs of a Parquet partition. */
    @Override
    public Translation isNull() {
      return type.type() == QwpType.CHAR ? DECLINED : super.isNull();
    }

    @Override
    public Translation isNotNull() {
      return type.type() == QwpType.CHAR ? DECLINED : super.isNotNull();
    }

    @Override
    public Translation in(List<Object> values) {
      return anyOf(values, value -> compared("=", value, NONE));
    }

    @Override
    public Translation notIn(List<Object> values) {
      return noneOf(values, value -> compared("!=", value, ALL));
    }

    @Override
    Optional<List<String>> asTexts(List<Object> values) {
      return type.type() == QwpType.UUID
          ? Optional.of(values.stream().map(Object::toString).filter(this::isInForm).toList())
          : Optional.empty();
    }

    private boolean isInForm(String text) {
      Pattern form = type.type() == QwpType.CHAR ? CHAR : type.type() == QwpType.UUID ? UUID : IPV4;
      return form.matcher(text).matches() && !NULLS.contains(text);
    }

    private Translation compared(String operator, Object value, Translation ifNoRowHasIt) {
      String text = value.toString();
      if (isInForm(text)) {
        return compared(operator, Sql.literal(text));
      }
      // The server's JIT compares some other CHAR values wrongly, so Spark evaluates those.
      return type.type() == QwpType.CHAR ? DECLINED : ifNoRowHasIt;
    }
  }
}

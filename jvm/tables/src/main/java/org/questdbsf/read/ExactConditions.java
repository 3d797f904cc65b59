package org.questdbsf.read;

import static org.questdbsf.read.Translation.DECLINED;
import static org.questdbsf.read.Translation.exactly;

import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.Function;
import java.util.regex.Pattern;
import org.questdbsf.filter.ValueLists;
import org.questdbsf.metadata.Sql;
import org.questdbsf.qwp.QwpType;

/**
 * The {@link Conditions} of a statement that removes rows. Spark cannot filter those rows again, so
 * this adds exact forms where a read prefers a faster, wider one, or none.
 */
public final class ExactConditions extends Conditions {
  /** UTF-8, by which Spark orders, and a server's UTF-16 agree on the place of such a text. */
  private static final Pattern ORDERED_ALIKE = Pattern.compile("[ -~&&[^']]+");

  private final Conditions plain;
  private final ValueLists lists;

  private ExactConditions(Conditions plain, ValueLists lists) {
    super(plain.column);
    this.plain = plain;
    this.lists = lists;
  }

  /**
   * The conditions on a column; empty if it has none.
   *
   * @param lists receives the lists that are too long for a statement
   */
  public static Optional<Conditions> of(ServerColumn column, boolean designated, ValueLists lists) {
    boolean floats = column.is(QwpType.FLOAT) || column.is(QwpType.DOUBLE);
    return Conditions.of(column, designated)
        .map(plain -> new ExactConditions(floats ? new ExactFloats(column) : plain, lists));
  }

  @Override
  public Translation isNull() {
    return plain.isNull();
  }

  @Override
  public Translation isNotNull() {
    return plain.isNotNull();
  }

  @Override
  public Translation like(String before, Object text, String after, boolean truth) {
    return plain.like(before, text, after, truth);
  }

  @Override
  public Translation below(Object value, boolean orEqual) {
    return isText() ? ordered(orEqual ? "<=" : "<", value) : plain.below(value, orEqual);
  }

  @Override
  public Translation above(Object value, boolean orEqual) {
    return isText() ? ordered(orEqual ? ">=" : ">", value) : plain.above(value, orEqual);
  }

  private boolean isText() {
    return column.is(QwpType.SYMBOL) || column.is(QwpType.VARCHAR);
  }

  /** The cast to VARCHAR turns a lone surrogate into the question mark that a read shows. */
  private Translation ordered(String operator, Object value) {
    String text = value.toString();
    if (!column.isValidText(value) || !ORDERED_ALIKE.matcher(text).matches()) {
      return DECLINED;
    }
    return exactly(
            "cast(cast(%s AS varchar) AS string) %s cast(%s AS string)"
                .formatted(name, operator, Sql.literal(text)))
        .and(isNotNull());
  }

  @Override
  public Translation in(List<Object> values) {
    return inline(values, plain::in)
        .or(() -> lookup(values).map(found -> exactly(found + " = 1")))
        .orElseGet(() -> Translation.anyOf(inParts(values, plain::in)));
  }

  @Override
  public Translation notIn(List<Object> values) {
    return inline(values, plain::notIn)
        .or(() -> lookup(values).map(found -> exactly(found + " = 0").and(isNotNull())))
        .orElseGet(() -> Translation.allOf(inParts(values, plain::notIn)));
  }

  private Optional<Translation> inline(
      List<Object> values, Function<List<Object>, Translation> condition) {
    return Optional.of(condition.apply(values))
        .filter(made ->
            values.size() <= MAX_COMPARED || (made.exact() && lists.fitsInline(made.sql())));
  }

  private Optional<String> lookup(List<Object> values) {
    return plain
        .asTexts(values)
        .filter(texts -> !texts.isEmpty())
        .map(texts -> lists.lookup(name, column.serverType(), texts));
  }

  private static List<Translation> inParts(
      List<Object> values, Function<List<Object>, Translation> condition) {
    List<Translation> parts = new ArrayList<>();
    for (int i = 0; i < values.size(); i += MAX_COMPARED) {
      parts.add(condition.apply(values.subList(i, Math.min(values.size(), i + MAX_COMPARED))));
    }
    return parts;
  }
}

package org.questdbsf.error;

import java.util.ArrayList;
import java.util.Optional;
import org.questdbsf.Internal;
import org.questdbsf.Stable;

/**
 * The project's exception type: a stable {@link ErrorCode}, and a message that says what went
 * wrong, the value, where (table, column, slot, segment, offset, FSN) and what to do next. Messages
 * never hold a secret, and are one line of bounded length in which control characters are escaped.
 * Code that rethrows the error with a longer message uses {@link #detail} or {@link #fault} instead
 * of parsing the message. Code that acts on an error uses its code or its {@link Fact}s. An error
 * has the facts of its cause too.
 */
@Stable
public class SfException extends RuntimeException {
  private static final long serialVersionUID = 1L;

  private final ErrorCode code;
  private final String fault;
  private final ArrayList<Fact> facts = new ArrayList<>();

  public SfException(ErrorCode code, String message) {
    this(code, message, null);
  }

  public SfException(ErrorCode code, String message, Throwable cause) {
    this(code, null, message, cause);
  }

  private SfException(ErrorCode code, String place, String fault, Throwable cause) {
    super(code + ": " + Escaping.message(place == null ? fault : place + ": " + fault), cause);
    this.code = code;
    this.fault = Escaping.message(fault);
    if (cause instanceof SfException known) {
      facts.addAll(known.facts);
    }
  }

  /** Creates an error with a location that a caller can replace; see {@link #fault}. */
  public static SfException at(ErrorCode code, String place, String fault) {
    return new SfException(code, place, fault, null);
  }

  /** The stable code, also the first word of the message. */
  public ErrorCode code() {
    return code;
  }

  /** The message without the code. */
  public String detail() {
    return super.getMessage().substring((code + ": ").length());
  }

  /** The message without the code and without any location passed to {@link #at}. */
  public String fault() {
    return fault;
  }

  /** Adds a fact, and returns this error. Call it before the error is thrown. */
  @Internal
  public SfException with(Fact fact) {
    facts.add(fact);
    return this;
  }

  /** As {@link #with}, for all facts of an error that this one quotes but has not as its cause. */
  @Internal
  public SfException withFactsOf(SfException quoted) {
    facts.addAll(quoted.facts);
    return this;
  }

  /** Returns an error with this one's code, cause and facts, and another message. */
  @Internal
  public SfException restated(String message) {
    return new SfException(code, message, getCause()).withFactsOf(this);
  }

  @Internal
  public boolean has(Fact fact) {
    return facts.contains(fact);
  }

  /** The first fact of a type. */
  @Internal
  public <T extends Fact> Optional<T> fact(Class<T> type) {
    return facts.stream().filter(type::isInstance).map(type::cast).findFirst();
  }

  /** A driver without this class would report a task's failure as one of unknown reason. */
  protected Object writeReplace() {
    return PlainErrors.serialized(this);
  }
}

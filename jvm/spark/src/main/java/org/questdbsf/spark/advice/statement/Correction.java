package org.questdbsf.spark.advice.statement;

import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.function.Predicate;
import java.util.regex.Pattern;
import org.apache.spark.sql.types.StructType;
import org.questdbsf.config.ConnectKey;
import org.questdbsf.error.ErrorCode;
import org.questdbsf.error.Escaping;
import org.questdbsf.error.SfException;
import org.questdbsf.net.ConnectFailure;
import org.questdbsf.spark.options.ForeignAddress;
import org.questdbsf.spark.options.OptionDraft;
import org.questdbsf.spark.options.SfOptions;
import org.questdbsf.spark.write.start.DryRun;

/**
 * Writes one error from a refusal and a draft. The error keeps the refusal's code and begins with
 * its text. It ends with a statement in the syntax that Python and Scala share, in which a variable
 * stands for each value that must not or cannot be shown.
 */
public final class Correction {
  private static final Set<ErrorCode> OF_STATEMENTS =
      Set.of(
          ErrorCode.CONFIG_UNKNOWN_KEY,
          ErrorCode.CONFIG_INVALID_VALUE,
          ErrorCode.CONFIG_CONFLICT,
          ErrorCode.CONFIG_MISSING,
          ErrorCode.NAME_INVALID,
          ErrorCode.TYPE_UNSUPPORTED,
          ErrorCode.TABLE_MISSING,
          ErrorCode.SPARK_UNSUPPORTED);

  /** A URL with a login or a signature, or a setting that has slipped into another's value. */
  private static final Pattern MAY_HOLD_SECRET =
      Pattern.compile("(?is)://.*[@?]|(pass|password|token|secret)\\s*=");

  private static final Pattern REFERENCE = Pattern.compile("\\$\\{(env|file):[^}]*}");
  private static final int MAX_VALUE = 200;

  private final SfException refusal;
  private final OptionDraft draft;
  private final Set<String> variables = new LinkedHashSet<>();

  public Correction(SfException refusal, OptionDraft draft) {
    this.refusal = refusal;
    this.draft = draft;
  }

  /** Whether other options could cure an error. */
  public static boolean suits(SfException error) {
    boolean isWrongPort =
        error.getCause() instanceof ConnectFailure failure
            && failure.kind() == ConnectFailure.Kind.WRONG_PORT;
    return OF_STATEMENTS.contains(error.code()) || isWrongPort;
  }

  /** Runs the checks of a write's start on corrected options, and creates nothing. */
  public static void rehearse(
      SfOptions options, StructType rows, boolean streaming, boolean connects) {
    try {
      new DryRun(options, rows, streaming, "preview").preview(connects);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new SfException(ErrorCode.CONNECT_FAILED, "the other checks were interrupted.", e);
    }
  }

  /** A text as a literal of the statement. */
  public static String literal(String text) {
    return '"' + Escaping.text(text.replace("\\", "\\\\").replace("\"", "\\\"")) + '"';
  }

  /** The calls that set all options of the draft. */
  public String options() {
    StringBuilder calls = new StringBuilder();
    draft
        .options()
        .forEach((key, value) -> {
          String name = key.equals("checkpointlocation") ? "checkpointLocation" : key;
          calls.append(".option(%s, %s)".formatted(literal(name), value(key, value)));
        });
    return calls.toString();
  }

  /** All options of the draft, as the clause of Spark's SQL. */
  String optionsClause() {
    List<String> entries = new ArrayList<>();
    draft.options().forEach((key, text) -> entries.add(key + " " + value(key, text)));
    return "OPTIONS (" + String.join(", ", entries) + ")";
  }

  /** The calls that give a catalog some options of the draft. */
  public List<String> settings(String catalog, Predicate<String> keys) {
    List<String> calls = new ArrayList<>();
    draft
        .options()
        .forEach((key, value) -> {
          if (keys.test(key)) {
            calls.add(
                "spark.conf.set(%s, %s)"
                    .formatted(
                        literal("spark.sql.catalog." + catalog + "." + key), value(key, value)));
          }
        });
    return calls;
  }

  String value(String key, String text) {
    if (draft.isAsked(key) || text.length() > MAX_VALUE || isSecret(key, text)) {
      variables.add(key);
      return key;
    }
    return literal(text);
  }

  private static boolean isSecret(String key, String text) {
    if (REFERENCE.matcher(text).matches()) {
      return false;
    }
    boolean isAddressWithLogin = key.matches("addr|host|connect_string") && text.contains("@");
    return isAddressWithLogin
        || MAY_HOLD_SECRET.matcher(text).find()
        || ConnectKey.named(key).filter(ConnectKey::isSecret).isPresent()
        || (key.equals("connect_string") && !ForeignAddress.isPublic(text));
  }

  /** The error with all problems, but without a statement. */
  public SfException error() {
    return withText(problems());
  }

  /**
   * The error with all problems, and with the statement unless the user has to decide something.
   *
   * @param purpose the words before "run", such as "To add the rows"
   */
  public SfException error(String purpose, String statement) {
    if (draft.needsUser()) {
      return error();
    }
    String text = asSentence(problems());
    if (!variables.isEmpty()) {
      text += " Fill in your own %s below.".formatted(String.join(" and ", variables));
    }
    SfException whole = withText("%s %s, run: %s".formatted(text, purpose, statement));
    boolean wasCut = !whole.detail().endsWith(statement);
    return wasCut ? error() : whole;
  }

  /** The error of a stream, whose trigger and output mode Spark does not always tell. */
  public SfException ofStream(String statement) {
    String mode = statement.contains(".outputMode(") ? "" : " and output mode";
    return error("With your trigger%s, if any".formatted(mode), statement);
  }

  private String problems() {
    String text = refusal.detail();
    for (String problem : draft.problems()) {
      if (!text.contains(problem)) {
        text = asSentence(text) + " Also, " + problem;
      }
    }
    return text;
  }

  private static String asSentence(String text) {
    return text.endsWith(".") ? text : text + ".";
  }

  private SfException withText(String text) {
    if (text.equals(refusal.detail())) {
      return refusal;
    }
    return refusal.restated(text);
  }
}

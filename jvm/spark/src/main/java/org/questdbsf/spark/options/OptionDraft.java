package org.questdbsf.spark.options;

import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import org.questdbsf.config.ConnectKey;
import org.questdbsf.config.ConnectString;
import org.questdbsf.config.EditDistance;
import org.questdbsf.config.Option;
import org.questdbsf.error.Escaping;
import org.questdbsf.error.SfException;

/**
 * The options of a refused statement while they are corrected, with a sentence for each problem. A
 * draft only ever goes into an error's text; no read or write runs with it.
 */
public final class OptionDraft {
  /** What the options are for. A write in {@code foreachBatch} counts as a stream. */
  public enum Use {
    READ,
    BATCH,
    STREAM
  }

  private static final int MIN_MISTYPED_LENGTH = 3;

  private final Use use;
  private final Map<String, String> options = new TreeMap<>();
  private final Set<String> invalid = new HashSet<>();
  private final Set<String> asked = new HashSet<>();
  private final Set<String> problems = new LinkedHashSet<>();
  private boolean changed;
  private boolean needsUser;
  private boolean needsKeys;
  private boolean expectsOverwrite;
  private boolean omitsUnknown;
  private boolean connectionInDoubt;

  /** Takes the valid options first, since the translation of the others depends on them. */
  public OptionDraft(Map<String, String> given, Use use) {
    this.use = use;
    Map<String, String> others = new TreeMap<>();
    given.forEach((name, value) -> {
      String key = name.toLowerCase(Locale.ROOT);
      if (value == null || key.startsWith("_")) {
        return; // Python's None, or Spark's own entry
      }
      if (BorrowedOptions.isIdle(key, use == Use.READ)) {
        return;
      }
      if (key.equals(BorrowedOptions.MERGE_SCHEMA)) {
        check(() -> take(SfOption.NEW_COLUMNS.key(), BorrowedOptions.newColumns(value)));
      } else if (isKnown(key) && !ForeignAddress.isIn(key, value)) {
        take(key, value);
      } else {
        others.put(key, value);
      }
    });
    others.forEach(this::offer);
  }

  private boolean isKnown(String key) {
    return SfOption.named(key).isPresent()
        || SfOptions.isSparksOrOtherForm(key)
        || isOfThisRead(key);
  }

  private boolean isOfThisRead(String key) {
    return use == Use.READ && ReadOption.named(key).isPresent();
  }

  /** Whether the plain sender has this key, or another of QuestDB's clients. */
  static boolean isOfSenders(String key) {
    return ConnectKey.named(key).isPresent() || ConnectString.replacement(key).isPresent();
  }

  private void take(String name, String value) {
    String key = SfOption.named(name).map(SfOption::key).orElse(name);
    try {
      SfOption.named(key).ifPresent(option -> option.parse(value));
      ReadOption.named(key).ifPresent(option -> option.type().parse(key, value));
      String earlier = options.putIfAbsent(key, value);
      if (earlier != null && !earlier.equalsIgnoreCase(value)) {
        throw OptionRules.conflict("two options give different values for " + key + "; keep one.");
      }
    } catch (SfException e) {
      invalid.add(key);
      connectionInDoubt |= ReadOptions.isOfConnection(key);
      leaveToUser(e.detail());
    }
  }

  /** Adds an option that the user has given in another form, or else its equivalent. */
  void offer(String key, String value) {
    changed = true;
    if (ForeignAddress.isIn(key, value)) {
      note(
          key
              + " is in another client's format; use addr=HOST:PORT with QuestDB's HTTP port,"
              + " usually 9000.");
      ForeignAddress.translate(this, value);
    } else if (isKnown(key)) {
      connectionInDoubt |= ReadOptions.isOfConnection(key);
      take(key, value);
    } else {
      note(SfOptions.refusal(key, use == Use.READ).detail());
      replace(key, value);
    }
  }

  private void replace(String key, String value) {
    Optional<ForeignOption> foreign = ForeignOptions.named(key);
    if (foreign.isPresent()) {
      foreign.get().translation().accept(this, value);
    } else if (SfOptions.isOfSparksCatalog(key)) {
      leaveToUser();
    } else if (key.equals("query") || key.matches("store_and_forward|sf_fsync.*")) {
      leaveToUser(); // without these, the write would store other rows, or keep them less safely
    } else if (key.matches("token_provider|azure_.*") && isOfSenders(key)) {
      leaveToUser(); // without these, it would have no credentials
    } else if (!isOfSenders(key) && ReadOption.named(key).isEmpty()) {
      respell(key, value);
    }
  }

  void carryWait(String key, String millis) {
    if (use == Use.READ) {
      return;
    }
    if (millis.strip().equals("0")) {
      note("0 would mean something else for %s, so leave it at its default.".formatted(key));
    } else {
      offer(key, millis);
    }
  }

  /**
   * Only a slip of one letter is corrected. A wider guess could show a secret under another key.
   */
  private void respell(String key, String value) {
    List<String> known =
        OptionTable.ofSpark().stream().map(Option::key).filter(this::isKnown).toList();
    String nearest = EditDistance.nearest(key, known).orElse(null);
    if (nearest == null && ForeignAddress.mayProtectConnection(key)) {
      doubtConnection();
      leaveToUser("TLS and a proxy are set with tls, tls_roots and proxy.");
    } else if (nearest == null) {
      omitsUnknown = true;
      doubtConnection();
      note("remove '%s' if the statement can do without it.".formatted(Escaping.value(key)));
      if (use != Use.READ) {
        note("if an unknown option limits an overwrite, set replaceWhere in its place.");
      }
    } else if (key.length() >= MIN_MISTYPED_LENGTH
        && EditDistance.between(ForeignOption.squeezed(key), ForeignOption.squeezed(nearest))
            <= 1) {
      offer(nearest, value);
    } else {
      doubtConnection();
      leaveToUser();
    }
  }

  Use use() {
    return use;
  }

  void needKeys() {
    needsKeys = true;
  }

  void doubtConnection() {
    connectionInDoubt = true;
  }

  /** Records a problem, as a sentence that can follow "Also,". */
  public void note(String problem) {
    problems.add(problem);
  }

  /** Records that a correction needs the user's decision, so that no statement can be shown. */
  public void leaveToUser() {
    needsUser = true;
  }

  /** As {@link #leaveToUser()}, with the problem. */
  public void leaveToUser(String problem) {
    note(problem);
    leaveToUser();
  }

  /** Runs a check of the corrected options, and leaves its refusal to the user. */
  public void check(Runnable check) {
    try {
      check.run();
    } catch (SfException e) {
      leaveToUser(e.detail());
    }
  }

  /** Sets an option that the statement lacks. */
  public void set(String key, String value) {
    changed = true;
    options.put(key, value);
  }

  /** Sets an option whose value only the user knows. The example serves the checks. */
  public void ask(String key, String example) {
    set(key, example);
    asked.add(key);
  }

  /** Removes an option, and returns whether it was set. */
  public boolean remove(String key) {
    boolean wasSet = options.remove(key) != null;
    changed |= wasSet;
    return wasSet;
  }

  /** Asks for the server unless an option or the environment names it. */
  public void requireAddr() {
    if (!has("addr") && !has("connect_string") && !parsed().isSet(SfOption.ADDR)) {
      note(OptionRules.NO_ADDR);
      ask("addr", "any");
      doubtConnection();
    }
  }

  /** Whether an option is set, even to a wrong value. */
  public boolean has(String key) {
    return options.containsKey(key) || invalid.contains(key);
  }

  /** Whether {@code replaceWhere} limits the rows that the write replaces. */
  public boolean hasCondition() {
    return has(SfOption.REPLACE_WHERE.key());
  }

  /** Whether an option was left out for its value, so that the rules would miss it. */
  public boolean hasWrongValue() {
    return !invalid.isEmpty();
  }

  public boolean isAsked(String key) {
    return asked.contains(key);
  }

  /** A copy of the options by lower-case name, secrets included. */
  public Map<String, String> options() {
    return new TreeMap<>(options);
  }

  /** The options that writes have, with those of the connect string. Combinations are unchecked. */
  public SfOptions parsed() {
    Map<String, String> shared = options();
    shared.keySet().removeIf(this::isOfThisRead);
    return SfOptions.parse(shared, null);
  }

  public List<String> problems() {
    return List.copyOf(problems);
  }

  public boolean isChanged() {
    return changed;
  }

  public boolean needsUser() {
    return needsUser || lacksKeys();
  }

  /** Whether another connector's option asks for what only dedup keys can do here. */
  public boolean lacksKeys() {
    return needsKeys && !has("dedup_keys");
  }

  void expectOverwrite() {
    expectsOverwrite = true;
  }

  /** Whether an option, ours or another connector's, is of use only in an overwrite. */
  public boolean suggestsOverwrite() {
    SfOptions known = parsed();
    return known.on(SfOption.ALLOW_TRUNCATE)
        && (expectsOverwrite
            || known.isSet(SfOption.ALLOW_TRUNCATE)
            || known.isSet(SfOption.PARTITION_OVERWRITE_MODE));
  }

  /** Whether an option of unknown meaning was left out. It may have limited an overwrite. */
  public boolean omitsUnknown() {
    return omitsUnknown;
  }

  /** Whether the address, TLS and login are as the user gave them. No login goes to a guess. */
  public boolean mayConnect() {
    return !connectionInDoubt;
  }
}

package org.questdbsf.spark.catalog.table;

import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.questdbsf.config.Addresses;
import org.questdbsf.config.SenderConfig;
import org.questdbsf.error.SfException;
import org.questdbsf.error.Warning;
import org.questdbsf.metadata.HiddenTime;
import org.questdbsf.metadata.ServerTables;
import org.questdbsf.net.ConnectSettings;
import org.questdbsf.net.Retry;
import org.questdbsf.runtime.IgnoredWarnings;
import org.questdbsf.spark.internals.Redaction;
import org.questdbsf.spark.options.OptionDraft;
import org.questdbsf.spark.options.OptionLayers;
import org.questdbsf.spark.options.OptionRules;
import org.questdbsf.spark.options.ReadOption;
import org.questdbsf.spark.options.ReadOptions;
import org.questdbsf.spark.options.SfOption;
import org.questdbsf.spark.options.SfOptions;
import org.questdbsf.spark.read.ReadTable;
import org.questdbsf.spark.report.ReadWarning;
import org.questdbsf.spark.write.plan.SenderSettings;
import org.questdbsf.statement.ViewGuard;
import org.questdbsf.views.ViewStops;

/**
 * Holds a catalog's options, and merges them with the overrides of one read or write. Thread-safe.
 * The options contain secrets, which no message shows.
 */
public final class CatalogOptions {
  /**
   * Options that name the table. A catalog refuses them, because each statement names its table.
   */
  private static final List<String> TARGET = List.of("table", "table_column", "query", "path");

  /**
   * Options that name the server. A read or write cannot override them, because the catalog has
   * looked the table up on its own server.
   */
  private static final List<String> SERVER = List.of("addr", "host", "port", "connect_string");

  /** Options that have an effect only when a table is created. */
  private static final List<String> CREATION = List.of("partition_by", "ttl", "dedup_keys");

  private static final String NAMES_TABLE = "the statement names the table";
  private static final String NAMES_SERVER = "the catalog's settings name the server";

  private final Map<String, String> own;
  private final SessionChoices choices;

  /** Takes what follows {@code spark.sql.catalog.NAME.} in Spark's settings. */
  public CatalogOptions(Map<String, String> given) {
    this(given, SessionChoices.NONE);
  }

  private CatalogOptions(Map<String, String> given, SessionChoices choices) {
    this.own = ownAmong(given);
    this.choices = choices;
    refuse(own, TARGET, "each statement names its table");
    for (String key : List.of("replace_where", "replacewhere")) {
      if (own.containsKey(key)) {
        throw OptionRules.conflict(
            ("option %s cannot be set for a catalog. Move it to the write, because an overwrite"
                    + " without it deletes all rows.")
                .formatted(key));
      }
    }
    for (String key :
        List.of("partition_overwrite_mode", "partitionoverwritemode", "overwrite-mode")) {
      if (own.containsKey(key)) {
        throw OptionRules.conflict(
            ("option %s cannot be used here: in a catalog, each write sets its mode, or"
                    + " spark.sql.sources.partitionOverwriteMode does. Move it there, because an"
                    + " overwrite without the dynamic mode deletes all rows.")
                .formatted(key));
      }
    }
  }

  /** The options of a catalog that Spark initializes; see {@link SessionChoices}. */
  public static CatalogOptions of(String catalog, Map<String, String> given) {
    return new CatalogOptions(given, SessionChoices.of(catalog));
  }

  /**
   * The connector's options among a catalog's settings, with the secrets that Python has handed
   * over.
   */
  public static Map<String, String> ownAmong(Map<String, String> settings) {
    Map<String, String> own = lowerCase(settings);
    own.remove("defaultdatabase"); // Spark's
    own.values().removeIf(Redaction.OF_A_SESSION::equals); // another session's
    own.replaceAll((key, value) -> HandedSecrets.resolve(key, value, System::getenv));
    return own;
  }

  /** Copies options with their keys in lower case, and without null values. */
  public static Map<String, String> lowerCase(Map<String, String> given) {
    Map<String, String> lower = new TreeMap<>();
    given.forEach((key, value) -> lower.put(key.toLowerCase(Locale.ROOT), value));
    lower.values().removeIf(value -> value == null);
    return lower;
  }

  private static void refuse(Map<String, String> options, List<String> keys, String why) {
    for (String key : keys) {
      if (options.containsKey(key)) {
        throw OptionRules.conflict(misplaced(key, why));
      }
    }
  }

  private static String misplaced(String key, String why) {
    return "option %s cannot be used here: in a catalog, %s. Remove it.".formatted(key, why);
  }

  /**
   * Removes from the draft of a read or a write what only its statement or the catalog may name.
   *
   * @return whether an option was removed
   */
  public static boolean removeMisplaced(OptionDraft draft) {
    boolean namesServer = SERVER.stream().anyMatch(draft::has);
    boolean namesTable = TARGET.stream().anyMatch(draft::has);
    if (namesServer && (draft.has("password") || draft.has("token"))) {
      // The catalog may have another server, or lack the TLS that the removed address implies.
      draft.leaveToUser("move the credentials and the TLS options to the catalog's settings too.");
    }
    if (draft.has("query") || draft.has("table_column")) {
      draft.leaveToUser(
          "query and table_column need format(\"questdb-sf\") with load() or save().");
    }
    for (String key : TARGET) {
      if (draft.remove(key)) {
        draft.note(misplaced(key, NAMES_TABLE));
      }
    }
    for (String key : SERVER) {
      if (draft.remove(key)) {
        draft.note(misplaced(key, NAMES_SERVER));
      }
    }
    return namesServer || namesTable;
  }

  /** The catalog's servers. Connects to none yet. */
  public ServerTables server() {
    return ReadTable.serversOf(config()).tables();
  }

  /** Names the materialized views that a change of these tables has stopped. */
  public void warnOfStoppedViews(String... tables) {
    server()
        .run((sql, host) -> {
          new ViewStops(sql.with(Retry.NEVER), host, statementWarnings())
              .afterChange(List.of(tables), /* waits= */ true);
          return null;
        });
  }

  /**
   * Rejects a statement in QuestDB's SQL that a view cannot follow.
   *
   * @return what refreshes the views once it has run
   */
  public Runnable guardViews(String statement) {
    return ViewGuard.check(statement, server(), config().allowed(), statementWarnings());
  }

  private Consumer<Warning> statementWarnings() {
    return ReadWarning.ofStatement(ofAnyRead().ignoredWarnings());
  }

  public ConnectSettings connection() {
    return config().connectSettings();
  }

  /** How long the steps of a statement wait for the server, as those of a batch write do. */
  public long patienceMillis(Map<String, String> ofWrite) {
    return forWrite("any", ofWrite, false)
        .number(SfOption.RECONNECT_MAX_DURATION_MILLIS)
        .orElse(SenderSettings.BATCH_OUTAGE_MILLIS);
  }

  private SenderConfig config() {
    return ofAnyRead().connection();
  }

  private ReadOptions ofAnyRead() {
    return ReadOptions.of(forRead("any", Map.of()));
  }

  /** The warnings that the catalog or a statement ignores. */
  public IgnoredWarnings ignoredWarnings(Map<String, String> ofStatement) {
    Map<String, String> list = lowerCase(ofStatement);
    list.keySet().retainAll(List.of(SfOption.IGNORE_WARNINGS.key()));
    return ReadOptions.of(forRead("any", list)).ignoredWarnings();
  }

  /** Whether the catalog or a write sets an option. */
  public boolean has(SfOption option, Map<String, String> ofWrite) {
    return forStatement().containsKey(option.key()) || lowerCase(ofWrite).containsKey(option.key());
  }

  /** The options of a read. */
  public Map<String, String> forRead(String table, Map<String, String> ofRead) {
    return merged(forStatement(), table, ofRead);
  }

  /** A mutable copy of the catalog's own options, by lower-case name. */
  public Map<String, String> forStatement() {
    Map<String, String> now = new TreeMap<>(own);
    choices.applyTo(now);
    return now;
  }

  /** The options that define a new table. */
  public SfOptions forNew(String table, Map<String, String> ofStatement) {
    return SfOptions.of(forFormat(table, ofStatement));
  }

  /** The options with which {@code format(...)} creates the table that the catalog would. */
  public Map<String, String> forFormat(String table, Map<String, String> ofStatement) {
    Map<String, String> all = merged(forStatement(), table, ofStatement);
    all.remove(SfOption.ON_MISSING_TABLE.key());
    all.put(SfOption.CREATE_TABLE.key(), "on");
    return withoutReads(all);
  }

  /** The options of a write to a table that exists. */
  public SfOptions forWrite(String table, Map<String, String> ofWrite, boolean streaming) {
    Map<String, String> defaults = forStatement();
    defaults.remove(SfOption.TIMESTAMP.key()); // the table has its own
    SfOption.Where other = streaming ? SfOption.Where.BATCH : SfOption.Where.STREAM;
    Stream.of(SfOption.values())
        .filter(option -> option.where() == other)
        .forEach(option -> defaults.remove(option.key()));
    Map<String, String> all = merged(defaults, table, ofWrite);
    all.keySet().removeAll(CREATION);
    all.remove(SfOption.TIMESTAMP.key(), HiddenTime.COLUMN); // no row has that column
    return SfOptions.of(withoutReads(all)).owning(withoutOwnAddr(ofWrite).keySet());
  }

  private static Map<String, String> withoutReads(Map<String, String> all) {
    all.keySet().removeIf(key -> ReadOption.named(key).isPresent());
    return all;
  }

  /** The options of a read or a write by lower-case name, without an addr that says nothing new. */
  public Map<String, String> withoutOwnAddr(Map<String, String> given) {
    Map<String, String> options = lowerCase(given);
    options.computeIfPresent("addr", (key, addr) -> isOwnAddr(addr) ? null : addr);
    return options;
  }

  private boolean isOwnAddr(String addr) {
    if (addr.equals(own.get("addr"))) {
      return true;
    }
    try {
      List<String> entries = Stream.of(addr.split(",")).map(String::strip).toList();
      return !addr.matches("(?is).*s://.*") // asks for TLS, which the catalog may lack
          && Addresses.parse(entries).equals(connection().endpoints());
    } catch (SfException e) {
      return false; // it is rejected as any other address is
    }
  }

  private Map<String, String> merged(
      Map<String, String> defaults, String table, Map<String, String> given) {
    Map<String, String> over = withoutOwnAddr(given);
    refuse(over, TARGET, NAMES_TABLE);
    refuse(over, SERVER, NAMES_SERVER);
    Map<String, String> all = new TreeMap<>(defaults);
    OptionLayers.layOver(all, over);
    all.put(SfOption.TABLE.key(), table);
    return all;
  }
}

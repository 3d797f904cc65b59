package org.questdbsf.spark.catalog.table;

import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.apache.spark.sql.RuntimeConfig;
import org.questdbsf.spark.internals.SessionSettings;
import org.questdbsf.spark.options.ReadOption;
import org.questdbsf.spark.options.SfOption;

/**
 * The options of a catalog that lift a rejection. Spark configures a catalog once, and most SQL
 * statements take no options, so these follow the session's settings.
 */
final class SessionChoices {
  static final SessionChoices NONE = new SessionChoices(null, "");

  static final Set<String> KEYS =
      Stream.concat(
              Stream.of(ReadOption.NANOS.key(), ReadOption.WAIT_FOR_WAL.key()),
              Stream.of(
                      SfOption.ALLOW,
                      SfOption.COLUMN_TYPES,
                      SfOption.NTZ_ZONE,
                      SfOption.NULLS_BOOLEAN,
                      SfOption.NULLS_BYTE,
                      SfOption.NULLS_SHORT,
                      SfOption.SERVER_TIMESTAMP,
                      SfOption.TIMESTAMP_UNITS,
                      SfOption.VERSION_COLUMN)
                  .map(SfOption::key))
          .collect(Collectors.toUnmodifiableSet());

  private final RuntimeConfig session; // null for NONE
  private final String prefix;
  private final Map<String, Optional<String>> atStart;

  private SessionChoices(RuntimeConfig session, String prefix) {
    this.session = session;
    this.prefix = prefix;
    this.atStart =
        session == null ? Map.of() : KEYS.stream().collect(Collectors.toMap(key -> key, this::now));
  }

  /** Call it while Spark initializes the catalog, on a thread of the catalog's session. */
  static SessionChoices of(String catalog) {
    String setting = "spark.sql.catalog." + catalog;
    return SessionSettings.ofActiveSession()
        .filter(session -> session.contains(setting))
        .map(session -> new SessionChoices(session, setting + "."))
        .orElse(NONE);
  }

  private Optional<String> now(String key) {
    return Optional.ofNullable(session.get(prefix + key, null));
  }

  /** Applies what the session has set or unset since the catalog began. */
  void applyTo(Map<String, String> options) {
    atStart.forEach((key, first) -> {
      Optional<String> value = now(key);
      if (!value.equals(first)) {
        options.compute(key, (same, old) -> value.orElse(null));
      }
    });
  }
}

package org.questdbsf.spark.write.plan;

import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.BiFunction;
import javax.annotation.Nullable;
import org.questdbsf.admission.TableSpec;
import org.questdbsf.admission.TableSpec.OnMissingTable;
import org.questdbsf.config.ConfigPreset;
import org.questdbsf.config.ConnectKey;
import org.questdbsf.config.SenderConfig;
import org.questdbsf.config.Setting;
import org.questdbsf.convert.ColumnType;
import org.questdbsf.convert.ConversionOptions;
import org.questdbsf.convert.ConversionRules;
import org.questdbsf.error.SfException;
import org.questdbsf.metadata.HiddenTime;
import org.questdbsf.metadata.LiveHistory;
import org.questdbsf.metadata.TableDescription;
import org.questdbsf.qwp.QwpType;
import org.questdbsf.spark.options.CommitOn;
import org.questdbsf.spark.options.OptionRules;
import org.questdbsf.spark.options.SfOption;
import org.questdbsf.spark.options.SfOptions;
import org.questdbsf.spark.write.plan.RowPlan.ColumnPlan;
import org.questdbsf.staged.rows.Numbering;

/** Converts the sink's options to the engine's settings. */
public final class SenderSettings {
  private static final long MEBI = 1L << 20;
  private static final long MAX_DERIVED_SEGMENT = 4 * MEBI;
  private static final long MIN_DERIVED_SEGMENT = 64 << 10;
  private static final long PAGE = 4096;
  private static final long MEMORY_TOTAL = 128 * MEBI;
  private static final long STORE_TOTAL = 10 * 1024 * MEBI;
  private static final Set<ConnectKey> SLOT_KEYS =
      Set.of(
          ConnectKey.SF_DIR, ConnectKey.SENDER_ID, ConnectKey.TARGET_ID, ConnectKey.DRAIN_ORPHANS);
  public static final long BATCH_OUTAGE_MILLIS = 300_000;

  public static final Map<QwpType, SfOption> NULLS =
      Map.of(
          QwpType.BOOLEAN,
          SfOption.NULLS_BOOLEAN,
          QwpType.BYTE,
          SfOption.NULLS_BYTE,
          QwpType.SHORT,
          SfOption.NULLS_SHORT,
          QwpType.CHAR,
          SfOption.NULLS_CHAR);

  private SenderSettings() {}

  /**
   * Settings of one lane.
   *
   * @param waitsForever whether the outage budget is a stream's (none) or a batch write's
   * @param senderId family of the slots; not used in memory
   * @param lanes how many lanes share the budget
   * @throws SfException CONFIG_*: among others, segments that do not fit the budget
   */
  public static SenderConfig of(
      SfOptions options, boolean waitsForever, String senderId, int lanes) {
    Map<ConnectKey, Setting> keys = options.connectKeys();
    put(keys, ConnectKey.INITIAL_CONNECT_RETRY, "async");
    put(keys, ConnectKey.CLOSE_FLUSH_TIMEOUT_MILLIS, 0); // lanes are closed when drained
    if (!options.on(SfOption.REQUEST_DURABLE_ACK)) {
      put(
          keys,
          ConnectKey.REQUEST_DURABLE_ACK,
          options.commitOn() == CommitOn.DURABLE ? "on" : "off");
    }
    if (!waitsForever && !options.isSet(SfOption.RECONNECT_MAX_DURATION_MILLIS)) {
      put(keys, ConnectKey.RECONNECT_MAX_DURATION_MILLIS, BATCH_OUTAGE_MILLIS);
    }
    boolean disk = options.commitOn().onDisk();
    long total =
        options.number(SfOption.SF_MAX_TOTAL_BYTES).orElse(disk ? STORE_TOTAL : MEMORY_TOTAL);
    put(keys, ConnectKey.SF_MAX_TOTAL_BYTES, total);
    put(keys, ConnectKey.SF_MAX_SEGMENT_BYTES, segmentBytes(options, total, lanes));
    if (disk) {
      put(keys, ConnectKey.SENDER_ID, senderId);
    } else {
      keys.keySet().removeAll(SLOT_KEYS);
    }
    return SenderConfig.ofParsed(keys, ConfigPreset.SINK);
  }

  /** Settings of the adopter, which drains slots regardless of {@code commit_on}. */
  public static SenderConfig ofAdopter(LaneSettings settings, int lanes) {
    Map<ConnectKey, Setting> keys = settings.options().connectKeys();
    keys.keySet().retainAll(SLOT_KEYS);
    keys.putIfAbsent(ConnectKey.DRAIN_ORPHANS, SfOption.DRAIN_ORPHANS.byDefault());
    put(keys, ConnectKey.SENDER_ID, settings.senderId());
    put(keys, ConnectKey.RECONNECT_MAX_DURATION_MILLIS, 0);
    return settings.senderConfig(lanes).with(keys);
  }

  private static void put(Map<ConnectKey, Setting> keys, ConnectKey key, Object value) {
    keys.put(key, key.parse(value.toString()));
  }

  static long segmentBytes(SfOptions options, long total, int lanes) {
    if (options.isSet(SfOption.SF_MAX_SEGMENT_BYTES)) {
      long set = options.number(SfOption.SF_MAX_SEGMENT_BYTES).orElseThrow();
      if (set > total / 2 / lanes) {
        throw OptionRules.conflict(
            ("sf_max_segment_bytes=%s times 2 segments times %s writers (max_lanes) is %s, above"
                 + " sf_max_total_bytes=%s; remove the segment size, set it to at most %s, or raise"
                 + " the total, which all writers on an executor share.")
                .formatted(set, lanes, 2L * lanes * set, total, total / 2 / lanes));
      }
      return set;
    }
    long derived = Math.min(MAX_DERIVED_SEGMENT, total / 2 / (2L * lanes) / PAGE * PAGE);
    if (derived < MIN_DERIVED_SEGMENT) {
      throw OptionRules.conflict(
          ("sf_max_total_bytes=%s is too small for %s pooled writers: it allows %s bytes per"
                  + " segment, but at least %s are needed; raise it to %s or lower max_lanes.")
              .formatted(
                  total, lanes, derived, MIN_DERIVED_SEGMENT, MIN_DERIVED_SEGMENT * 4 * lanes));
    }
    return derived;
  }

  /** The statement that creates the table of these rows, with all its columns. */
  public static String createStatement(SfOptions options, RowPlan plan) {
    return definition(options, plan, plan.table(), OnMissingTable.CREATE).createStatement();
  }

  private static TableSpec.Builder definition(
      SfOptions options, RowPlan plan, String table, OnMissingTable onMissing) {
    TableSpec.Builder spec = TableSpec.builder(table);
    for (ColumnPlan column : plan.inOrder()) {
      if (column.equals(plan.designated())) {
        spec.designated(column.name(), column.target().type());
      } else {
        spec.column(column.name(), column.target().type(), column.target().ddl());
      }
    }
    if (plan.designated() == null && onMissing.creates()) {
      spec.designated(serverTimeColumn(options), QwpType.TIMESTAMP);
    }
    if (onMissing.creates()) {
      spec.partitionBy(options.get(SfOption.PARTITION_BY))
          .dedupKeys(
              options.on(SfOption.EXACTLY_ONCE)
                  ? List.of(TableSpec.ROW_ID)
                  : options.list(SfOption.DEDUP_KEYS));
    } else if (options.isOwn(SfOption.DEDUP_KEYS) && plan.designated() != null) {
      spec.dedupKeys(options.list(SfOption.DEDUP_KEYS));
    }
    return spec.ttl(options.text(SfOption.TTL).orElse(null));
  }

  /** The column is visible only on request, and then has the server's own name for it. */
  private static String serverTimeColumn(SfOptions options) {
    return options.on(SfOption.SERVER_TIMESTAMP) ? "timestamp" : HiddenTime.COLUMN;
  }

  /** The requirements on a table for these rows. */
  public static TableSpec table(
      SfOptions options, RowPlan plan, String table, OnMissingTable onMissing) {
    return table(options, plan, table, onMissing, /* deferredTtl= */ null);
  }

  static TableSpec table(
      SfOptions options, RowPlan plan, String table, OnMissingTable onMissing, String deferredTtl) {
    // A staging table has one more key. The driver has checked the keys of the user's table.
    boolean staging =
        plan.columns().stream().anyMatch(column -> column.ordinal() == RowPlan.ROW_NUMBER);
    TableSpec built =
        definition(options, plan, table, onMissing)
            .rules(rules(options))
            .deferredTtl(deferredTtl)
            .mustExist(options.is(SfOption.ON_MISSING_TABLE, "fail"))
            .requireDedup(
                options.on(SfOption.REQUIRE_DEDUP) || options.isSet(SfOption.VERSION_COLUMN))
            .requireUpsert(options.isSet(SfOption.VERSION_COLUMN))
            .updateKeys(
                options.on(SfOption.EXACTLY_ONCE) && plan.designated() != null && !staging
                    ? List.of(plan.designated().name(), TableSpec.ROW_ID)
                    : options.list(SfOption.UPDATE_KEYS))
            .onMissing(onMissing)
            .sparkTypes(TypesToRecord.of(plan, options))
            .build();
    return plan.designated() == null ? built.with(built.columns(), null) : built;
  }

  /**
   * The staging table of an exactly-once append, which the first lane creates. Its columns have the
   * types of the user's table, so the send loop converts rows as it would for that table.
   *
   * @param target the user's table; null if it is missing
   */
  public static TableSpec staging(
      SfOptions options, RowPlan plan, String name, @Nullable TableDescription target) {
    Optional<TableDescription> known = Optional.ofNullable(target);
    BiFunction<String, ColumnType, ColumnType> typeOf =
        (column, otherwise) ->
            known
                .flatMap(table -> table.columnType(column))
                .flatMap(ColumnType::find)
                .orElse(otherwise);
    TableSpec.Builder spec = TableSpec.builder(name).keepingEveryRow();
    for (ColumnPlan column : plan.columns()) {
      ColumnType type = typeOf.apply(column.name(), column.target());
      spec.column(column.name(), type.type(), type.ddl());
    }
    ColumnPlan own = plan.designated();
    String time =
        known
            .flatMap(TableDescription::designated)
            .orElse(own == null ? serverTimeColumn(options) : own.name());
    TableSpec built =
        spec.column(Numbering.COLUMN, QwpType.LONG)
            .designated(
                time,
                typeOf
                    .apply(time, own == null ? ColumnType.of(QwpType.TIMESTAMP) : own.target())
                    .type())
            .partitionBy(
                known
                    .filter(TableDescription::isPartitioned)
                    .map(TableDescription::partitionBy)
                    .orElse(options.get(SfOption.PARTITION_BY)))
            .rules(rules(options).ignoringRecord(true))
            .onMissing(OnMissingTable.CREATE)
            .build();
    return own == null ? built.with(built.columns(), null) : built;
  }

  /** Builds the engine's conversion rules from the sink's options. */
  public static ConversionRules rules(SfOptions options) {
    // FlatSchema has already put the columns' own names into the options.
    return ConversionOptions.rules(key -> given(options, key), name -> name)
        .givingUpHistory(LiveHistory.isGivenUp(options.allowed()))
        .ignoringRecord(!options.on(SfOption.RECORD_TYPES));
  }

  private static String given(SfOptions options, String key) {
    SfOption option = SfOption.valueOf(key.toUpperCase(Locale.ROOT));
    return options.isSet(option) ? options.get(option) : "";
  }

  public static Map<String, String> units(SfOptions options) {
    return options.text(SfOption.TIMESTAMP_UNITS).map(ConversionOptions::units).orElse(Map.of());
  }
}

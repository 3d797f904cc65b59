package org.questdbsf.spark.write.plan;

import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;
import org.apache.spark.sql.types.StructField;
import org.apache.spark.sql.types.StructType;
import org.questdbsf.metadata.TableDescription;
import org.questdbsf.qwp.Names;
import org.questdbsf.spark.options.SfOption;
import org.questdbsf.spark.options.SfOptions;

/** Fills in the options whose defaults depend on the rows, the table or the output mode. */
public final class ImpliedOptions {
  /** Key in the metadata of a Long column that names its unit. A read sets it for nanoseconds. */
  private static final String UNIT_METADATA = "questdb.unit";

  private ImpliedOptions() {}

  /**
   * Returns the options with {@code timestamp}, {@code timestamp_units}, {@code update_keys} and
   * {@code dedup_keys} completed.
   *
   * @param live the table as the server has it, or null if that is not known
   * @param updates whether the output mode is update
   */
  public static SfOptions of(
      SfOptions given, StructType schema, TableDescription live, boolean updates) {
    Optional<String> designated = live == null ? Optional.empty() : live.designated();
    SfOptions options = given;
    if (!given.isSet(SfOption.TIMESTAMP) && !given.on(SfOption.SERVER_TIMESTAMP)) {
      options =
          designated
              .flatMap(name -> column(schema, name))
              .map(name -> given.with(SfOption.TIMESTAMP, name))
              .orElse(given);
    }
    options = withUnits(ConstantTime.impliedBy(live, options), schema);
    if (updates && !options.isSet(SfOption.UPDATE_KEYS) && options.isSet(SfOption.DEDUP_KEYS)) {
      options = options.with(SfOption.UPDATE_KEYS, options.get(SfOption.DEDUP_KEYS));
    }
    List<String> keys = new ArrayList<>(options.list(SfOption.UPDATE_KEYS));
    boolean ofRows = keys.stream().allMatch(key -> column(schema, key).isPresent());
    if (keys.isEmpty() || !ofRows || !options.isSet(SfOption.TIMESTAMP)) {
      return options; // keys may also go by the table's name for its designated timestamp
    }
    boolean creates = live == null ? options.mayCreateTable() : options.createsTable();
    if (creates && !options.isSet(SfOption.DEDUP_KEYS)) {
      options = options.with(SfOption.DEDUP_KEYS, options.get(SfOption.UPDATE_KEYS));
    }
    String time = options.get(SfOption.TIMESTAMP);
    keys.removeIf(key -> Names.fold(key).equals(Names.fold(time)));
    keys.add(0, designated.orElse(time));
    return options.with(SfOption.UPDATE_KEYS, String.join(",", keys));
  }

  private static SfOptions withUnits(SfOptions options, StructType schema) {
    List<String> named = SenderSettings.units(options).keySet().stream().map(Names::fold).toList();
    List<String> entries = new ArrayList<>();
    for (StructField field : schema.fields()) {
      if (field.metadata().contains(UNIT_METADATA) && !named.contains(Names.fold(field.name()))) {
        entries.add("`" + field.name() + "` " + field.metadata().getString(UNIT_METADATA));
      }
    }
    if (entries.isEmpty()) {
      return options;
    }
    options.text(SfOption.TIMESTAMP_UNITS).ifPresent(entries::add);
    return options.with(SfOption.TIMESTAMP_UNITS, String.join(",", entries));
  }

  private static Optional<String> column(StructType schema, String name) {
    return Stream.of(schema.fieldNames())
        .filter(own -> Names.fold(own).equals(Names.fold(name)))
        .findFirst();
  }
}

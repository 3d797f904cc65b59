package org.questdbsf.spark.read;

import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Function;
import java.util.function.Supplier;
import org.apache.spark.sql.connector.catalog.SupportsRead;
import org.apache.spark.sql.connector.catalog.TableCapability;
import org.apache.spark.sql.connector.read.ScanBuilder;
import org.apache.spark.sql.types.StructField;
import org.apache.spark.sql.types.StructType;
import org.apache.spark.sql.util.CaseInsensitiveStringMap;
import org.questdbsf.error.ErrorCode;
import org.questdbsf.error.SfException;
import org.questdbsf.metadata.ServerTables;
import org.questdbsf.net.Endpoint;
import org.questdbsf.net.sql.SqlFailure;
import org.questdbsf.net.sql.SqlOverHttp;
import org.questdbsf.read.ReadSource;
import org.questdbsf.read.ServerChoice;
import org.questdbsf.spark.options.OptionRules;
import org.questdbsf.spark.options.ReadOption;
import org.questdbsf.spark.options.ReadOptions;

/** A table, a view or a query to read, with the columns that it had when it was loaded. */
public final class ReadTable implements SupportsRead {
  private final Map<String, String> given = new TreeMap<>(String.CASE_INSENSITIVE_ORDER);
  private final Function<SfException, RuntimeException> forSpark;
  private final ReadOptions options;
  private final ReadSource source;
  private final ReadSource.Shape shape;
  private final Map<String, ReadColumn> columns = new LinkedHashMap<>();

  private ReadTable(Map<String, String> given, Function<SfException, RuntimeException> forSpark) {
    this.forSpark = forSpark;
    this.given.putAll(given);
    options = ReadOptions.of(given);
    source =
        options
            .table()
            .map(ReadSource::named)
            .orElseGet(() -> ReadSource.query(options.query().orElseThrow()));
    shape = ServerChoice.of(options.connection().connectSettings()).run(this::describe);
    ReadColumn.Nanos nanos = ReadColumn.Nanos.of(options.nanos());
    shape.types().forEach((name, type) -> columns.put(name, ReadColumn.of(name, type, nanos)));
  }

  /**
   * Asks a server for the columns. Options that only writes use are ignored.
   *
   * @param forSpark converts the errors of later planning into those that Spark shows well
   * @throws SfException TABLE_MISSING, CONFIG_*, or an error of {@link ServerTables}
   */
  public static ReadTable of(
      Map<String, String> options, Function<SfException, RuntimeException> forSpark) {
    return new ReadTable(options, forSpark);
  }

  /** Runs a step that Spark has called. */
  <T> T raised(Supplier<T> step) {
    try {
      return step.get();
    } catch (SfException e) {
      throw forSpark.apply(e);
    }
  }

  private ReadSource.Shape describe(SqlOverHttp sql, Endpoint host)
      throws SqlFailure, InterruptedException {
    try {
      if (options.on(ReadOption.WAIT_FOR_WAL)) {
        source.awaitApplied(sql, host); // an acknowledged write may have added a column
      }
    } catch (SfException e) {
      if (e.code() != ErrorCode.TABLE_SUSPENDED) { // it still has a schema; its scans fail
        throw e;
      }
    }
    return source.describe(sql, host);
  }

  @Override
  public String name() {
    return "questdb-sf " + source;
  }

  @Override
  @SuppressWarnings("deprecation")
  public StructType schema() {
    return schemaOf(List.copyOf(columns.values()));
  }

  static StructType schemaOf(List<ReadColumn> columns) {
    return new StructType(columns.stream().map(ReadColumn::field).toArray(StructField[]::new));
  }

  @Override
  public Set<TableCapability> capabilities() {
    return Set.of(TableCapability.BATCH_READ);
  }

  /**
   * Options given here take precedence over those of {@link #of}, unless they change the schema.
   */
  @Override
  public ScanBuilder newScanBuilder(CaseInsensitiveStringMap more) {
    return raised(() -> new ReadScanBuilder(this, optionsWith(more)));
  }

  private ReadOptions optionsWith(Map<String, String> more) {
    Map<String, String> all = new TreeMap<>(String.CASE_INSENSITIVE_ORDER);
    all.putAll(given);
    all.putAll(more);
    if (all.equals(given)) {
      return options;
    }
    ReadOptions merged = ReadOptions.of(all);
    if (!merged.table().equals(options.table()) || !merged.nanos().equals(options.nanos())) {
      throw OptionRules.conflict(
          "the options table and nanos cannot be changed for one read of a catalog's table; set"
              + " nanos for the catalog, or read with format(\"questdb-sf\").");
    }
    return merged;
  }

  ReadSource source() {
    return source;
  }

  ReadSource.Shape shape() {
    return shape;
  }

  Map<String, ReadColumn> columnsByName() {
    return Collections.unmodifiableMap(columns);
  }

  /** Refuses to scan if one of these columns is not what Spark was told. */
  void checkUnchanged(ReadSource.Shape now, Set<String> used) {
    String change =
        used.stream()
            .filter(name -> !shape.types().get(name).equals(now.types().get(name)))
            .map(name -> "column '" + name + "' is gone or has another type")
            .findFirst()
            .orElse(null);
    if (!Objects.equals(now.designated(), shape.designated())) {
      change = "it has another designated timestamp";
    }
    if (change != null) {
      throw new SfException(
          ErrorCode.TABLE_MISMATCH,
          "the %s has changed since it was loaded: %s. Load it again.".formatted(source, change));
    }
  }
}

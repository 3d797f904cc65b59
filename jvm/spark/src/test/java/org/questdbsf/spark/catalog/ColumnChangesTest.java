package org.questdbsf.spark.catalog;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.params.provider.Arguments.arguments;
import static org.questdbsf.spark.TestSpark.SERVER;

import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.apache.spark.sql.connector.catalog.TableChange;
import org.apache.spark.sql.types.DataType;
import org.apache.spark.sql.types.StructType;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.MethodSource;
import org.questdbsf.error.ErrorCode;
import org.questdbsf.metadata.TableDescription;
import org.questdbsf.spark.Errors;
import org.questdbsf.spark.TestSpark;
import org.questdbsf.spark.catalog.table.CatalogOptions;
import org.questdbsf.spark.catalog.table.ExistingTables;

/** An ALTER TABLE that is refused runs none of its changes. */
@ExtendWith(TestSpark.class)
class ColumnChangesTest {
  private static final StructType SEEN = StructType.fromDDL("n BIGINT, f FLOAT, ts TIMESTAMP");

  private final String table = TestSpark.uniqueTable();

  static Stream<Arguments> refusals() {
    ErrorCode unsupported = ErrorCode.SPARK_UNSUPPORTED;
    return Stream.of(
        arguments(unsupported, "from LONG to DOUBLE", List.of(retype("n", "DOUBLE"))),
        arguments(unsupported, "from FLOAT to DOUBLE", List.of(retype("f", "DOUBLE"))),
        arguments(unsupported, "other times", List.of(retype("ts", "DATE"))),
        arguments(unsupported, "place column 'b'", List.of(add("a", "INT"), addFirst("b", "INT"))),
        arguments(unsupported, "the designated timestamp", List.of(drop("ts"))),
        arguments(unsupported, "a dedup key", List.of(drop("f"), drop("N"))),
        arguments(ErrorCode.TYPE_UNSUPPORTED, "'m'", List.of(add("m", "MAP<INT, INT>"))),
        arguments(ErrorCode.NAME_INVALID, "a\"b", List.of(rename("n", "a\"b"))),
        arguments(ErrorCode.NAME_INVALID, "reserved", List.of(rename("f", "_server_timestamp"))));
  }

  @ParameterizedTest(name = "{0}: {1}")
  @MethodSource("refusals")
  void aRefusalChangesNothing(ErrorCode code, String words, List<TableChange> changes) {
    SERVER.sql(
        "CREATE TABLE "
            + table
            + " (n LONG, f FLOAT, ts TIMESTAMP) TIMESTAMP(ts)"
            + " PARTITION BY DAY WAL DEDUP UPSERT KEYS(ts, n)");
    var catalog = new CatalogOptions(Map.of("addr", "127.0.0.1:" + SERVER.port()));
    TableDescription before = ExistingTables.require(catalog.server(), table);

    TableChange[] all = changes.toArray(TableChange[]::new);
    Errors.of(code, () -> ColumnChanges.apply(catalog, before, SEEN, all), words);

    SERVER.awaitApplied(table);
    assertEquals(before.columns(), ExistingTables.require(catalog.server(), table).columns());
  }

  @Test
  void keysAreNotAdvisedForTheServersTime() {
    SERVER.sql(
        "CREATE TABLE %s (n LONG, _server_timestamp TIMESTAMP) TIMESTAMP(_server_timestamp)"
                .formatted(table)
            + " PARTITION BY DAY WAL");
    var catalog = new CatalogOptions(Map.of("addr", "127.0.0.1:" + SERVER.port()));
    TableDescription found = ExistingTables.require(catalog.server(), table);
    TableChange[] keys = {TableChange.setProperty("dedup_keys", "n")};
    Errors.of(
        ErrorCode.SPARK_UNSUPPORTED,
        () -> ColumnChanges.apply(catalog, found, StructType.fromDDL("n BIGINT"), keys),
        "timestamp=none");
  }

  private static TableChange add(String column, String type) {
    return TableChange.addColumn(new String[] {column}, DataType.fromDDL(type));
  }

  private static TableChange addFirst(String column, String type) {
    var first = TableChange.ColumnPosition.first();
    return TableChange.addColumn(
        new String[] {column}, DataType.fromDDL(type), true, null, first, null);
  }

  private static TableChange drop(String column) {
    return TableChange.deleteColumn(new String[] {column}, false);
  }

  private static TableChange rename(String column, String name) {
    return TableChange.renameColumn(new String[] {column}, name);
  }

  private static TableChange retype(String column, String type) {
    return TableChange.updateColumnType(new String[] {column}, DataType.fromDDL(type));
  }
}

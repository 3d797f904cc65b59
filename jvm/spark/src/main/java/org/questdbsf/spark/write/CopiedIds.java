package org.questdbsf.spark.write;

import java.util.Set;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import org.questdbsf.admission.TableSpec;
import org.questdbsf.error.ErrorCode;
import org.questdbsf.error.SfException;
import org.questdbsf.metadata.KafkaKeys;
import org.questdbsf.net.ConnectSettings;
import org.questdbsf.spark.options.ReadOptions;
import org.questdbsf.spark.options.SfOption;
import org.questdbsf.spark.query.ColumnOrigin;
import org.questdbsf.spark.read.OwnReads;
import org.questdbsf.spark.write.plan.LaneSettings;
import org.questdbsf.spark.write.plan.RowGuards;
import org.questdbsf.spark.write.rowid.NullIds;
import org.questdbsf.spark.write.rowid.NullKafkaKeys;

/**
 * Rejects an append whose {@code sf_row_id} or {@link KafkaKeys} come from its own table without
 * the user's asking. A row that is derived from a stored one would replace it.
 */
public final class CopiedIds {
  private CopiedIds() {}

  /**
   * Call it at the start of an append or a stream. Returns the settings with what the tasks must
   * check, if the table's keys are not known yet.
   */
  static LaneSettings check(WriteRequest request, LaneSettings settings) {
    String table = request.options().text(SfOption.TABLE).orElse(null);
    if (table == null || (settings.times() == null && !NullKafkaKeys.areKeys(settings))) {
      return settings.with(settings.guards().withKeySources(keySources(request)));
    }
    if (NullKafkaKeys.areKeys(settings)) {
      checkKafkaKeys(request, table);
    } else if (NullIds.position(request.schema()) >= 0 && NullIds.isAmong(settings.keys())) {
      checkRowIds(request, settings, table);
    }
    return settings;
  }

  /**
   * One new key makes a new row. An origin that the plan does not show is no reason to fail,
   * because Kafka is such an origin.
   */
  private static void checkKafkaKeys(WriteRequest request, String table) {
    if (!mayCopyKeys(request)
        && KafkaKeys.COLUMNS.stream()
            .map(request.plan().origins())
            .allMatch(origin -> OwnReads.isAmong(origin.reads(), table, target(request)))) {
      throw RowGuards.copiedKeys(table);
    }
  }

  /** The tables that all three keys are read from. Asks no server, which may be unavailable. */
  private static Set<String> keySources(WriteRequest request) {
    if (mayCopyKeys(request)) {
      return Set.of();
    }
    return KafkaKeys.COLUMNS.stream()
        .map(request.plan().origins())
        .map(origin -> OwnReads.tablesAt(origin.reads(), target(request)))
        .reduce((some, more) -> some.stream().filter(more::contains).collect(Collectors.toSet()))
        .orElseThrow();
  }

  private static boolean mayCopyKeys(WriteRequest request) {
    return request.options().allowed().lifts(ErrorCode.KAFKA_KEYS_COPIED);
  }

  /** A read of the table itself returns IDs only to a user who selects them. */
  private static void checkRowIds(WriteRequest request, LaneSettings settings, String table) {
    ColumnOrigin origin = request.plan().origins().apply(TableSpec.ROW_ID);
    if (OwnReads.returnsIdsUnasked(origin.reads(), table, target(request))) {
      throw new SfException(
          ErrorCode.TABLE_MISMATCH,
          ("The column sf_row_id comes from a query or a view of %s, so each row would replace"
                  + " the stored row with its timestamp and ID. To correct the stored rows, read"
                  + " the table by its name, and select sf_row_id. To add derived rows beside the"
                  + " stored ones, %s.")
              .formatted(request.options().target(), NullIds.renewal(settings)));
    }
  }

  private static Supplier<ConnectSettings> target(WriteRequest request) {
    return () -> ReadOptions.connectionOf(request.options()).connectSettings();
  }
}

package org.questdbsf.admission;

import static java.util.concurrent.TimeUnit.MILLISECONDS;
import static org.junit.jupiter.api.Assertions.assertEquals;

import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;
import org.questdbsf.admission.Receipts.Receipt;
import org.questdbsf.metadata.TableDescription;
import org.questdbsf.net.Endpoint;

class ReceiptsTest {
  private final Receipts receipts = new Receipts();

  private void add(long tableId, long transaction, long millis) {
    TableDescription table =
        new TableDescription(
            "t",
            "T",
            tableId,
            "t~",
            Map.of(),
            Optional.empty(),
            "DAY",
            List.of(),
            null,
            true,
            false,
            false);
    receipts.add(new Endpoint("db", 9000), table, transaction, MILLISECONDS.toNanos(millis));
  }

  private List<Long> transactions() {
    return receipts.latest().stream().map(Receipt::transaction).sorted().toList();
  }

  @Test
  void aFlowOfTransactionsLeavesTheHighest() {
    add(1, 7, 0);
    add(1, 9, 100);
    add(1, 8, 90);
    assertEquals(List.of(9L), transactions());
    assertEquals(MILLISECONDS.toNanos(100), receipts.latest().get(0).atNanos());
  }

  @Test
  void theNumberBeforeAPauseStaysAsEvidenceOfARestore() {
    add(1, 7, 0);
    add(1, 20, 5000);
    assertEquals(List.of(7L, 20L), transactions());
  }

  @Test
  void ofManyTablesTheLatestStay() {
    LongStream.range(0, 40).forEach(n -> add(n, n, n));
    assertEquals(LongStream.range(24, 40).boxed().toList(), transactions());
  }
}

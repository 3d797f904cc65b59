package org.questdbsf.spark.catalog.table;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.util.Map;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.questdbsf.error.ErrorCode;
import org.questdbsf.spark.Errors;

class CatalogOptionsTest {
  private final CatalogOptions catalog = new CatalogOptions(Map.of("addr", "localhost:9000"));

  @ParameterizedTest
  @ValueSource(strings = {"localhost:9000", "localhost", "http://localhost:9000"})
  void theCatalogsOwnAddressChangesNothing(String addr) {
    assertEquals(catalog.forRead("t", Map.of()), catalog.forRead("t", Map.of("ADDR", addr)));
  }

  @ParameterizedTest
  @ValueSource(strings = {"localhost:9001", "https://localhost:9000", "localhost,localhost:1", ":"})
  void anyOtherIsRejected(String addr) {
    Errors.of(ErrorCode.CONFIG_CONFLICT, () -> catalog.forWrite("t", Map.of("addr", addr), false));
  }
}

package org.questdbsf.spark.catalog.table;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.util.Optional;
import org.apache.spark.sql.connector.catalog.Identifier;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class TableNamesTest {
  @ParameterizedTest
  @CsvSource({
    ", t, t",
    "PUBLIC, t, t",
    "public, silver.t, silver.t",
    "Silver, t, Silver.t",
    "Default, t, t",
    "public, default.t, default.t",
    "a b, t,",
    "Parquet, sales,",
    "excel, /data/sales,"
  })
  void aSchemaIsAPrefix(String schema, String name, String stored) {
    String[] levels = schema == null ? new String[0] : schema.split(" ");
    assertEquals(Optional.ofNullable(stored), TableNames.inQuestDb(Identifier.of(levels, name)));
  }

  @ParameterizedTest
  @CsvSource({
    "t, q.t",
    "s.t, q.s.t",
    "a.b.c, q.a.`b.c`",
    "csv.t, q.`csv.t`",
    "default.t, q.`default.t`",
    "public.t, q.`public.t`"
  })
  void eachNameOfATableLeadsBackToIt(String stored, String shown) {
    assertEquals(shown, TableNames.shown("q", stored));
    for (Identifier name : TableNames.inSpark(stored)) {
      assertEquals(Optional.of(stored), TableNames.inQuestDb(name));
    }
  }

  @ParameterizedTest
  @CsvSource({"t,", "s.t, s", "a.b.c, a", "csv.t,", "public.t,", "default.t,"})
  void publicListsOnlyTheTablesOfNoOtherSchema(String stored, String schema) {
    assertEquals(Optional.ofNullable(schema), TableNames.schemaOf(stored));
    assertEquals(schema == null, TableNames.inSchema(new String[] {"public"}, stored).isPresent());
  }

  @Test
  void aSchemaHasTheTablesWithItsWholePrefixInAnyCase() {
    String[] schema = {"silver"};
    assertEquals(Optional.of(Identifier.of(schema, "T")), TableNames.inSchema(schema, "SILVER.T"));
    assertTrue(TableNames.inSchema(schema, "silver2.t").isEmpty());
    assertTrue(TableNames.inSchema(schema, "silver").isEmpty());
  }
}

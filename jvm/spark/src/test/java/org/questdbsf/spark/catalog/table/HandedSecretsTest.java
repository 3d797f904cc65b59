package org.questdbsf.spark.catalog.table;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import java.util.Map;
import org.junit.jupiter.api.Test;
import org.questdbsf.error.ErrorCode;
import org.questdbsf.error.SfException;

class HandedSecretsTest {
  private static final Map<String, String> ENVIRONMENT =
      Map.of("QUESTDB_SF_SECRET_0A", "20c3bc3b", "OTHER", "41");

  @Test
  void onlyTheVariablesOfConfigureAreRead() {
    assertEquals(
        " ü;", HandedSecrets.resolve("password", "(in QUESTDB_SF_SECRET_0A)", ENVIRONMENT::get));
    assertEquals("(in OTHER)", HandedSecrets.resolve("password", "(in OTHER)", ENVIRONMENT::get));
  }

  @Test
  void aCatalogNeverSendsThePlaceholder() {
    Map<String, String> settings = Map.of("token", "(in QUESTDB_SF_SECRET_0B)");
    SfException e = assertThrows(SfException.class, () -> new CatalogOptions(settings));
    assertEquals(ErrorCode.SECRET_UNRESOLVED, e.code());
  }
}

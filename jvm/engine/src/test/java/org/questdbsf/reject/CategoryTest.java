package org.questdbsf.reject;

import static org.junit.jupiter.api.Assertions.assertEquals;

import org.junit.jupiter.api.Test;

/** Tests the mapping of status bytes. */
class CategoryTest {
  @Test
  void categoriesOfStatuses() {
    assertEquals(Category.SCHEMA_MISMATCH, Category.ofStatus(3));
    assertEquals(Category.PARSE_ERROR, Category.ofStatus(5));
    assertEquals(Category.INTERNAL_ERROR, Category.ofStatus(6));
    assertEquals(Category.SECURITY_ERROR, Category.ofStatus(8));
    assertEquals(Category.WRITE_ERROR, Category.ofStatus(9));
    assertEquals(Category.NOT_WRITABLE, Category.ofStatus(0x0C));
    assertEquals(Category.DICTIONARY_GAP, Category.ofStatus(0x0D));
    for (int status : new int[] {1, 4, 7, 10, 11, 0x7F, 255}) {
      assertEquals(Category.UNKNOWN, Category.ofStatus(status));
    }
  }
}

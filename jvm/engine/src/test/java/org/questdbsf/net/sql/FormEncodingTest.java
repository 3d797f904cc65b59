package org.questdbsf.net.sql;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.net.URLEncoder;
import java.nio.charset.StandardCharsets;
import org.junit.jupiter.api.Test;

class FormEncodingTest {
  @Test
  void agreesWithTheJdk() {
    for (int point = 0; point < 0x10100; point++) {
      String text = "a" + Character.toString(point) + " ";
      assertEquals(URLEncoder.encode(text, StandardCharsets.UTF_8), FormEncoding.of(text));
    }
  }
}

package org.questdbsf.spark;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Test;
import org.questdbsf.error.ErrorCode;
import org.questdbsf.spark.options.SfOption;
import org.questdbsf.spark.report.SfMetric;

/** The generated pages match the code. */
class ReferencePagesTest {
  /** This directory, or one above it, is the repository's. */
  private static Path repository() {
    Path here = Path.of("").toAbsolutePath();
    while (!Files.isRegularFile(here.resolve("docs/options.md"))) {
      here = here.getParent();
    }
    return here;
  }

  @Test
  void pagesAreAsTheCodeWouldWriteThem() throws IOException {
    for (Map.Entry<String, String> page : ReferencePages.pages().entrySet()) {
      String written = Files.readString(repository().resolve(page.getKey()));
      assertEquals(page.getValue(), written, page.getKey() + " is out of date: make reference");
    }
  }

  /** What is added breaks no program, and is recorded by {@code make reference} alone. */
  @Test
  void nothingOfThePublicApiIsGone() throws IOException {
    Set<String> gone =
        Files.readAllLines(repository().resolve("docs/api.txt")).stream()
            .filter(line -> !line.startsWith("#"))
            .collect(Collectors.toCollection(TreeSet::new));
    PublicApi.text().lines().forEach(gone::remove);
    assertEquals(
        "",
        String.join("\n", gone),
        "Programs rely on this. Restore it, or if it has to go: CONTRIBUTING.md, Public API");
  }

  @Test
  void everyTextIsASentence() {
    for (SfOption option : SfOption.values()) {
      assertSentence(option.key(), option.doc());
    }
    for (SfMetric metric : SfMetric.values()) {
      assertSentence(metric.key(), metric.doc());
    }
    for (ErrorCode code : ErrorCode.values()) {
      assertSentence(code.name(), code.meaning());
      assertSentence(code.name(), code.advice());
    }
  }

  private static void assertSentence(String name, String text) {
    assertTrue(text.endsWith("."), name + ": " + text);
    assertEquals(text, text.replaceAll("\\s+", " ").strip(), name);
  }
}

package org.questdbsf.spark;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import org.junit.jupiter.api.Test;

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
}

package org.questdbsf.spark.deadletter;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.apache.hadoop.conf.Configuration;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Each character stands for a row. The runs are a, b and c. */
class RepeatedLettersTest {
  @TempDir Path dir;

  private static String line(char row) {
    String json = "{\"v\":\"" + row + "\"}";
    return "{\"table\":\"t\",\"row_hash\":\"%s\",\"row\":%s}\n"
        .formatted(RowHash.of("t", json), json);
  }

  private Path save(String name, String rows) throws IOException {
    String text = rows.chars().mapToObj(c -> line((char) c)).collect(Collectors.joining());
    return Files.writeString(dir.resolve(name), text);
  }

  private String afterCommit(Origin origin, String... retriedWrites) throws IOException {
    var letters = new DeadLetterDir(dir.toString(), new Configuration(), origin);
    new RepeatedLetters(letters, false, Set.of(retriedWrites)).remove(1);
    List<String> rows = new ArrayList<>();
    try (Stream<Path> files = Files.list(dir)) {
      for (Path file : files.toList()) {
        Files.readAllLines(file).forEach(line -> rows.add(line.replaceAll(".*\"(.)\"}}", "$1")));
      }
    }
    return rows.stream().sorted().collect(Collectors.joining());
  }

  private static Origin stream(String run) {
    return new Origin("q", -1, run, "0");
  }

  @Test
  void eachRowStaysAsOftenAsOneRunHadIt() throws IOException {
    save("rows-q-1-0-a_0-1.jsonl", "xxy");
    save("rows-q-1-1-a_0-2.jsonl", "xo");
    save(".rows-q-1-2-a_0-3.jsonl.tmp", "z");
    save("rows-q-1-0-b_0-1.jsonl", "yz");
    save("rows-q-1-1-b_0-2.jsonl", "xy");
    save("rows-q-1-1-b_0-3.jsonl", "yx"); // a second attempt
    save("rows-q-12-0-a_0-9.jsonl", "z"); // another batch
    assertEquals("oxxxyyzz", afterCommit(stream("b")));
    save("rows-q-1-5-c_0-1.jsonl", "xy");
    assertEquals("oxxxyyzz", afterCommit(stream("c")));
  }

  @Test
  void aBacklogIsComparedInSlices() throws IOException {
    int many = HashSpill.SLICE_LETTERS / 2;
    save("rows-q-1-0-a_0-1.jsonl", "abcdef" + "x".repeat(many));
    save("rows-q-1-0-b_0-1.jsonl", "x".repeat(many) + "cdefgh");
    assertEquals("abcdefgh" + "x".repeat(many), afterCommit(stream("b")));
  }

  @Test
  void aPartOfAMessageIsNotTakenForCorrected() throws IOException {
    String letter =
        "{\"json\":{\"positions\":[1,3]},\"row_hash\":\"%s\",\"row\":{\"v\":\"x\"}}\n"
            .formatted(RowHash.of(null, "{\"v\":\"x\"}[1, 3]"));
    Files.writeString(dir.resolve("rows-q-1-0-a_0-1.jsonl"), letter);
    Files.writeString(dir.resolve("rows-q-1-0-b_0-1.jsonl"), letter);
    assertEquals("x", afterCommit(stream("b")));
  }

  @Test
  void filesOfEarlierReleasesCount() throws IOException {
    Files.writeString(
        dir.resolve("rows-q-1-0-7-1a2b308a01b.jsonl"), "{\"table\":\"t\",\"row\":{\"v\":\"x\"}}\n");
    save(".rows-q-1-1-8-1a2b308a01b.tmp", "y");
    save("rows-q-1-1-b_0-1.jsonl", "xy");
    assertEquals("xy", afterCommit(stream("b")));
  }

  @Test
  void whatAUserHasHandledStays() throws IOException {
    save("rows-q-1-0-a_0-1.jsonl.replayed", "xy");
    Path rest = save("rows-q-1-0-a_0-1.jsonl", "y");
    Files.writeString(dir.resolve("rows-q-1-1-a_0-2.jsonl"), line('z').replace("\"z\"", "\"Z\""));
    Files.writeString(dir.resolve("rows-q-1-2-a_0-3.jsonl"), "?");
    save("rows-q-1-0-b_0-1.jsonl", "xyzn");
    assertEquals("?Znxyy", afterCommit(stream("b")));
    assertEquals(line('y'), Files.readString(rest));
  }

  @Test
  void aRetriedWriteLosesOnlyItsCopies() throws IOException {
    save("rows-q-1-0-a_1-1.jsonl", "w"); // another write
    save("rows-q-1-0-a_2-2.jsonl", "xo");
    save("rows-q-1-0-a_3-3.jsonl", "xy");
    save("rows-q-1-1-a_4-4.jsonl", "wxy");
    assertEquals("owwxy", afterCommit(new Origin("q", 1, "a", "4"), "2", "3"));
  }

  @Test
  void aLaterWriteOfForeachBatchMayHaveAnEqualRow() throws IOException {
    save("rows-q-1-0-a_1-1.jsonl.replayed", "x");
    save("rows-q-1-1-a_1-2.jsonl", "y");
    save("rows-q-1-0-b_1-1.jsonl", "xy");
    assertEquals("xxy", afterCommit(new Origin("q", 1, "b", "1")));
    save("rows-q-1-0-b_2-2.jsonl", "xy");
    assertEquals("xxxyy", afterCommit(new Origin("q", 1, "b", "2")));
  }
}

package org.questdbsf.spark.losses.repair;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.node.ObjectNode;
import java.io.BufferedReader;
import java.io.FileNotFoundException;
import java.io.IOException;
import java.io.InputStreamReader;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.UUID;
import java.util.function.Consumer;
import java.util.function.Predicate;
import org.apache.hadoop.conf.Configuration;
import org.apache.hadoop.fs.FileStatus;
import org.apache.hadoop.fs.FileSystem;
import org.apache.hadoop.fs.Path;
import org.questdbsf.admission.TableSpec;
import org.questdbsf.message.MessageIds;
import org.questdbsf.qwp.Names;
import org.questdbsf.spark.deadletter.DeadLetterDir;

/**
 * The dead letters in a directory, as far as the driver can read them. Users edit and delete these
 * files, and executors may have them on their own disks, so callers must expect some to be missing.
 */
final class SavedLetters {
  private final ObjectMapper json = new ObjectMapper();
  private final String dir;
  private final Predicate<String> names;
  private final Configuration conf;
  private final Consumer<String> warnings;

  /** Takes null for no directory, and a test for the names of the files. */
  SavedLetters(String dir, Predicate<String> names, Configuration conf, Consumer<String> warnings) {
    this.dir = dir;
    this.names = names;
    this.conf = conf;
    this.warnings = warnings;
  }

  /** Only the files that a replay has sent, wholly or in part. */
  SavedLetters replayed() {
    return new SavedLetters(dir, names.and(name -> name.contains(".replayed")), conf, warnings);
  }

  boolean exist() {
    return !files().isEmpty();
  }

  /** The distinct ids of the rows for a table, or with null for any. */
  List<String> ids(String table) {
    Set<String> ids = new HashSet<>();
    forEach(table, letter -> addIds(letter, ids));
    return List.copyOf(ids);
  }

  /** The rows for a table, as JSON objects with folded names. A message is not parsed. */
  List<String> rows(String table) {
    List<String> rows = new ArrayList<>();
    forEach(table, letter -> rows.add(folded(letter.path("row")).toString()));
    return rows;
  }

  private JsonNode folded(JsonNode row) {
    ObjectNode folded = json.createObjectNode();
    row.fieldNames().forEachRemaining(name -> folded.set(Names.fold(name), row.get(name)));
    return folded;
  }

  private static void addIds(JsonNode letter, Set<String> ids) {
    JsonNode row = letter.path("row");
    String id = row.path(MessageIds.LETTER_KEY).asText(row.path(TableSpec.ROW_ID).asText());
    UUID first = UUID.fromString(id);
    JsonNode positions = letter.path("json").path("positions");
    if (positions.isEmpty()) {
      ids.add(first.toString());
    }
    positions.forEach(position -> ids.add(MessageIds.ofRow(first, position.asInt())));
  }

  private void forEach(String table, Consumer<JsonNode> action) {
    for (FileStatus file : files()) {
      Path path = file.getPath();
      if (!path.getName().startsWith("rows-")) {
        continue;
      }
      try (var lines = new BufferedReader(new InputStreamReader(system().open(path), UTF_8))) {
        for (String line = lines.readLine(); line != null; line = lines.readLine()) {
          try {
            JsonNode letter = json.readTree(line);
            if (table == null || letter.path("table").asText(table).equalsIgnoreCase(table)) {
              action.accept(letter);
            }
          } catch (JsonProcessingException | IllegalArgumentException e) {
            cannotRead("a line of " + path);
          }
        }
      } catch (IOException e) {
        cannotRead(e);
      }
    }
  }

  private List<FileStatus> files() {
    if (dir == null) {
      return List.of();
    }
    try {
      return List.of(system().listStatus(new Path(dir), path -> names.test(path.getName())));
    } catch (FileNotFoundException e) {
      return List.of();
    } catch (IOException e) {
      cannotRead(e);
      return List.of();
    }
  }

  private FileSystem system() throws IOException {
    return DeadLetterDir.fileSystem(new Path(dir), conf);
  }

  private void cannotRead(Object what) {
    warnings.accept(
        "The repair cannot read some dead letters (%s). If you have replayed them, check their rows."
            .formatted(DeadLetterDir.shown(what)));
  }
}

package org.questdbsf.spark.losses;

import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import javax.annotation.Nullable;
import org.questdbsf.error.Allowed;
import org.questdbsf.error.ErrorCode;
import org.questdbsf.error.EscapingLogger;
import org.questdbsf.error.SfException;
import org.questdbsf.qwp.Names;
import org.slf4j.Logger;

/**
 * Keeps a copy of a checkpoint from writing the original's row IDs to the same table.
 *
 * <p>A file in the checkpoint has a line for each target of {@code exactly_once}, with the location
 * from which the checkpoint has written there. If the checkpoint is now elsewhere, and a separate
 * one of the same query is still at that location, it was copied. Blocking.
 */
public record RowIdOwners(LedgerFiles files, String queryId) {
  private static final Logger LOG = EscapingLogger.of(RowIdOwners.class);
  private static final String FILE = "row-id-owners";

  /**
   * Records that this checkpoint writes row IDs to a table. Files that fail do not stop the stream.
   *
   * @param server the addresses of the write
   * @param table null if the rows name their tables
   * @throws SfException CHECKPOINT_COPIED
   */
  public void claim(String server, @Nullable String table, Allowed allowed) {
    String prefix = "%s\t%s\t".formatted(server, table == null ? "*" : Names.fold(table));
    try {
      synchronized (RowIdOwners.class) { // writes of a foreachBatch may run in parallel
        Optional<String> stored = files.readText(FILE);
        List<String> lines = new ArrayList<>(stored.orElse("").lines().toList());
        String owner = find(lines, prefix).orElse(null);
        if (files.location().equals(owner)) {
          return;
        } else if (stored.isEmpty()) {
          owner = ownerInLedger(table).orElse(null);
        }
        lines.removeIf(line -> line.startsWith(prefix) || line.startsWith("#"));
        if (owner != null && !allowed.lifts(ErrorCode.CHECKPOINT_COPIED)) {
          requireMoved(owner, lines, prefix, table);
        }
        lines.add(prefix + files.location());
        save(lines);
      }
    } catch (IOException e) {
      LOG.debug("Cannot tell from {} whether the checkpoint is a copy.", files.shown(FILE), e);
    }
  }

  private static Optional<String> find(List<String> lines, String prefix) {
    return lines.stream()
        .filter(line -> line.startsWith(prefix))
        .map(line -> line.substring(prefix.length()))
        .findFirst();
  }

  /** A checkpoint of an earlier release has only its ledger. */
  private Optional<String> ownerInLedger(@Nullable String table) throws IOException {
    return Optional.ofNullable(files.load(queryId).newest())
        .filter(ledger -> ledger.attempts() != null && !ledger.attempts().isEmpty())
        .filter(ledger ->
            table == null
                || ledger.entries().stream()
                    .flatMap(entry -> entry.marks().stream())
                    .anyMatch(mark -> Names.fold(mark.table()).equals(Names.fold(table))))
        .map(LedgerStorage.Stored::location)
        .filter(location -> !location.equals(files.location()));
  }

  /** The former location may be another path to this checkpoint, which a new mark then shows. */
  private void requireMoved(String former, List<String> others, String prefix, String table)
      throws IOException {
    List<String> marked = new ArrayList<>(others);
    marked.add(prefix + former);
    marked.add("#" + UUID.randomUUID());
    if (files.mayBeCopyOf(former, queryId, FILE, save(marked))) {
      throw Allowed.rejection(
          ErrorCode.CHECKPOINT_COPIED,
          "The checkpoint %s is a copy of %s. Both generate the same row IDs for %s, so their rows would replace or duplicate each other. Write this stream to %s."
              .formatted(
                  files.location(),
                  former,
                  table == null ? "their tables" : "table '" + table + "'",
                  table == null ? "another server" : "a new table"),
          "If the original has not run since the copy and never will");
    }
  }

  private String save(List<String> lines) throws IOException {
    String text = String.join("\n", lines) + "\n";
    files.write(FILE, text, /* createIfMissing= */ true);
    return text;
  }
}

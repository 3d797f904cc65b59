package org.questdbsf.spark.losses;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.apache.hadoop.conf.Configuration;
import org.apache.hadoop.fs.FileSystem;
import org.apache.hadoop.fs.FileUtil;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.questdbsf.audit.Mark;
import org.questdbsf.error.Allowed;
import org.questdbsf.error.ErrorCode;
import org.questdbsf.spark.Errors;

class RowIdOwnersTest {
  private static final String QUERY = "the-query";

  private final Configuration conf = new Configuration();
  private Path original;
  private Path other;

  @BeforeEach
  void createCheckpoint(@TempDir Path work) throws IOException {
    original = Files.createDirectory(work.resolve("original"));
    other = work.resolve("new place");
    Files.writeString(original.resolve("metadata"), "{\"id\":\"%s\"}".formatted(QUERY));
  }

  private RowIdOwners owners(Path checkpoint) throws IOException {
    return new RowIdOwners(new LedgerFiles(checkpoint.toString(), conf), QUERY);
  }

  private void copy(boolean moves) throws IOException {
    var to = new org.apache.hadoop.fs.Path(other.toString());
    FileUtil.copy(original.toFile(), FileSystem.getLocal(conf), to, moves, conf);
  }

  private void assertCopyIsRejected() throws IOException {
    RowIdOwners copy = owners(other);
    Errors.of(
        ErrorCode.CHECKPOINT_COPIED, () -> copy.claim("h", "T", Allowed.NONE), original.toString());
  }

  @Test
  void aCopyIsRejectedForTheOriginalsTableUntilItIsAllowedOnce() throws IOException {
    owners(original).claim("h", "t", Allowed.NONE);
    copy(false);
    owners(other).claim("h", "u", Allowed.NONE);
    owners(other).claim("another server", "t", Allowed.NONE);
    assertCopyIsRejected();
    assertCopyIsRejected();
    owners(original).claim("h", "t", Allowed.NONE);
    owners(other).claim("h", "t", Allowed.of(List.of("CHECKPOINT_COPIED")));
    owners(other).claim("h", "t", Allowed.NONE);
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void aMovedOrLinkedCheckpointIsNoCopy(boolean links) throws IOException {
    owners(original).claim("h", "t", Allowed.NONE);
    if (links) {
      Files.createSymbolicLink(other, original);
    } else {
      copy(true);
    }
    owners(other).claim("h", "t", Allowed.NONE);
  }

  @Test
  void theLedgerOfAnEarlierReleaseTellsOfACopy() throws IOException {
    LedgerFiles files = owners(original).files();
    var entry =
        new Ledger.Entry(0, 0, List.of(new Mark("h", "t", 1, "t", 1, 0, null, null)), false);
    var attempt = new RowIdCheck.Attempt(0, null, null, null, null, null);
    files.save(
        new LedgerStorage.Stored(
            QUERY,
            0,
            0,
            List.of(entry),
            List.of(),
            List.of(),
            List.of(),
            List.of(),
            files.location(),
            List.of(attempt)),
        true);
    copy(false);
    assertCopyIsRejected();
  }
}

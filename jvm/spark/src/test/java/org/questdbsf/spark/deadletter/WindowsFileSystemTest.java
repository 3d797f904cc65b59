package org.questdbsf.spark.deadletter;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import java.io.File;
import java.io.FileNotFoundException;
import java.io.IOException;
import java.net.URI;
import java.nio.file.Files;
import java.util.List;
import java.util.stream.Stream;
import org.apache.hadoop.conf.Configuration;
import org.apache.hadoop.fs.FileSystem;
import org.apache.hadoop.fs.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class WindowsFileSystemTest {
  @Test
  void savesAndListsLettersWithoutSettingPermissions(@TempDir File root) throws IOException {
    try (var checksummed = new WindowsFileSystem()) {
      checksummed.initialize(URI.create("file:///"), new Configuration());
      FileSystem files = checksummed.getRawFileSystem();
      Path dir = new Path(root + "/dead letters");
      assertThrows(FileNotFoundException.class, () -> files.listStatus(dir));
      Path letter = DeadLetterFile.save(files, dir, "a.qwp", new byte[3]);
      for (Path listed : List.of(dir, letter)) {
        assertEquals(
            List.of("a.qwp"),
            Stream.of(files.listStatus(listed)).map(one -> one.getPath().getName()).toList());
      }
      assertEquals(
          Files.getPosixFilePermissions(Files.createFile(root.toPath().resolve("plain"))),
          Files.getPosixFilePermissions(DeadLetterDir.localFile(letter).toPath()));
    }
  }
}

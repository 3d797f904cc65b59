package org.questdbsf.error;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;

import java.io.IOException;
import org.junit.jupiter.api.condition.DisabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

@DisabledOnOs(OS.WINDOWS)
class ShellWordTest {
  @ParameterizedTest
  @ValueSource(strings = {"s3a://b/letters", "/a;true", "/my $day", "/it's \"a\\b\"", "/*", "~"})
  void aShellGetsThePathUnchanged(String path) throws IOException {
    Process shell = new ProcessBuilder("sh", "-c", "printf %s " + ShellWord.of(path)).start();
    assertEquals(path, new String(shell.getInputStream().readAllBytes(), UTF_8));
  }
}

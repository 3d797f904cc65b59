package org.questdbsf.spark;

import static org.junit.jupiter.api.Assertions.assertEquals;

import com.tngtech.archunit.core.domain.JavaClass;
import com.tngtech.archunit.core.domain.JavaClasses;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.questdbsf.error.WarningCode;
import org.questdbsf.read.ReadPlan;
import org.questdbsf.runtime.WarningLog;
import org.questdbsf.sender.Sender;
import org.slf4j.Logger;

/** Each warning has a code, and each code has a warning. */
class WarningCodesTest {
  private static final JavaClasses PRODUCT =
      ProductClasses.ofModules(Sender.class, ReadPlan.class, SfPlugin.class);
  private static final Pattern IN_PYTHON = Pattern.compile("[\" ]\\[([A-Z]+_[A-Z_]+)][\" ]");

  @Test
  void onlyTheWarningLogWritesAtTheLevelWarn() {
    List<String> callers =
        PRODUCT.stream()
            .filter(owner ->
                owner.getAccessesFromSelf().stream()
                    .anyMatch(call ->
                        call.getTargetOwner().isEquivalentTo(Logger.class)
                            && call.getName().equals("warn")))
            .map(JavaClass::getName)
            .toList();

    assertEquals(List.of(WarningLog.class.getName()), callers);
  }

  @Test
  void theCodesInUseAreThoseOfTheEnum() throws IOException {
    Set<String> used = new TreeSet<>();
    PRODUCT.stream()
        .filter(owner -> !owner.isEquivalentTo(WarningCode.class))
        .flatMap(owner -> owner.getFieldAccessesFromSelf().stream())
        .filter(access -> access.getTargetOwner().isEquivalentTo(WarningCode.class))
        .forEach(access -> used.add(access.getName()));
    try (Stream<Path> files = Files.walk(Path.of("../../python/src"))) {
      for (Path file : files.filter(one -> one.toString().endsWith(".py")).toList()) {
        IN_PYTHON.matcher(Files.readString(file)).results().forEach(one -> used.add(one.group(1)));
      }
    }

    assertEquals(new TreeSet<>(Stream.of(WarningCode.values()).map(Enum::name).toList()), used);
  }
}

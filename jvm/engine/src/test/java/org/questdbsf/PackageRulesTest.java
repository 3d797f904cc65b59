package org.questdbsf;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.tngtech.archunit.core.importer.ClassFileImporter;
import java.util.List;
import java.util.Map;
import java.util.TreeSet;
import java.util.stream.Stream;
import org.junit.jupiter.api.DynamicTest;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestFactory;
import org.questdbsf.fixture.RuleMethods;

/** Each package rule detects its violations in {@code planted}. */
class PackageRulesTest {
  private static final String ROOT = "org.questdbsf.planted";

  private static final String PACKAGES =
      """
      error
      deliver   error
      slot.log
      """;

  private static final PackageRules RULES =
      new PackageRules(ROOT, PACKAGES, new ClassFileImporter().importPackages(ROOT));

  /** What a rule names, by the rule. */
  private static final Map<String, List<String>> NAMED =
      Map.ofEntries(
          Map.entry("packagesAreThoseOfTheList", List.of("[deliver, error, slot.log, spark]")),
          Map.entry(
              "dependenciesAreThoseOfTheList",
              List.of(
                  "error.KnowsHigherPackage knows " + ROOT + ".deliver.UsesChannels",
                  "error.KnowsHigherPackage knows " + ROOT + ".spark.Sink")),
          Map.entry("noCycles", List.of("Slice deliver", "Slice error")),
          Map.entry("noSpark", List.of("error.KnowsHigherPackage.sink")),
          Map.entry("netty", List.of("error.UsesNetty.buffer")),
          Map.entry("nettyInDeliver", List.of("deliver.UsesChannels.channel")),
          Map.entry("jna", List.of("slot.log.UsesFiles.pointer")),
          Map.entry("files", List.of("slot.log.UsesFiles.exists")),
          Map.entry(
              "clock",
              List.of(
                  "Instant.now()",
                  "Date.<init>()",
                  "System.nanoTime()",
                  "Thread.sleep(long)",
                  "System.currentTimeMillis()")),
          Map.entry(
              "constants",
              List.of(
                  "ChangesStatics.notFinal",
                  "ChangesStatics.ATOMIC",
                  "ChangesStatics.MAP",
                  "ChangesStatics.ENUM_SET",
                  "ChangesStatics.LIST_OF_LISTS",
                  "ChangesStatics.WRAPPED",
                  "ChangesStatics.COUNTERS",
                  "ChangesStatics.LOCK",
                  "ChangesStatics.THREADS",
                  "ChangesStatics.OWN ",
                  "ChangesStatics.OWNS",
                  "ChangesStatics$Constants.OF_INTERFACE")));

  @Test
  void eachRuleHasAPlantedViolation() {
    assertEquals(new TreeSet<>(RuleMethods.of(RULES).keySet()), new TreeSet<>(NAMED.keySet()));
  }

  @TestFactory
  Stream<DynamicTest> eachRuleNoticesWhatBreaksIt() {
    return RuleMethods.of(RULES).entrySet().stream()
        .map(rule -> DynamicTest.dynamicTest(rule.getKey(), () -> check(rule)));
  }

  private static void check(Map.Entry<String, Runnable> rule) {
    String told = assertThrows(AssertionError.class, rule.getValue()::run).getMessage();
    NAMED.get(rule.getKey()).forEach(name -> assertTrue(told.contains(name), name + " in " + told));
  }
}

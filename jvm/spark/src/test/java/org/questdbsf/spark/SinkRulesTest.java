package org.questdbsf.spark;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.tngtech.archunit.core.importer.ClassFileImporter;
import java.util.Map;
import java.util.TreeSet;
import java.util.stream.Stream;
import org.junit.jupiter.api.DynamicTest;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestFactory;
import org.questdbsf.fixture.RuleMethods;

/** Each of the sink's package rules detects its violations in {@code plantedsink}. */
class SinkRulesTest {
  private static final String TOP = "org.questdbsf.plantedsink";

  private static final String PACKAGES =
      """
      options
      driver    options
      store
      write.lane store
      top       options
      """;

  private static final SinkRules RULES =
      new SinkRules(TOP, PACKAGES, new ClassFileImporter().importPackages(TOP));

  /** What a rule names, by the rule. */
  private static final Map<String, String> NAMED =
      Map.of(
          "dependenciesMatchTheList",
          "options: driver",
          "noCycles",
          "Slice plantedsink.driver",
          "noCyclesAmongLaneClasses",
          "plantedsink.write.lane.Pool$Listener",
          "theDefaultWriteTakesInterfaces",
          "write.lane.Pool.log",
          "onlySparksInterfacesAtTheTop",
          "plantedsink.Plain",
          "optionsDoNotUseSpark",
          "options.UsesSpark.schema",
          "onlyLanesHoldSenders",
          "driver.HoldsSender.sender",
          "clock",
          "driver.AsksTheSystem.millis()",
          "constants",
          "driver.HoldsSender.MAP");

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
    String message = assertThrows(AssertionError.class, rule.getValue()::run).getMessage();
    String name = NAMED.get(rule.getKey());
    assertTrue(message.contains(name), name + " in " + message);
  }
}

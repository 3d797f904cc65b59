package org.questdbsf.spark;

import com.tngtech.archunit.core.domain.JavaClasses;
import com.tngtech.archunit.core.importer.ClassFileImporter;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInfo;

/** Checks the allowed dependencies of the sink's rooms, and prints each rule. */
class RoomsTest {
  private static final String TOP = "org.questdbsf.spark";
  private static final int MOST_CLASSES = 24;

  /** Rooms from the lowest to the highest, and which rooms each knows. */
  private static final String ROOMS =
      """
      options
      plan      options
      encode    options plan
      report
      lane      encode options plan report
      driver    options plan report
      top       driver lane options plan report
      """;

  private static final JavaClasses SINK =
      new ClassFileImporter()
          .importUrl(SfTable.class.getProtectionDomain().getCodeSource().getLocation());

  private static final SinkRules RULES = new SinkRules(TOP, ROOMS, MOST_CLASSES, SINK);

  @BeforeEach
  void say(TestInfo rule) {
    System.out.println("Rule: " + rule.getDisplayName());
  }

  @Test
  @DisplayName("A room of the sink knows the rooms that the list says, all of them below it")
  void roomsKnowWhatTheListSays() {
    RULES.roomsKnowWhatTheListSays();
  }

  @Test
  @DisplayName("There are no cycles among rooms of the sink")
  void noCycles() {
    RULES.noCycles();
  }

  @Test
  @DisplayName("At the top of the sink are only classes that Spark asks for by its own interfaces")
  void onlySparksInterfacesAtTheTop() {
    RULES.onlySparksInterfacesAtTheTop();
  }

  @Test
  @DisplayName("Options are the same wherever they are read: no class of Spark comes into them")
  void optionsKnowNoSpark() {
    RULES.optionsKnowNoSpark();
  }

  @Test
  @DisplayName("Senders, slots and budgets of the engine are held by lanes only")
  void onlyLanesHoldSenders() {
    RULES.onlyLanesHoldSenders();
  }

  @Test
  @DisplayName("The system is asked for the time by runtime: the sink asks the clock of a context")
  void clock() {
    RULES.clock();
  }

  @Test
  @DisplayName("A static field is final and holds a constant: what changes is held by a context")
  void constants() {
    RULES.constants();
  }

  @Test
  @DisplayName("A room of the sink has at most " + MOST_CLASSES + " classes")
  void roomsAreSmall() {
    RULES.roomsAreSmall();
  }
}

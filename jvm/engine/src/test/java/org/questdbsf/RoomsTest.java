package org.questdbsf;

import com.tngtech.archunit.core.domain.JavaClasses;
import com.tngtech.archunit.core.importer.ClassFileImporter;
import com.tngtech.archunit.core.importer.ImportOption;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInfo;
import org.questdbsf.sender.Sender;

/** Checks the allowed dependencies of the engine's rooms, and prints each rule. */
class RoomsTest {
  private static final String ROOT = "org.questdbsf";
  private static final int MOST_CLASSES = 24;

  /** Rooms from the lowest to the highest, and which rooms each may know. */
  private static final String ROOMS =
      """
      error
      qwp            error
      qwp.encode     error qwp
      slot.io
      runtime        slot.io
      slot.log       error runtime slot.io
      slot.files     runtime slot.io slot.log
      slot.recovery  error slot.files slot.io slot.log
      slot.dir       error runtime slot.files slot.io slot.log slot.recovery
      net            runtime
      net.sql        net runtime
      net.ws         net runtime
      config         error net qwp runtime slot.log
      table          error net net.sql qwp qwp.encode runtime
      check          config error net net.sql net.ws runtime table
      target         config error net qwp slot.dir slot.io table
      reject         config net net.ws runtime slot.io
      status         config error reject runtime
      replay         error qwp qwp.encode slot.log
      ack            net.ws qwp replay
      deliver        ack config error net net.ws qwp qwp.encode reject replay runtime slot.dir slot.log slot.recovery status table target
      orphan         config deliver error net net.sql reject runtime slot.dir slot.io slot.log status table target
      sender         config deliver error net.sql orphan qwp qwp.encode reject replay runtime slot.log status table target
      arrow          qwp qwp.encode sender status
      """;

  private static final JavaClasses ENGINE =
      new ClassFileImporter()
          .withImportOption(new ImportOption.DoNotIncludeTests())
          .withImportOption(location -> location.contains(engine()))
          .importPackages(ROOT);

  private static final RoomRules RULES = new RoomRules(ROOT, ROOMS, MOST_CLASSES, ENGINE);

  private static String engine() {
    return Sender.class.getProtectionDomain().getCodeSource().getLocation().getPath();
  }

  @BeforeEach
  void say(TestInfo rule) {
    System.out.println("Rule: " + rule.getDisplayName());
  }

  @Test
  @DisplayName("Every class of the engine is in a room that the list has, and no room is empty")
  void roomsAreThoseOfTheList() {
    RULES.roomsAreThoseOfTheList();
  }

  @Test
  @DisplayName("A room knows the rooms that the list says, all of them below it, and no other")
  void roomsKnowWhatTheListSays() {
    RULES.roomsKnowWhatTheListSays();
  }

  @Test
  @DisplayName("There are no cycles among rooms")
  void noCycles() {
    RULES.noCycles();
  }

  @Test
  @DisplayName("Nothing of Spark or Scala comes into the engine")
  void noSpark() {
    RULES.noSpark();
  }

  @Test
  @DisplayName("Netty is in net and its rooms")
  void netty() {
    RULES.netty();
  }

  @Test
  @DisplayName("Of Netty the loop in deliver holds buffers only")
  void nettyInDeliver() {
    RULES.nettyInDeliver();
  }

  @Test
  @DisplayName("JNA is in slot.io")
  void jna() {
    RULES.jna();
  }

  @Test
  @DisplayName("Files of a slot are touched by slot.io; FlockOwners reads /proc")
  void files() {
    RULES.files();
  }

  @Test
  @DisplayName(
      "The system is asked for the time by runtime: everybody else asks the clock of a context")
  void clock() {
    RULES.clock();
  }

  @Test
  @DisplayName("A static field is final and holds a constant: what changes is held by a context")
  void constants() {
    RULES.constants();
  }

  @Test
  @DisplayName("A room has at most " + MOST_CLASSES + " classes")
  void roomsAreSmall() {
    RULES.roomsAreSmall();
  }
}

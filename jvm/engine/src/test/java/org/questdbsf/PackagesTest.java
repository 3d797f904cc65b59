package org.questdbsf;

import static com.tngtech.archunit.core.domain.JavaClass.Predicates.resideInAnyPackage;
import static com.tngtech.archunit.core.domain.properties.HasName.Predicates.nameMatching;
import static com.tngtech.archunit.lang.syntax.ArchRuleDefinition.noClasses;
import static org.junit.jupiter.api.Assertions.assertEquals;

import com.tngtech.archunit.core.domain.JavaClass;
import com.tngtech.archunit.core.domain.JavaClasses;
import com.tngtech.archunit.core.domain.JavaFieldAccess;
import com.tngtech.archunit.core.importer.ClassFileImporter;
import com.tngtech.archunit.core.importer.ImportOption;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.TreeSet;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInfo;
import org.questdbsf.config.ConfigPreset;
import org.questdbsf.deliver.core.State;
import org.questdbsf.sender.Sender;

/** Checks the allowed dependencies of the engine's packages, and prints each rule. */
class PackagesTest {
  private static final String ROOT = "org.questdbsf";

  /** Packages from the lowest to the highest, and which packages each may know. */
  private static final String PACKAGES =
      """
      error
      lexer
      slot.io
      runtime        error slot.io
      qwp            error
      qwp.encode     error qwp runtime
      qwp.frame      qwp qwp.encode
      qwp.result     error qwp
      convert        error qwp qwp.encode qwp.frame
      slot.log       error runtime slot.io
      slot.files     runtime slot.io slot.log
      slot.recovery  error slot.files slot.io slot.log
      slot.dir       error runtime slot.files slot.io slot.log slot.recovery
      net            error runtime
      message        convert error net qwp
      net.ws         net runtime
      net.query      net net.ws runtime
      net.sql        error lexer net net.query qwp qwp.result runtime
      config         error net qwp runtime slot.log
      metadata       error lexer net net.sql qwp runtime
      admission      convert error metadata net net.sql qwp qwp.encode qwp.frame runtime
      check          admission config error metadata net net.sql net.ws runtime
      target         admission config convert error metadata net qwp runtime slot.dir slot.io
      reject         config error net net.ws runtime slot.io
      status         config error reject runtime
      replay         error net qwp qwp.encode qwp.frame slot.log
      order          error qwp qwp.frame slot.dir slot.files slot.io slot.log
      ack            metadata net.ws qwp qwp.frame
      deliver.core   ack admission config convert error metadata net net.ws order qwp qwp.encode qwp.frame reject replay runtime slot.log status
      deliver        admission config deliver.core error net net.sql net.ws order qwp.encode qwp.frame reject replay runtime slot.dir slot.log slot.recovery status target
      orphan         admission config convert deliver error net net.sql order qwp qwp.frame reject runtime slot.dir slot.files slot.io slot.log slot.recovery status target
      sender         admission config convert deliver error metadata net.sql order orphan qwp qwp.encode qwp.frame reject replay runtime status target
      arrow          admission convert error qwp qwp.encode runtime sender status
      deadletter     admission check config convert deliver error message metadata net net.sql qwp qwp.encode qwp.frame reject runtime sender status
      command        admission check config convert deadletter deliver error net net.sql order orphan qwp.frame reject runtime slot.dir slot.io slot.log slot.recovery status target
      """;

  private static final JavaClasses ENGINE =
      new ClassFileImporter()
          .withImportOption(new ImportOption.DoNotIncludeTests())
          .withImportOption(location -> location.contains(engine()))
          .importPackages(ROOT)
          .that(JavaClass.Predicates.resideOutsideOfPackage(ROOT)); // only annotations are there

  private static final PackageRules RULES = new PackageRules(ROOT, PACKAGES, ENGINE);

  private static String engine() {
    return Sender.class.getProtectionDomain().getCodeSource().getLocation().getPath();
  }

  @BeforeEach
  void say(TestInfo rule) {
    System.out.println("Rule: " + rule.getDisplayName());
  }

  @Test
  @DisplayName("Every engine class is in a listed package, and no package is empty")
  void packagesAreThoseOfTheList() {
    RULES.packagesAreThoseOfTheList();
  }

  @Test
  @DisplayName("A package depends only on its listed lower packages")
  void dependenciesAreThoseOfTheList() {
    RULES.dependenciesAreThoseOfTheList();
  }

  @Test
  @DisplayName("There are no cycles among packages")
  void noCycles() {
    RULES.noCycles();
  }

  @Test
  @DisplayName("The engine does not depend on Spark or Scala")
  void noSpark() {
    RULES.noSpark();
  }

  @Test
  @DisplayName("Only net and its packages use Netty")
  void netty() {
    RULES.netty();
  }

  @Test
  @DisplayName("As an exception, deliver may use Netty's buffers")
  void nettyInDeliver() {
    RULES.nettyInDeliver();
  }

  @Test
  @DisplayName("What decides delivery uses no thread, lock, socket, SQL, clock or unseeded chance")
  void pureCore() {
    var deciding =
        resideInAnyPackage(ROOT + ".deliver.core", ROOT + ".ack")
            .or(
                nameMatching(
                    ".*[.](ConnectionTables|WatchedTable|NewColumns|VisibilityWatch)([$].*)?"));
    String impure =
        "java[.](net|nio[.]file|nio[.]channels)[.].*|java[.]lang[.]Thread|java[.]util[.]Random"
            + "|java[.]util[.]concurrent[.](?!TimeUnit|atomic[.]LongAdder).*"
            + "|.*[.](Clock|Wait|EngineContext|QwpConnection|SqlOverHttp|DeadLetterSink)";
    noClasses()
        .that(deciding)
        .should()
        .dependOnClassesThat(nameMatching(impure))
        .orShould()
        .callConstructor(SplittableRandom.class)
        .check(ENGINE);
  }

  @Test
  @DisplayName("The diagram of the state machine has all its states")
  void diagram() throws IOException {
    String source =
        Files.readString(Path.of("src/main/java/org/questdbsf/deliver/core/State.java"));
    String diagram = source.substring(source.indexOf("<pre>"), source.indexOf("</pre>"));
    assertEquals(
        Stream.of(State.values()).map(State::name).collect(Collectors.toSet()),
        Pattern.compile("[A-Z_]{5,}")
            .matcher(diagram)
            .results()
            .map(MatchResult::group)
            .collect(Collectors.toSet()));
  }

  @Test
  @DisplayName("Only slot.io uses JNA")
  void jna() {
    RULES.jna();
  }

  @Test
  @DisplayName("Only slot.io accesses a slot's files")
  void files() {
    RULES.files();
  }

  @Test
  @DisplayName("Only runtime reads the system clock, or sleeps")
  void clock() {
    RULES.clock();
  }

  @Test
  @DisplayName("Static fields are constants; mutable state belongs to a context")
  void constants() {
    RULES.constants();
  }

  @Test
  @DisplayName("Code asks a preset for a Behavior; it names a preset only to choose one")
  void presets() {
    Set<String> naming = new TreeSet<>();
    for (JavaFieldAccess access : ENGINE.get(ConfigPreset.class).getFieldAccessesToSelf()) {
      naming.add(access.getOriginOwner().getSimpleName());
    }
    assertEquals(Set.of("ConfigPreset", "ConnectKey", "DrainCommand", "SenderConfig"), naming);
  }
}

package org.questdbsf.spark;

import static com.tngtech.archunit.lang.syntax.ArchRuleDefinition.noClasses;

import com.tngtech.archunit.core.domain.JavaClasses;
import com.tngtech.archunit.core.domain.JavaModifier;
import com.tngtech.archunit.lang.syntax.ArchRuleDefinition;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInfo;
import org.questdbsf.spark.write.SfTable;

/** Checks the allowed dependencies of the sink's packages, and prints each rule. */
class PackagesTest {
  private static final String TOP = "org.questdbsf.spark";

  /** Packages from the lowest to the highest, and which packages each uses. */
  private static final String PACKAGES =
      """
      options
      internals  options
      internals.ui internals
      report     internals
      read       internals options report
      deadletter internals options
      plan       deadletter options
      encode     internals options plan
      json       encode options plan
      ledger     deadletter report
      rowid      internals options plan report
      lane       deadletter encode json options plan report rowid
      state      deadletter ledger options plan report
      advice     encode plan
      driver.check   deadletter internals options plan report
      driver.watch   internals ledger plan report state
      driver.commit  driver.check internals report
      driver.command driver.check internals internals.ui options plan report
      driver     deadletter driver.check driver.command driver.commit driver.watch internals internals.ui ledger options plan report state
      ui         driver internals internals.ui options report state
      correction driver driver.check internals options plan
      write      advice correction deadletter driver driver.check driver.commit driver.watch encode internals json lane ledger options plan read report rowid state ui
      catalog    correction driver driver.check driver.commit internals options plan read report rowid state ui write
      repair     deadletter internals json ledger options plan report rowid
      parse      driver encode internals json options plan
      sql        catalog internals options read report
      top        catalog correction driver driver.check internals lane options read report write
      """;

  private static final JavaClasses SINK = ProductClasses.ofModules(SfTable.class);

  private static final SinkRules RULES = new SinkRules(TOP, PACKAGES, SINK);

  @BeforeEach
  void say(TestInfo rule) {
    System.out.println("Rule: " + rule.getDisplayName());
  }

  @Test
  @DisplayName("A package of the sink depends only on its listed lower packages")
  void dependenciesMatchTheList() {
    RULES.dependenciesMatchTheList();
  }

  @Test
  @DisplayName("There are no cycles among packages of the sink")
  void noCycles() {
    RULES.noCycles();
  }

  @Test
  @DisplayName("There are no cycles among the classes of lane")
  void noCyclesAmongLaneClasses() {
    RULES.noCyclesAmongLaneClasses();
  }

  @Test
  @DisplayName("The sink's top package only implements Spark's interfaces")
  void onlySparksInterfacesAtTheTop() {
    RULES.onlySparksInterfacesAtTheTop();
  }

  @Test
  @DisplayName("Reading and writing do not use each other's packages of the engine")
  void readingAndWritingAreApart() {
    String[] writing =
        Stream.of("admission", "sender", "deliver", "slot", "qwp.encode")
            .map(name -> "org.questdbsf." + name + "..")
            .toArray(String[]::new);
    noClasses()
        .that()
        .resideInAPackage(TOP + ".read")
        .should()
        .dependOnClassesThat()
        .resideInAnyPackage(writing)
        .check(SINK);
    noClasses()
        .that()
        .resideOutsideOfPackages(TOP + ".read", TOP + ".catalog")
        .should()
        .dependOnClassesThat()
        .resideInAPackage("org.questdbsf.read")
        .check(SINK);
  }

  @Test
  @DisplayName("Only internals uses Spark's internals or reflects, and nothing walks the stack")
  void internalsStayInOnePackage() {
    String internal =
        "java.lang.(reflect|invoke)\\..*|org.apache.spark.(internal|rdd|sql.(catalyst|execution|internal))\\..*";
    // The rows, exceptions and marker that Spark's public interfaces make a connector use.
    String ofInterfaces =
        ".*(Row|SpecializedGetters|ArrayData|MapData|Exception|SupportsStreamingUpdateAsAppend)";
    noClasses()
        .that()
        .resideOutsideOfPackage(TOP + ".internals..")
        .should()
        .dependOnClassesThat()
        .haveNameMatching("(?!" + ofInterfaces + "$)(" + internal + ")")
        .check(SINK);
    noClasses().should().dependOnClassesThat().belongToAnyOf(StackWalker.class).check(SINK);
  }

  @Test
  @DisplayName("The driver's state uses no lock, thread, clock or class of Spark")
  void theStateIsPure() {
    noClasses()
        .that()
        .resideInAPackage(TOP + ".state")
        .should()
        .dependOnClassesThat()
        .haveNameMatching(
            "org.apache.*|java.util.concurrent.(?!TimeUnit).*|.*\\.(Threads?|Clock|EngineContext|TaskSlots|StreamChecks)")
        .check(SINK);
    ArchRuleDefinition.noMethods()
        .that()
        .areDeclaredInClassesThat()
        .resideInAPackage(TOP + ".state")
        .should()
        .haveModifier(JavaModifier.SYNCHRONIZED)
        .check(SINK);
  }

  @Test
  @DisplayName("Options do not depend on Spark")
  void optionsDoNotUseSpark() {
    RULES.optionsDoNotUseSpark();
  }

  @Test
  @DisplayName("Senders, slots and budgets of the engine are held by lanes only")
  void onlyLanesHoldSenders() {
    RULES.onlyLanesHoldSenders();
  }

  @Test
  @DisplayName("The sink reads the time and sleeps only through a Clock")
  void clock() {
    RULES.clock();
  }

  @Test
  @DisplayName("Static fields are constants; mutable state belongs to a context")
  void constants() {
    RULES.constants();
  }
}

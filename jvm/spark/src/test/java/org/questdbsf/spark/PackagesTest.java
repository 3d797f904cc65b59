package org.questdbsf.spark;

import static com.tngtech.archunit.base.DescribedPredicate.describe;
import static com.tngtech.archunit.lang.syntax.ArchRuleDefinition.noClasses;

import com.tngtech.archunit.core.domain.JavaClass;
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

  /** A pattern for the packages that may use Spark's internals. */
  static final String USE_INTERNALS =
      "org.questdbsf.spark.(internals(.ui)?|query|extension|[a-z]+.catalyst)";

  /** Packages from the lowest to the highest, and which packages each uses. */
  private static final String PACKAGES =
      """
      error
      options
      internals           options
      deadletter          internals options
      internals.ui        internals
      query               internals
      report              internals
      losses              deadletter report
      read.catalyst       internals options query
      write.plan          deadletter options
      catalog.catalyst    internals options query read.catalyst
      checks.views        losses
      merge.catalyst      internals options query read.catalyst write.plan
      overwrite.catalyst  internals options query read.catalyst
      read                internals options query read.catalyst report
      store.driver        losses report
      write.encode        internals options write.plan
      write.history       losses
      write.rowid         internals options query report write.plan
      write.keys          internals options write.plan write.rowid
      write.start         deadletter internals options query report write.plan
      advice              write.encode write.plan
      catalog.table       catalog.catalyst internals options read report write.plan write.rowid write.start
      command             catalog.catalyst internals internals.ui options query report write.plan write.start
      extension           catalog.catalyst internals merge.catalyst options overwrite.catalyst query read.catalyst
      json                options write.encode write.plan
      monitor.state       deadletter losses options report store.driver write.plan
      staged              internals query report write.start
      deadletter.executor deadletter json options report write.encode write.plan
      json.frame          error internals json options write.encode write.plan
      losses.repair       deadletter internals json losses options query read.catalyst report write.plan write.rowid
      monitor.watch       internals monitor.state report write.plan
      sql                 catalog.table internals options read report
      monitor             checks.views deadletter error internals internals.ui losses monitor.state monitor.watch options query report staged write.history write.plan write.start
      parse               error json.frame options write.plan
      write.lane          deadletter.executor options report write.encode write.plan write.rowid write.keys
      driver              command monitor options report
      monitor.executor    options report write.lane write.plan
      monitor.ui          internals internals.ui monitor monitor.state options report
      overwrite           catalog.table error internals monitor monitor.state monitor.ui options overwrite.catalyst read read.catalyst staged write.plan
      write.pool          deadletter.executor monitor.executor options report write.lane write.plan
      write.task          deadletter.executor error internals json monitor.watch options query report write.encode write.lane write.plan write.pool write.rowid write.start write.keys
      deadletter.write    deadletter.executor error json report write.encode write.plan write.pool write.task
      json.write          json options write.encode write.plan write.rowid write.task
      write.gather        internals monitor options query report write.plan write.task
      write.commit        deadletter error internals monitor monitor.executor monitor.watch options report write.gather write.history write.lane write.plan write.pool write.task
      write               deadletter deadletter.executor deadletter.write error internals json json.write losses monitor monitor.executor monitor.state monitor.ui monitor.watch options overwrite query read report staged write.commit write.encode write.gather write.lane write.plan write.pool write.rowid write.start write.task write.keys
      advice.statement    error internals options read.catalyst write write.plan write.start
      checks              deadletter.write json monitor monitor.state monitor.watch options report write write.commit write.plan write.task
      store               checks deadletter.executor monitor.executor options report write.lane write.plan write.pool
      wiring              advice checks store write write.encode write.plan write.pool
      merge               catalog.table error internals merge.catalyst options overwrite query read staged wiring write
      catalog             advice.statement catalog.catalyst catalog.table error internals merge merge.catalyst monitor options overwrite overwrite.catalyst query read read.catalyst report staged wiring write write.plan write.rowid write.start write.task
      top                 advice.statement catalog catalog.catalyst catalog.table error extension internals monitor monitor.executor options query read read.catalyst report store wiring write write.pool write.start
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
  @DisplayName("The default write imports neither store-and-forward, nor advice, nor the checks")
  void theDefaultWriteTakesInterfaces() {
    RULES.theDefaultWriteTakesInterfaces();
  }

  @Test
  @DisplayName("There are no cycles among packages of the sink")
  void noCycles() {
    RULES.noCycles();
  }

  @Test
  @DisplayName("There are no cycles among the classes that run the lanes")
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
        .resideInAPackage(TOP + ".read..")
        .should()
        .dependOnClassesThat()
        .resideInAnyPackage(writing)
        .check(SINK);
    noClasses()
        .that()
        .resideOutsideOfPackages(
            TOP + ".read", TOP + ".catalog..", TOP + ".overwrite", TOP + ".merge")
        .should()
        .dependOnClassesThat()
        .resideInAPackage("org.questdbsf.read")
        .check(SINK);
  }

  @Test
  @DisplayName("Few packages use Spark's internals or reflect, and nothing walks the stack")
  void internalsStayInTheirPackages() {
    String internal =
        "java.lang.(reflect|invoke)\\..*|org.apache.spark.(internal|rdd|sql.(catalyst|execution|internal))\\..*";
    // The rows, exceptions and marker that Spark's public interfaces make a connector use.
    String ofInterfaces =
        ".*(Row|SpecializedGetters|ArrayData|MapData|Exception|SupportsStreamingUpdateAsAppend)";
    noClasses()
        .that(
            describe("are elsewhere", (JavaClass c) -> !c.getPackageName().matches(USE_INTERNALS)))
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
        .resideInAnyPackage(TOP + ".monitor.state", TOP + ".store.driver")
        .should()
        .dependOnClassesThat()
        .haveNameMatching(
            "org.apache.*|java.util.concurrent.(?!TimeUnit).*|.*\\.(Threads?|Clock|EngineContext|TaskSlots|StreamChecks)")
        .check(SINK);
    ArchRuleDefinition.noMethods()
        .that()
        .areDeclaredInClassesThat()
        .resideInAnyPackage(TOP + ".monitor.state", TOP + ".store.driver")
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

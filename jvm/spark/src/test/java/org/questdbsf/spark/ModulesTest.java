package org.questdbsf.spark;

import static com.tngtech.archunit.core.domain.JavaClass.Predicates.resideInAPackage;
import static com.tngtech.archunit.core.domain.JavaClass.Predicates.resideOutsideOfPackage;
import static com.tngtech.archunit.library.dependencies.SlicesRuleDefinition.slices;
import static org.junit.jupiter.api.Assertions.assertEquals;

import com.tngtech.archunit.core.domain.Dependency;
import com.tngtech.archunit.core.domain.JavaClass;
import com.tngtech.archunit.core.domain.JavaClasses;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.questdbsf.fixture.RuntimeRules;
import org.questdbsf.read.ReadPlan;
import org.questdbsf.sender.Sender;
import org.questdbsf.spark.write.SfTable;

/** Checks the borders between the modules. The build already keeps them in their order. */
class ModulesTest {
  private static final String ROOT = "org.questdbsf.";

  /** What every module may use of the engine: errors, settings, and SQL about tables. */
  private static final String COMMON =
      "error runtime config net net.sql metadata convert qwp qwp.result ";

  /** A capital names a single class, whose package is otherwise closed. */
  private static final String ENGINE_FOR_SPARK =
      COMMON
          + "sender status reject order orphan admission check message qwp.encode slot.dir "
          + "slot.log.SegmentBudget deliver.OutageClock target.SlotTarget "
          + "qwp.frame replay.Transaction slot.io.ScratchFile";

  private static final String ENGINE_FOR_TABLES =
      COMMON
          + "lexer net.query qwp.encode qwp.frame.FrameHash replay sender deadletter.ReplayStaging";
  private static final String TABLES_FOR_SPARK =
      "audit exact filter read statement views staged staged.request server.RowFilter"
          + " server.TimeRanges staged.rows.Committed staged.rows.Numbering"
          + " staged.rows.EqualKeys staged.commit.TableCreation staged.recovery.SwapRecovery"
          + " staged.recovery.UnfinishedRewrite staged.ending.Rollback staged.ending.StagedFailure"
          + " staged.ending.TargetState staged.insert.StagedRows";

  private static final JavaClasses ENGINE = ProductClasses.ofModules(Sender.class);
  private static final JavaClasses TABLES = ProductClasses.ofModules(ReadPlan.class);
  private static final JavaClasses SPARK = ProductClasses.ofModules(SfTable.class);

  @Test
  void sparkUsesWhatTheEngineOffersIt() {
    assertUses(ENGINE_FOR_SPARK, SPARK, ENGINE);
  }

  @Test
  void sparkUsesWhatTheTablesOfferIt() {
    assertUses(TABLES_FOR_SPARK, SPARK, TABLES);
  }

  @Test
  void theTablesUseWhatTheEngineOffersThem() {
    // The trials of `questdb-sf verify` run all parts of the product.
    assertUses(ENGINE_FOR_TABLES, TABLES.that(resideOutsideOfPackage("..verify..")), ENGINE);
  }

  @Test
  void readsOnlyWatchStagedWrites() {
    assertUses(
        "staged.recovery.RewriteWatch",
        TABLES.that(resideInAPackage("..read")),
        TABLES.that(resideInAPackage("..staged..")));
    assertUses(
        "", TABLES.that(resideInAPackage("..staged..")), TABLES.that(resideInAPackage("..read")));
    slices().matching(ROOT + "(**)").should().beFreeOfCycles().check(TABLES);
  }

  @Test
  void theTablesLeaveTimeAndStateToTheRuntime() {
    RuntimeRules.clock(ROOT + "runtime").check(TABLES);
    RuntimeRules.constants(ROOT + "runtime").check(TABLES);
  }

  @Test
  void noTwoClassesShareAName() {
    Map<String, List<String>> byName = new TreeMap<>();
    Stream.of(ENGINE, TABLES, SPARK)
        .flatMap(JavaClasses::stream)
        .filter(c -> c.isTopLevelClass() && !c.getSimpleName().equals("package-info"))
        .forEach(c ->
            byName.computeIfAbsent(c.getSimpleName(), n -> new ArrayList<>()).add(c.getName()));
    assertEquals(List.of(), byName.values().stream().filter(same -> same.size() > 1).toList());
  }

  /** All that is used must be offered, and all that is offered must be used. */
  private static void assertUses(String offers, JavaClasses user, JavaClasses module) {
    Set<String> offered = new TreeSet<>(List.of(offers.split(" ")));
    offered.remove("");
    Set<String> used = new TreeSet<>();
    user.stream()
        .flatMap(c -> c.getDirectDependenciesFromSelf().stream())
        .map(Dependency::getTargetClass)
        .filter(c -> module.contain(c.getName()))
        .filter(c -> c.getPackageName().startsWith(ROOT)) // the root has only annotations
        .forEach(c -> used.add(offered.contains(packageOf(c)) ? packageOf(c) : nameOf(c)));
    assertEquals(offered, used);
  }

  private static String packageOf(JavaClass c) {
    return c.getPackageName().substring(ROOT.length());
  }

  private static String nameOf(JavaClass c) {
    return c.getName().substring(ROOT.length()).replaceFirst("\\$.*", "");
  }
}

package org.questdbsf.spark;

import static com.tngtech.archunit.base.DescribedPredicate.describe;
import static com.tngtech.archunit.lang.syntax.ArchRuleDefinition.classes;
import static com.tngtech.archunit.lang.syntax.ArchRuleDefinition.noClasses;
import static com.tngtech.archunit.library.dependencies.SlicesRuleDefinition.slices;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.tngtech.archunit.base.DescribedPredicate;
import com.tngtech.archunit.core.domain.JavaClass;
import com.tngtech.archunit.core.domain.JavaClasses;
import com.tngtech.archunit.library.dependencies.SliceAssignment;
import com.tngtech.archunit.library.dependencies.SliceIdentifier;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import org.questdbsf.fixture.RuntimeRules;

/**
 * The sink's package rules. Each method checks one rule and throws {@link AssertionError} on a
 * violation. {@link PackagesTest} describes them.
 */
final class SinkRules {
  private static final String RUNTIME = "org.questdbsf.runtime";

  private final String top;
  private final String parent;
  private final JavaClasses classes;
  private final Map<String, Set<String>> mayUse = new LinkedHashMap<>();

  /**
   * @param top the top package
   * @param packages a line for each, from the lowest to the highest: its name, and the packages it
   *     uses
   */
  SinkRules(String top, String packages, JavaClasses classes) {
    this.top = top;
    this.parent = top.substring(0, top.lastIndexOf('.'));
    this.classes = classes;
    packages
        .lines()
        .map(line -> List.of(line.trim().split("\\s+")))
        .forEach(words -> {
          Set<String> known = Set.copyOf(words.subList(1, words.size()));
          assertTrue(mayUse.keySet().containsAll(known), words + ": only packages below");
          mayUse.put(words.get(0), known);
        });
  }

  void dependenciesMatchTheList() {
    Map<String, Set<String>> uses = new TreeMap<>();
    for (JavaClass c : classes) {
      Set<String> others = uses.computeIfAbsent(packageOf(c), name -> new TreeSet<>());
      c.getDirectDependenciesFromSelf().stream()
          .map(dependency -> dependency.getTargetClass())
          .filter(target -> target.getPackageName().startsWith(top))
          .map(this::packageOf)
          .filter(other -> !other.equals(packageOf(c)))
          .forEach(others::add);
    }
    assertEquals(text(mayUse), text(uses));
  }

  void noCycles() {
    slices().matching(parent + ".(**)").should().beFreeOfCycles().check(classes);
  }

  void theDefaultWriteTakesInterfaces() {
    noClasses()
        .that()
        .resideInAPackage(top + ".write..")
        .should()
        .dependOnClassesThat()
        .resideInAnyPackage(top + ".store..", top + ".advice..", top + ".checks..")
        .check(classes);
  }

  /** A pattern for the packages that run the lanes of an executor. */
  private String lanes() {
    return Pattern.quote(top) + "\\.(write\\.(lane|pool)|monitor\\.executor|store)";
  }

  void noCyclesAmongLaneClasses() {
    slices().assignedFrom(new LaneClasses()).should().beFreeOfCycles().check(classes);
  }

  /** One slice for each top-level class that runs the lanes, with its nested classes. */
  private final class LaneClasses implements SliceAssignment {
    @Override
    public SliceIdentifier getIdentifierOf(JavaClass c) {
      return c.getPackageName().matches(lanes())
          ? SliceIdentifier.of(c.getName().replaceFirst("\\$.*", ""))
          : SliceIdentifier.ignore();
    }

    @Override
    public String getDescription() {
      return "the classes of lane";
    }
  }

  void onlySparksInterfacesAtTheTop() {
    classes()
        .that()
        .resideInAPackage(top)
        .and()
        .areTopLevelClasses()
        .and()
        .doNotHaveSimpleName("package-info")
        .should()
        .beAssignableTo(ofSpark())
        .check(classes);
  }

  private static DescribedPredicate<JavaClass> ofSpark() {
    return JavaClass.Predicates.resideInAPackage("org.apache.spark..");
  }

  void optionsDoNotUseSpark() {
    noClasses()
        .that()
        .resideInAPackage(top + ".options")
        .should()
        .dependOnClassesThat(ofSpark())
        .check(classes);
  }

  void onlyLanesHoldSenders() {
    noClasses()
        .that(describe("run no lanes", (JavaClass c) -> !c.getPackageName().matches(lanes())))
        .and()
        .resideOutsideOfPackages(top + ".write.commit", top + ".deadletter.executor")
        .should()
        .dependOnClassesThat()
        .haveNameMatching("org\\.questdbsf\\..*\\.(Sender|SenderBuilder|Slot|SegmentBudget)")
        .check(classes);
  }

  void clock() {
    RuntimeRules.clock(RUNTIME).check(classes);
  }

  void constants() {
    RuntimeRules.constants(RUNTIME).check(classes);
  }

  private String packageOf(JavaClass c) {
    return c.getPackageName().equals(top) ? "top" : c.getPackageName().substring(top.length() + 1);
  }

  private static String text(Map<String, Set<String>> packages) {
    return new TreeMap<>(packages)
        .entrySet().stream()
            .map(entry -> entry.getKey() + ": " + String.join(" ", new TreeSet<>(entry.getValue())))
            .collect(Collectors.joining("\n"));
  }
}

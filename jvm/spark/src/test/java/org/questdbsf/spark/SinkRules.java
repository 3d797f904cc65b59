package org.questdbsf.spark;

import static com.tngtech.archunit.lang.syntax.ArchRuleDefinition.classes;
import static com.tngtech.archunit.lang.syntax.ArchRuleDefinition.noClasses;
import static com.tngtech.archunit.library.dependencies.SlicesRuleDefinition.slices;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.tngtech.archunit.base.DescribedPredicate;
import com.tngtech.archunit.core.domain.JavaClass;
import com.tngtech.archunit.core.domain.JavaClasses;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.Collectors;
import org.questdbsf.fixture.RuntimeRules;

/**
 * The sink's room rules. Each method checks one rule and throws {@link AssertionError} on a
 * violation. {@link RoomsTest} describes them.
 */
final class SinkRules {
  private static final String RUNTIME = "org.questdbsf.runtime";

  private final String top;
  private final String parent;
  private final JavaClasses classes;
  private final int mostClasses;
  private final Map<String, Set<String>> mayKnow = new LinkedHashMap<>();

  /**
   * @param top package of the rooms
   * @param rooms a line for each, from the lowest to the highest: its name, and the rooms it knows
   * @param mostClasses of a room
   */
  SinkRules(String top, String rooms, int mostClasses, JavaClasses classes) {
    this.top = top;
    this.parent = top.substring(0, top.lastIndexOf('.'));
    this.classes = classes;
    this.mostClasses = mostClasses;
    rooms
        .lines()
        .map(line -> List.of(line.trim().split("\\s+")))
        .forEach(
            words -> {
              Set<String> known = Set.copyOf(words.subList(1, words.size()));
              assertTrue(mayKnow.keySet().containsAll(known), words + ": only rooms below");
              mayKnow.put(words.get(0), known);
            });
  }

  void roomsKnowWhatTheListSays() {
    Map<String, Set<String>> knows = new TreeMap<>();
    for (JavaClass c : classes) {
      Set<String> others = knows.computeIfAbsent(room(c), name -> new TreeSet<>());
      c.getDirectDependenciesFromSelf().stream()
          .map(dependency -> dependency.getTargetClass())
          .filter(target -> target.getPackageName().startsWith(top))
          .map(this::room)
          .filter(other -> !other.equals(room(c)))
          .forEach(others::add);
    }
    assertEquals(text(mayKnow), text(knows));
  }

  void noCycles() {
    slices().matching(parent + ".(**)").should().beFreeOfCycles().check(classes);
  }

  void onlySparksInterfacesAtTheTop() {
    classes()
        .that()
        .resideInAPackage(top)
        .and()
        .areTopLevelClasses()
        .and()
        .doNotHaveSimpleName("package-info")
        .and()
        .areNotAnnotatedWith(Deprecated.class) // old names of types that have moved
        .should()
        .beAssignableTo(ofSpark())
        .check(classes);
  }

  private static DescribedPredicate<JavaClass> ofSpark() {
    return JavaClass.Predicates.resideInAPackage("org.apache.spark..");
  }

  void optionsKnowNoSpark() {
    noClasses()
        .that()
        .resideInAPackage(top + ".options")
        .should()
        .dependOnClassesThat(ofSpark())
        .check(classes);
  }

  void onlyLanesHoldSenders() {
    noClasses()
        .that()
        .resideOutsideOfPackage(top + ".lane")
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

  void roomsAreSmall() {
    Map<String, Long> sizes =
        classes.stream()
            .filter(JavaClass::isTopLevelClass)
            .filter(c -> !c.getSimpleName().equals("package-info"))
            .collect(Collectors.groupingBy(this::room, TreeMap::new, Collectors.counting()));
    assertEquals(mayKnow.keySet(), sizes.keySet());
    sizes.forEach((room, n) -> assertTrue(n <= mostClasses, () -> room + " has " + n));
  }

  private String room(JavaClass c) {
    return c.getPackageName().equals(top) ? "top" : c.getPackageName().substring(top.length() + 1);
  }

  private static String text(Map<String, Set<String>> rooms) {
    return new TreeMap<>(rooms)
        .entrySet().stream()
            .map(room -> room.getKey() + ": " + String.join(" ", new TreeSet<>(room.getValue())))
            .collect(Collectors.joining("\n"));
  }
}

package org.questdbsf;

import static com.tngtech.archunit.base.DescribedPredicate.describe;
import static com.tngtech.archunit.lang.syntax.ArchRuleDefinition.noClasses;
import static com.tngtech.archunit.library.dependencies.SlicesRuleDefinition.slices;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.tngtech.archunit.base.DescribedPredicate;
import com.tngtech.archunit.core.domain.Dependency;
import com.tngtech.archunit.core.domain.JavaClass;
import com.tngtech.archunit.core.domain.JavaClasses;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Collectors;
import org.questdbsf.fixture.RuntimeRules;

/**
 * The engine's package rules. Each method checks one rule and throws {@link AssertionError} on a
 * violation. {@link PackagesTest} describes them.
 */
final class PackageRules {
  private final String root;
  private final JavaClasses classes;
  private final Map<String, Set<String>> mayKnow = new LinkedHashMap<>();

  /**
   * @param root the package that contains all others
   * @param packages a line for each, from the lowest to the highest: its name, and the packages it
   *     knows
   */
  PackageRules(String root, String packages, JavaClasses classes) {
    this.root = root;
    this.classes = classes;
    packages
        .lines()
        .map(line -> List.of(line.trim().split("\\s+")))
        .forEach(words -> {
          Set<String> known = Set.copyOf(words.subList(1, words.size()));
          assertTrue(mayKnow.keySet().containsAll(known), words + ": only packages below");
          mayKnow.put(words.get(0), known);
        });
  }

  void packagesAreThoseOfTheList() {
    Set<String> packages = classes.stream().map(this::packageOf).collect(Collectors.toSet());
    assertEquals(new TreeSet<>(mayKnow.keySet()), new TreeSet<>(packages));
  }

  void dependenciesAreThoseOfTheList() {
    Set<String> unlisted = new TreeSet<>();
    for (JavaClass c : classes) {
      for (Dependency dependency : c.getDirectDependenciesFromSelf()) {
        JavaClass target = dependency.getTargetClass();
        boolean ours = target.getPackageName().startsWith(root + ".");
        if (ours
            && !packageOf(target).equals(packageOf(c))
            && !mayKnow.getOrDefault(packageOf(c), Set.of()).contains(packageOf(target))) {
          unlisted.add(c.getName() + " knows " + target.getName());
        }
      }
    }
    assertEquals("", String.join("\n", unlisted));
  }

  void noCycles() {
    slices().matching(root + ".(**)").should().beFreeOfCycles().check(classes);
  }

  void noSpark() {
    noClasses()
        .should()
        .dependOnClassesThat()
        .resideInAnyPackage("org.apache.spark..", "scala..", root + ".spark..")
        .check(classes);
  }

  void netty() {
    noClasses()
        .that()
        .resideOutsideOfPackages(root + ".net..", root + ".deliver")
        .should()
        .dependOnClassesThat()
        .resideInAPackage("io.netty..")
        .check(classes);
  }

  void nettyInDeliver() {
    noClasses()
        .that()
        .resideInAPackage(root + ".deliver")
        .should()
        .dependOnClassesThat(nettyButBuffers())
        .check(classes);
  }

  private static DescribedPredicate<JavaClass> nettyButBuffers() {
    return describe(
        "are of Netty and no buffers",
        c ->
            c.getPackageName().startsWith("io.netty.")
                && !c.getPackageName().equals("io.netty.buffer"));
  }

  void jna() {
    noClasses()
        .that()
        .resideOutsideOfPackage(root + ".slot.io")
        .should()
        .dependOnClassesThat()
        .resideInAPackage("com.sun.jna..")
        .check(classes);
  }

  void files() {
    noClasses()
        .that()
        .resideInAPackage(root + ".slot..")
        .and()
        .resideOutsideOfPackage(root + ".slot.io")
        .should()
        .dependOnClassesThat()
        .haveNameMatching(
            "java\\.nio\\.file\\.Files|java\\.nio\\.channels\\..*|java\\.io\\.(File.*Stream|RandomAccessFile)")
        .check(classes);
  }

  void clock() {
    RuntimeRules.clock(root + ".runtime").check(classes);
  }

  void constants() {
    RuntimeRules.constants(root + ".runtime").check(classes);
  }

  private String packageOf(JavaClass c) {
    return c.getPackageName().substring(root.length() + 1);
  }
}

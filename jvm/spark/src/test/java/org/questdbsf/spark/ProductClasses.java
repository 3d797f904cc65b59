package org.questdbsf.spark;

import static com.tngtech.archunit.base.DescribedPredicate.describe;

import com.tngtech.archunit.core.domain.JavaClasses;
import com.tngtech.archunit.core.importer.ClassFileImporter;
import java.net.URI;
import java.net.URL;
import java.util.List;
import java.util.stream.Stream;
import org.questdbsf.read.ReadPlan;
import org.questdbsf.sender.Sender;

/** The product's classes for ArchUnit. Tests share one import, because an import takes seconds. */
final class ProductClasses {
  private static final JavaClasses ALL =
      new ClassFileImporter().importUrls(locations(Sender.class, ReadPlan.class, SfPlugin.class));

  private ProductClasses() {}

  /** All classes of the modules that contain these members. */
  static JavaClasses ofModules(Class<?>... members) {
    List<String> paths =
        locations(members).stream().map(url -> URI.create(url.toString()).getPath()).toList();
    return ALL.that(
        describe(
            "are in " + paths,
            c ->
                paths.stream()
                    .anyMatch(
                        c.getSource().orElseThrow().getUri().getSchemeSpecificPart()::contains)));
  }

  private static List<URL> locations(Class<?>... members) {
    return Stream.of(members)
        .map(c -> c.getProtectionDomain().getCodeSource().getLocation())
        .toList();
  }
}

package org.questdbsf.spark;

import static org.junit.jupiter.api.Assertions.assertEquals;

import com.tngtech.archunit.core.domain.JavaClass;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.questdbsf.Internal;

/** A type is internal unless it is marked stable, so a new type is never a promise by accident. */
class PublicApiTest {
  @Test
  void everyPackageIsMarkedInternal() {
    List<String> unmarked =
        PublicApi.LIBRARY.stream()
            .filter(c -> !c.getPackage().isAnnotatedWith(Internal.class))
            .map(JavaClass::getPackageName)
            .distinct()
            .sorted()
            .toList();
    assertEquals(
        List.of(Internal.class.getPackageName()),
        unmarked,
        "Put @org.questdbsf.Internal into the package-info.java of each new package");
  }
}

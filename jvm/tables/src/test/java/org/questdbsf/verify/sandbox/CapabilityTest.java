package org.questdbsf.verify.sandbox;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class CapabilityTest {
  private static final List<Capability> OPTIONAL =
      List.of(Capability.COVERING_INDEXES, Capability.SKIP_KEYS, Capability.MINUTE_PARTITIONS);

  @ParameterizedTest
  @CsvSource({
    "unknown [DEVELOPMENT], 1a2b, ''",
    "QuestDB Enterprise [DEVELOPMENT], 1a2b, ''",
    "QuestDB 10.1.0, 1a2b, COVERING_INDEXES",
    "QuestDB 10.2.0, 1a2b, COVERING_INDEXES SKIP_KEYS",
    "QuestDB 10.2.0, imitated, ''",
    "QuestDB 10.3.0-SNAPSHOT, 1a2b, COVERING_INDEXES SKIP_KEYS",
    "QuestDB 10.3.0, 1a2b, COVERING_INDEXES SKIP_KEYS MINUTE_PARTITIONS",
    "QuestDB 10.3.1-SNAPSHOT, 1a2b, COVERING_INDEXES SKIP_KEYS MINUTE_PARTITIONS",
    "QuestDB 10.10.0, 1a2b, COVERING_INDEXES SKIP_KEYS MINUTE_PARTITIONS",
    "QuestDB 11.0.0, 1a2b, COVERING_INDEXES SKIP_KEYS MINUTE_PARTITIONS",
    "QuestDB Enterprise 4.1.0, 1a2b, COVERING_INDEXES",
    "QuestDB Enterprise 4.2.1, 1a2b, COVERING_INDEXES SKIP_KEYS",
    "QuestDB Enterprise 4.2.2, 1a2b, COVERING_INDEXES SKIP_KEYS MINUTE_PARTITIONS"
  })
  void aReleaseMustSupportWhatItIsKnownToHave(String release, String commit, String required) {
    // The hyphen in the JDK's version must not make it a development build.
    String build =
        "Build Information: %s, JDK 25.0.1-ea, Commit Hash %s".formatted(release, commit);
    Stream<Capability> found = OPTIONAL.stream().filter(one -> one.isRequiredOf(build));
    assertEquals(required, found.map(Capability::name).collect(Collectors.joining(" ")));
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      quoteCharacter = '"',
      textBlock =
          """
          true  | 'NONE', 'HOUR', 'DAY', 'WEEK', 'MONTH' or 'YEAR' expected
          true  | expected 'upsert'
          true  | unexpected token [TYPE]
          false | Could not create table, [28]: No space left
          false | table busy [reason=insert]
          false | table already exists
          false | unexpected error in the writer
          """)
  void onlyTheParsersErrorsShowAMissingFeature(boolean missing, String error) {
    assertEquals(missing, Capability.isUnknownSyntax(error));
  }
}

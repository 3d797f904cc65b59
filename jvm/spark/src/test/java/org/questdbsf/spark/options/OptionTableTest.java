package org.questdbsf.spark.options;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertSame;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.questdbsf.config.ConnectKey;
import org.questdbsf.config.Option;
import org.questdbsf.config.Use;

class OptionTableTest {
  private static final SfOptions STREAM =
      SfOptions.of(
          Map.of(
              "addr", "h:1",
              "table", "t",
              "symbols", "city",
              "json_column", "value",
              "json_schema", "city STRING",
              "exactly_once", "on",
              "nulls_byte", "zero",
              "on_row_error", "dead_letter",
              "dead_letter_dir", "/letters"));

  @Test
  void eachNameAndAliasFindsOneOption() {
    for (Option option : OptionTable.all()) {
      Stream.concat(Stream.of(option.key()), option.aliases().stream())
          .forEach(name -> assertSame(option, OptionTable.named(name).orElseThrow(), name));
      assertTrue(option.doc().endsWith("."), option.key());
    }
    for (ConnectKey key : ConnectKey.values()) {
      assertEquals(key.aliases(), OptionTable.named(key.key()).orElseThrow().aliases());
    }
  }

  @Test
  void anOperationGetsOnlyTheOptionsThatAreDeclaredForIt() {
    assertSet("addr table", STREAM.only(Use.READ));
    assertSet("addr table nulls_byte", STREAM.only(Use.MERGE));
    assertSet("addr table on_row_error dead_letter_dir", STREAM.only(Use.REPAIR_COPY));
    String ofRepair = "addr table symbols nulls_byte on_row_error dead_letter_dir";
    assertSet(ofRepair + " json_column json_schema", STREAM.only(Use.REPAIR));
    assertSet(ofRepair, STREAM.only(Use.REPAIR).withoutJson());
  }

  @Test
  void theCopyOfARepairTakesItsOptionsFromTheRepair() {
    for (Option option : OptionTable.all()) {
      assertTrue(!option.appliesTo(Use.REPAIR_COPY) || option.appliesTo(Use.REPAIR), option.key());
    }
  }

  /** A repair passes the connect string on whole, and can remove only an {@link SfOption}. */
  @Test
  void aKeyWithoutAnOptionAppliesToEveryWriteOrToNone() {
    List<Set<Use>> possible = List.of(Use.SENDER_ONLY, Use.EVERY_WRITE, Use.EVERYWHERE);
    for (Option option : OptionTable.all()) {
      assertTrue(!(option instanceof ConnectKey) || possible.contains(option.uses()), option.key());
    }
  }

  private static void assertSet(String keys, SfOptions options) {
    assertEquals(
        Set.of(keys.split(" ")),
        Stream.of(SfOption.values())
            .filter(options::isSet)
            .map(SfOption::key)
            .collect(Collectors.toSet()));
  }
}

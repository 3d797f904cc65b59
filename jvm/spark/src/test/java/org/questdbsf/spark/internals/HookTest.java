package org.questdbsf.spark.internals;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;

import java.lang.reflect.InvocationTargetException;
import java.util.ArrayList;
import java.util.List;
import org.apache.spark.sql.AnalysisException;
import org.apache.spark.sql.catalyst.util.DateTimeUtils;
import org.apache.spark.sql.types.DataType;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.questdbsf.error.ErrorCode;
import org.questdbsf.error.SfException;
import org.questdbsf.error.Warning;
import org.questdbsf.error.WarningCode;
import org.questdbsf.fixture.Warnings;
import org.questdbsf.spark.options.OptionRules;

class HookTest {
  @BeforeEach
  @AfterEach
  void forget() {
    HookWarnings.shared().clear();
  }

  private static List<Warning> warnings() {
    List<Warning> all = new ArrayList<>();
    HookWarnings.shared().announce(all::add);
    return all;
  }

  @Test
  void aFailedHookWarnsOnceAndQuotesNoSecret() {
    assertFalse(
        Hook.GATHER.run(() -> {
          throw new IllegalArgumentException("password=hunter2");
        }));
    assertFalse(
        Hook.GATHER.run(() -> {
          throw new NoSuchMethodError("copy");
        }));
    List<Warning> warnings = warnings();
    Warnings.assertOnly(warnings, WarningCode.SPARK_HOOK_FAILED, "IllegalArgumentException");
    assertFalse(warnings.get(0).message().contains("hunter2"));
  }

  @Test
  void interruptsRefusalsAndErrorsOfTheQueryPass() {
    assertThrows(
        InterruptedException.class,
        () ->
            Hook.STREAM.attempt(() -> {
              throw new InvocationTargetException(new InterruptedException());
            }));
    assertThrows(
        SfException.class,
        () ->
            Hook.PLAN.run(() -> {
              throw OptionRules.unsupported("refused");
            }));
    assertThrows(AnalysisException.class, () -> Hook.ROWS.attempt(() -> DataType.fromDDL("<")));
    assertEquals(List.of(), warnings());
  }

  @Test
  void aCheckThatCannotRunRefuses() {
    SfException refusal =
        assertThrows(
            SfException.class, () -> Hook.require("check", "", () -> Scala.call("", "gone")));
    assertEquals(ErrorCode.SPARK_UNSUPPORTED, refusal.code());
  }

  @Test
  void constructorsAndMethodsAreChosenByTheirArguments() throws Exception {
    assertEquals("a", Scala.construct(String.class, new StringBuilder("a")));
    assertEquals("b", Scala.construct(String.class, (Object) new char[] {'b'}));
    assertEquals(1, Scala.call("ab", "indexOf", "b"));
    assertEquals(1, Scala.call("ab", "indexOf", (int) 'b'));
  }

  @Test
  void zonesAreReadAsSparkReadsThem() {
    for (String id : List.of("+5:30", "-05:3", "GMT+1:0", "+01:02:03", "+8", "Etc/GMT+6", "PST")) {
      assertEquals(DateTimeUtils.getZoneId(id), Sessions.zoneOf(id), id);
    }
  }
}

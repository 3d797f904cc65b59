package org.questdbsf.staged.commit;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.util.EnumSet;
import java.util.List;
import java.util.Set;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.questdbsf.staged.commit.Plan.Aim;
import org.questdbsf.staged.commit.Plan.Fact;

class PlanTest {
  /** Each row has an aim, the facts that hold or do not hold, and the plan. Others are free. */
  private static final List<List<String>> CHOICES =
      """
      CREATE        !NAME_TAKEN                                       RENAME
      CREATE        NAME_TAKEN IF_NOT_EXISTS                          GIVE_WAY
      CREATE        NAME_TAKEN !IF_NOT_EXISTS MAY_USE_EXISTING        JOIN
      CREATE        NAME_TAKEN !IF_NOT_EXISTS !MAY_USE_EXISTING       REFUSE
      ADD_ROWS      HAS_NEW_ROWS                                      APPEND
      ADD_ROWS      !HAS_NEW_ROWS                                     NOTHING
      REPLACE_TIMES HAS_OLD_ROWS HAS_NEW_ROWS CAN_UPSERT              UPSERT
      REPLACE_TIMES HAS_OLD_ROWS HAS_NEW_ROWS !CAN_UPSERT !SHARES_PARTITIONS REMOVE_AND_INSERT
      REPLACE_TIMES HAS_OLD_ROWS HAS_NEW_ROWS !CAN_UPSERT SHARES_PARTITIONS  REWRITE
      REPLACE_TIMES HAS_OLD_ROWS !HAS_NEW_ROWS !SHARES_PARTITIONS     REMOVE_AND_INSERT
      REPLACE_TIMES HAS_OLD_ROWS !HAS_NEW_ROWS SHARES_PARTITIONS      REWRITE
      REPLACE_TIMES !HAS_OLD_ROWS HAS_NEW_ROWS                        FILL
      REPLACE_TIMES !HAS_OLD_ROWS !HAS_NEW_ROWS                       NOTHING
      REPLACE_ALL   HAS_OLD_ROWS HAS_NEW_ROWS CAN_UPSERT              UPSERT
      REPLACE_ALL   !CAN_UPSERT SWAP_LOSES_NOTHING                    SWAP
      REPLACE_ALL   CAN_UPSERT !HAS_OLD_ROWS SWAP_LOSES_NOTHING       SWAP
      REPLACE_ALL   CAN_UPSERT !HAS_NEW_ROWS SWAP_LOSES_NOTHING       SWAP
      REPLACE_ALL   !CAN_UPSERT !SWAP_LOSES_NOTHING                   BACK_UP_AND_REPLACE
      REPLACE_ALL   CAN_UPSERT !HAS_OLD_ROWS !SWAP_LOSES_NOTHING      BACK_UP_AND_REPLACE
      REPLACE_ALL   CAN_UPSERT !HAS_NEW_ROWS !SWAP_LOSES_NOTHING      BACK_UP_AND_REPLACE
      REDEFINE                                                        SWAP
      """
          .lines()
          .map(line -> List.of(line.split(" +")))
          .toList();

  private static boolean applies(List<String> row, Aim aim, Set<Fact> facts) {
    return row.get(0).equals(aim.name())
        && row.subList(1, row.size() - 1).stream()
            .allMatch(word ->
                word.startsWith("!") != facts.contains(Fact.valueOf(word.replace("!", ""))));
  }

  @Test
  void theTableHasThePlanForAllFacts() {
    Set<Plan> chosen = EnumSet.noneOf(Plan.class);
    for (Aim aim : Aim.values()) {
      for (int bits = 0; bits < 1 << Fact.values().length; bits++) {
        int mask = bits;
        Set<Fact> facts = EnumSet.noneOf(Fact.class);
        Stream.of(Fact.values()).filter(it -> (mask >> it.ordinal() & 1) == 1).forEach(facts::add);
        List<Plan> listed =
            CHOICES.stream()
                .filter(row -> applies(row, aim, facts))
                .map(row -> Plan.valueOf(row.get(row.size() - 1)))
                .distinct()
                .toList();
        assertEquals(listed, List.of(Plan.of(aim, facts)), aim + " " + facts);
        chosen.addAll(listed);
      }
    }
    assertEquals(EnumSet.allOf(Plan.class), chosen);
  }
}

package org.questdbsf.staged.commit;

import java.util.EnumSet;
import java.util.Set;
import org.questdbsf.staged.request.IfNameTaken;
import org.questdbsf.staged.request.Replaced;
import org.questdbsf.staged.request.StagedRequest;

/**
 * The ways to commit a staged write, which has collected its new rows in a temporary staging table
 * and must now move them to the user's table. {@link #of} chooses the way, and {@link
 * StagingCommit} or {@link OverwriteCommit} carries it out. The "replaced times" are the ranges of
 * the designated timestamp whose old rows must go.
 */
public enum Plan {
  /** There is no row to add, and none to remove. */
  NOTHING,
  /** The table does not exist, so the staging table is renamed to become it. */
  RENAME,
  /** Another writer has created the table, and this write ends with a warning. */
  GIVE_WAY,
  /** Another writer has created the table, and this write fails. */
  REFUSE,
  /** Another writer has created the table, and the plan is chosen again for that table. */
  JOIN,
  /** The rows are added, and none is removed. */
  APPEND,
  /** One transaction replaces each old row by its keys. */
  UPSERT,
  /** The replaced times are empty, so the rows are only inserted. */
  FILL,
  /** The partitions are removed, and the new rows, if any, are inserted. */
  REMOVE_AND_INSERT,
  /** As {@link #REMOVE_AND_INSERT}, but the partitions' other rows are inserted again too. */
  REWRITE,
  /** As {@link #REMOVE_AND_INSERT}, for all rows, which are first copied to a backup table. */
  BACK_UP_AND_REPLACE,
  /** The staging table takes the place of the table. No row is copied, but the old table ends. */
  SWAP;

  /** What the write is meant to do. */
  public enum Aim {
    CREATE,
    ADD_ROWS,
    REPLACE_TIMES,
    REPLACE_ALL,
    /** Replace all rows and the definition. */
    REDEFINE;

    /** The aim of a write that keeps the target's definition. */
    public static Aim of(StagedRequest request) {
      return request.isCreation() ? CREATE : of(request.replaced());
    }

    /** The aim of a write that brings its own definition. */
    public static Aim ofDefinition(StagedRequest request) {
      return request.isCreation() ? CREATE : REDEFINE;
    }

    static Aim of(Replaced rows) {
      if (rows instanceof Replaced.All) {
        return REPLACE_ALL;
      }
      return rows instanceof Replaced.None ? ADD_ROWS : REPLACE_TIMES;
    }
  }

  /** What is known of the table and the rows. A fact that is not in the set does not hold. */
  enum Fact {
    HAS_NEW_ROWS,
    /** The replaced times have rows. */
    HAS_OLD_ROWS,
    /** The old rows may share their partitions with rows that must stay. */
    SHARES_PARTITIONS,
    /** The table upserts, and the new rows have all keys of the old ones. */
    CAN_UPSERT,
    /**
     * The staging table has the table's definition, and the table has nothing that would end with
     * it, such as grants or live views.
     */
    SWAP_LOSES_NOTHING,
    /** The table that was to be created exists by now. */
    NAME_TAKEN,
    /** The statement accepts a table that exists. */
    IF_NOT_EXISTS,
    /** The statement may have been meant for a table that exists, as a {@code saveAsTable} is. */
    MAY_USE_EXISTING
  }

  static void addIf(Set<Fact> facts, Fact fact, boolean holds) {
    if (holds) {
      facts.add(fact);
    }
  }

  static Plan of(Aim aim, Set<Fact> facts) {
    return switch (aim) {
      case CREATE -> toCreate(facts);
      case ADD_ROWS -> facts.contains(Fact.HAS_NEW_ROWS) ? APPEND : NOTHING;
      case REPLACE_TIMES -> toReplaceTimes(facts);
      case REPLACE_ALL -> toReplaceAll(facts);
      case REDEFINE -> SWAP;
    };
  }

  /** RENAME if the new table has the target's name by now; otherwise how to treat the rival. */
  static Plan ofCreation(boolean wasRenamed, IfNameTaken ifTableExists) {
    Set<Fact> facts = EnumSet.noneOf(Fact.class);
    addIf(facts, Fact.NAME_TAKEN, !wasRenamed);
    addIf(facts, Fact.IF_NOT_EXISTS, ifTableExists == IfNameTaken.SKIP);
    addIf(facts, Fact.MAY_USE_EXISTING, ifTableExists != IfNameTaken.FAIL);
    return of(Aim.CREATE, facts);
  }

  private static Plan toCreate(Set<Fact> facts) {
    if (!facts.contains(Fact.NAME_TAKEN)) {
      return RENAME;
    }
    if (facts.contains(Fact.IF_NOT_EXISTS)) {
      return GIVE_WAY;
    }
    return facts.contains(Fact.MAY_USE_EXISTING) ? JOIN : REFUSE;
  }

  private static Plan toReplaceTimes(Set<Fact> facts) {
    if (choosesUpsert(facts)) {
      return UPSERT;
    }
    if (facts.contains(Fact.HAS_OLD_ROWS)) {
      return facts.contains(Fact.SHARES_PARTITIONS) ? REWRITE : REMOVE_AND_INSERT;
    }
    return facts.contains(Fact.HAS_NEW_ROWS) ? FILL : NOTHING;
  }

  private static Plan toReplaceAll(Set<Fact> facts) {
    if (choosesUpsert(facts)) {
      return UPSERT;
    }
    return facts.contains(Fact.SWAP_LOSES_NOTHING) ? SWAP : BACK_UP_AND_REPLACE;
  }

  private static boolean choosesUpsert(Set<Fact> facts) {
    return facts.contains(Fact.HAS_OLD_ROWS)
        && facts.contains(Fact.HAS_NEW_ROWS)
        && facts.contains(Fact.CAN_UPSERT);
  }
}

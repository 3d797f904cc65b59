package org.questdbsf.swap;

import java.nio.charset.StandardCharsets;
import java.util.Collection;
import java.util.List;
import java.util.Set;
import java.util.zip.CRC32;
import org.questdbsf.qwp.Names;

/**
 * The names of the tables in a swap. The staging table is called {@code <target>_staging_<id>}. The
 * id has six random hex digits and seven of a checksum, so that no table of a user is taken for a
 * staging table.
 */
public final class SwapNames {
  /** Part of every staging table's name. */
  public static final String STAGING = "_staging_";

  /** Follows the staging table's name, for the target from its rename until it is dropped. */
  public static final String OLD = "_old";

  /** Follows the staging table's name, for a filtered copy that is swapped in instead. */
  public static final String COPY = "_copy";

  /** A regular expression for the end of each name that the claim of a staged write can have. */
  public static final String CLAIM_PATTERN = "_(ready|kept|taken[_0-9]*)$";

  public static final int RANDOM_DIGITS = 6;
  private static final int ID_DIGITS = 13;

  /**
   * The longest name of a target that is used uncut. Even at four bytes a character, it fits the
   * server's limit for a name together with the suffixes.
   */
  private static final int NAME_CHARACTERS = 24;

  private static final int CHARACTERS_BEFORE_HASH = 22;

  private SwapNames() {}

  /** What precedes the id. A long name is cut, and its hash keeps it apart from similar names. */
  public static String prefix(String target) {
    if (target.codePointCount(0, target.length()) <= NAME_CHARACTERS) {
      return target + STAGING;
    }
    String start = target.substring(0, target.offsetByCodePoints(0, CHARACTERS_BEFORE_HASH));
    return "%s_%08x%s".formatted(start, Names.fold(target).hashCode(), STAGING);
  }

  /** Completes a prefix and the random digits to the name of a staging table. */
  public static String withChecksum(String start) {
    CRC32 checksum = new CRC32();
    checksum.update(Names.fold(start).getBytes(StandardCharsets.UTF_8));
    return "%s%07x".formatted(start, checksum.getValue() >>> 4); // 28 bits are seven digits
  }

  /** The staging names of the writes that made these tables, which have the target's prefix. */
  public static List<String> writes(String target, Collection<String> tables) {
    int idStart = prefix(target).length();
    return tables.stream()
        .filter(name -> name.length() >= idStart + ID_DIGITS)
        .map(name -> name.substring(0, idStart + ID_DIGITS))
        .filter(name -> name.equals(withChecksum(name.substring(0, idStart + RANDOM_DIGITS))))
        .distinct()
        .toList();
  }

  /** Whether a table has the name that a swap gives to its target. */
  public static boolean isOldTable(String target, String table) {
    String name = Names.fold(table);
    return writes(target, List.of(name)).stream().anyMatch(staging -> name.equals(staging + OLD));
  }

  /** Whether these tables show that a write has done its first rename, and not its second. */
  public static boolean isBetweenRenames(String staging, Set<String> tables) {
    boolean newRowsWait = tables.contains(staging) || tables.contains(staging + COPY);
    return tables.contains(staging + OLD) && newRowsWait;
  }
}

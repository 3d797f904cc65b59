package org.questdbsf.statement;

import java.util.Arrays;
import java.util.Locale;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import org.questdbsf.metadata.Sql;

/**
 * Makes the result of SHOW CREATE a statement that can be run. QuestDB prints the names of a
 * table's columns without quotes, also if they need them. A name has no comma and no parenthesis.
 */
final class Definition {
  private static final Set<String> RESERVED =
      Set.of(
          ("add align all alter and as asc attach batch between bypass cancel case cast column"
                  + " create desc detach disable distinct drop enable end except exists explain"
                  + " false from in insert intersect into like limit lock nan join not null on or"
                  + " order outer over partition rename resume sample select set squash table to"
                  + " true union unnest update upsert values where with within")
              .split(" "));

  private static final Pattern PLAIN = Pattern.compile("[\\p{L}_][\\p{L}\\p{N}_]*");

  /** A name may contain a type's name, so the last one on its line is the type. */
  private static final Pattern COLUMN =
      Pattern.compile(
          "(?md)(?<=^\\t)[^(,\\n]+(?= (BOOLEAN|BYTE|SHORT|CHAR|INT|LONG(128|256)?|FLOAT|DOUBLE|DATE"
              + "|TIMESTAMP(_NS)?|STRING|VARCHAR|SYMBOL|BINARY|UUID|IPv4|GEOHASH|DECIMAL)\\b)");

  private static final Pattern NAMES =
      Pattern.compile("(?<=\\) timestamp\\(| KEYS\\(| INCLUDE \\()[^)]+");

  private Definition() {}

  static String runnable(String printed) {
    String text = printed.strip();
    if (text.startsWith("CREATE TABLE ")) {
      text =
          COLUMN.matcher(text).replaceAll(name -> Matcher.quoteReplacement(quoted(name.group())));
      text =
          NAMES.matcher(text).replaceAll(list -> Matcher.quoteReplacement(allQuoted(list.group())));
    }
    return text.endsWith(";") ? text : text + ";";
  }

  private static String allQuoted(String list) {
    String separator = list.contains(", ") ? ", " : ",";
    return Arrays.stream(list.split(separator, -1))
        .map(Definition::quoted)
        .collect(Collectors.joining(separator));
  }

  private static String quoted(String name) {
    boolean isPlain =
        PLAIN.matcher(name).matches() && !RESERVED.contains(name.toLowerCase(Locale.ROOT));
    return isPlain || name.startsWith("\"") ? name : Sql.identifier(name);
  }
}

package org.questdbsf.spark.monitor.ui;

import java.util.ArrayList;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** Marks the commands in a verdict's advice, so that the reader sees where each one ends. */
final class Commands {
  private static final Pattern COMMAND =
      Pattern.compile(
          String.join(
              "|",
              "QDB_CLIENT_CONF=.*",
              "ALTER TABLE .*? RESUME WAL",
              "questdb-sf (?:doctor|dlq replay) .*?(?= on the executor|\\.$)",
              "questdb-sf check '.*?;'",
              "questdb-sf (?:check|manual|slots) \\S*\\w"));

  private Commands() {}

  static Html marked(String advice) {
    List<Html> parts = new ArrayList<>();
    Matcher found = COMMAND.matcher(advice);
    int from = 0;
    while (found.find()) {
      parts.add(Html.of("%s<code>%s</code>", advice.substring(from, found.start()), found.group()));
      from = found.end();
    }
    parts.add(Html.of("%s", advice.substring(from)));
    return Html.join(parts.stream());
  }
}

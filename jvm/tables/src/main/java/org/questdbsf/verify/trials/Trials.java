package org.questdbsf.verify.trials;

import java.util.List;
import java.util.stream.Stream;
import org.questdbsf.error.ErrorCode;
import org.questdbsf.error.SfException;

/** All trials, in the order of the report. */
public final class Trials {
  /** What the connector assumes, and no trial can show without harm or without other means. */
  public static final List<String> OUT_OF_REACH =
      List.of(
          "a crash, a power failure, a restore, REBASE WAL, a full disk or an overload of the"
              + " server",
          "failover, replicas, and hosts in addr other than the first that accepts writes",
          "the grants on your own tables, and whether Enterprise hides tables without a grant",
          "read-only partitions, storage policies, and tables that have live views",
          "known issues that corrupt a table or crash a server, such as a second column named"
              + " timestamp; the connector sends no such frame or query",
          "Spark itself, and compressed reads, which need its libraries");

  private Trials() {}

  /** The trials without which no other can run. The first creates nothing. */
  public static List<Trial> basic() {
    return List.of(
        new Trial(
            "sql",
            "the server responds to table lookups",
            "this server, because no write can be checked",
            LookupTrials::sql),
        new Trial(
            "writes",
            "a table is created, written, read back and dropped",
            "all writes to this server",
            WriteTrials::writes));
  }

  /** The other trials with these names, or all of them for no name. */
  public static List<Trial> named(List<?> names) {
    List<Trial> all =
        Stream.of(
                TypeTrials.all(),
                WriteTrials.all(),
                TransactionTrials.all(),
                ChangeTrials.all(),
                LookupTrials.all(),
                LogTrials.all(),
                StatementTrials.all(),
                RecordTrials.all(),
                StagedTrials.all(),
                RewriteTrials.all(),
                PartitionTrials.all(),
                ViewTrials.all(),
                ReadTrials.all(),
                PushdownTrials.all())
            .flatMap(List::stream)
            .toList();
    List<String> known = Stream.concat(basic().stream(), all.stream()).map(Trial::name).toList();
    for (Object name : names) {
      if (!known.contains(String.valueOf(name))) {
        throw new SfException(
            ErrorCode.CONFIG_INVALID_VALUE,
            "--only has the unknown feature '%s'; choose from %s."
                .formatted(name, String.join(", ", known)));
      }
    }
    return all.stream().filter(trial -> names.isEmpty() || names.contains(trial.name())).toList();
  }
}

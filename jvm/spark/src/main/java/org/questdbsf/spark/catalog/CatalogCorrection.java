package org.questdbsf.spark.catalog;

import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.TreeSet;
import java.util.function.Consumer;
import org.apache.spark.sql.connector.expressions.Transform;
import org.apache.spark.sql.types.StructType;
import org.questdbsf.error.ErrorCode;
import org.questdbsf.error.SfException;
import org.questdbsf.spark.advice.statement.Correction;
import org.questdbsf.spark.catalog.table.CatalogOptions;
import org.questdbsf.spark.catalog.table.TableNames;
import org.questdbsf.spark.catalog.table.TableProperties;
import org.questdbsf.spark.internals.Streams;
import org.questdbsf.spark.options.Cures;
import org.questdbsf.spark.options.OptionDraft;
import org.questdbsf.spark.options.OptionRules;
import org.questdbsf.spark.query.PlanLookup;

/** Corrects the options of one refused read or write of the catalog, or the catalog's settings. */
public final class CatalogCorrection {
  private final SfException refusal;
  private final OptionDraft draft;
  private final Correction correction;
  private final String table; // as a literal of the statement

  /** The options named a server or a table, so the catalog's table may not be the one meant. */
  private final boolean namesOtherTarget;

  CatalogCorrection(
      SfException refusal,
      String catalog,
      String table,
      Map<String, String> given,
      OptionDraft.Use use) {
    boolean inForeachBatch = use == OptionDraft.Use.BATCH && Streams.isOnThisThread();
    this.refusal = refusal;
    this.draft = new OptionDraft(given, inForeachBatch ? OptionDraft.Use.STREAM : use);
    this.correction = new Correction(refusal, draft);
    this.table = Correction.literal(TableNames.shown(catalog, table));
    this.namesOtherTarget = CatalogOptions.removeMisplaced(draft);
  }

  /** Adds to the refusal of a catalog's settings the calls that correct them. */
  public static SfException ofSettings(
      SfException refusal, String catalog, Map<String, String> given) {
    if (refusal.code() == ErrorCode.SECRET_UNRESOLVED) {
      return refusal; // the settings are not at fault
    }
    Map<String, String> own = CatalogOptions.ownAmong(given);
    OptionDraft draft = new OptionDraft(own, OptionDraft.Use.READ);
    draft.check(draft::requireAddr);
    if (!draft.needsUser()) {
      draft.check(() -> new CatalogOptions(draft.options()).server());
    }
    Correction correction = new Correction(refusal, draft);
    if (!draft.isChanged()) {
      return correction.error();
    }
    Map<String, String> corrected = draft.options();
    List<String> steps = new ArrayList<>();
    for (String name : new TreeSet<>(given.keySet())) {
      String key = name.toLowerCase(Locale.ROOT);
      if (own.containsKey(key) && !own.get(key).equals(corrected.get(key))) {
        steps.add(
            "spark.conf.unset(%s)"
                .formatted(Correction.literal("spark.sql.catalog." + catalog + "." + name)));
      }
    }
    steps.addAll(correction.settings(catalog, key -> !corrected.get(key).equals(own.get(key))));
    return correction.error(
        "A catalog takes its server from its own settings, never from a read or a write. To correct"
            + " the settings",
        String.join("; ", steps));
  }

  /**
   * Refuses a table in Spark's own catalog. Spark tells neither the table's name nor the write's
   * options, so only an append gets a statement. Without its options, an overwrite could delete
   * more than was meant.
   */
  public static SfException ofSparksCatalog(StructType schema, Transform[] partitioning) {
    if (!PlanLookup.onlyCreates()) {
      return OptionRules.unsupported(
          "Cannot replace a QuestDB table through Spark's own catalog. Keep your call, with its"
              + " mode and options, and put questdb. before the table's name. Leave out the options"
              + " addr and table, and the credentials. "
              + Cures.ADD_CATALOG);
    }
    String text = OptionRules.catalog().detail();
    String kept = ", and keep your mode, partitioning and other options";
    try {
      TableProperties.options(schema, partitioning, Map.of());
    } catch (SfException e) {
      text += " " + e.detail();
      kept = "";
    }
    return OptionRules.unsupported(
        text
            + " Fill in your own table below"
            + kept
            + ". A stream leaves out addr, and ends"
            + " with toTable(\"questdb.\" + table). To add a batch through the catalog,"
            + " run: df.write.mode(\"append\").saveAsTable(\"questdb.\" + table)");
  }

  /** The corrected options. */
  Map<String, String> options() {
    return draft.options();
  }

  /** Whether the options can be corrected without a decision of the user. */
  boolean isPlain() {
    return !draft.needsUser();
  }

  /** Lets a statement be shown only if its options have changed, and now pass this check. */
  CatalogCorrection checkedBy(Consumer<Map<String, String>> check) {
    if (!draft.isChanged() || !Correction.suits(refusal)) {
      draft.leaveToUser();
    } else if (!draft.needsUser()) {
      draft.check(() -> check.accept(draft.options()));
    }
    return this;
  }

  SfException ofRead() {
    return correction.error(
        "To read the rows", "spark.read%s.table(%s)".formatted(correction.options(), table));
  }

  SfException ofStream() {
    if (!isPlain()) {
      return correction.error();
    }
    return correction.ofStream(
        "df.writeStream%s.toTable(%s)".formatted(correction.options(), table));
  }

  SfException ofAppend() {
    return draft.hasCondition() ? correction.error() : ofSave("To add the rows", "append");
  }

  SfException ofOverwrite() {
    return namesOtherTarget || draft.omitsUnknown()
        ? correction.error()
        : ofSave("To overwrite", "overwrite");
  }

  private SfException ofSave(String purpose, String mode) {
    if (!isPlain()) {
      return correction.error();
    }
    return correction.error(
        purpose,
        "df.write.mode(\"%s\")%s.saveAsTable(%s)".formatted(mode, correction.options(), table));
  }

  /** For a statement that cannot be rebuilt from what Spark tells. */
  SfException withoutStatement() {
    return correction.error();
  }
}

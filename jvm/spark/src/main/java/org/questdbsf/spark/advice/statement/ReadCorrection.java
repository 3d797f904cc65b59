package org.questdbsf.spark.advice.statement;

import java.util.Map;
import java.util.function.Supplier;
import javax.annotation.Nullable;
import org.apache.spark.sql.types.StructType;
import org.questdbsf.error.SfException;
import org.questdbsf.spark.error.SinkException;
import org.questdbsf.spark.options.OptionDraft;
import org.questdbsf.spark.options.ReadOptions;
import org.questdbsf.spark.options.SfOption;
import org.questdbsf.spark.read.catalyst.ViewInserts;

/** Corrects the options of a read with {@code format(...)}. It asks no server. */
public final class ReadCorrection {
  private ReadCorrection() {}

  /**
   * Loads a table, and adds the corrections to a refusal.
   *
   * @param schema the argument of the reader's {@code schema(...)}, if any
   */
  public static <T> T loading(
      Map<String, String> options, @Nullable StructType schema, Supplier<T> load) {
    try {
      return load.get();
    } catch (SfException e) {
      throw SinkException.of(Correction.suits(e) ? corrected(e, options, schema) : e);
    }
  }

  private static SfException corrected(
      SfException refusal, Map<String, String> options, @Nullable StructType schema) {
    OptionDraft draft = new OptionDraft(options, OptionDraft.Use.READ);
    draft.check(() -> complete(draft));
    Correction correction = new Correction(refusal, draft);
    if (!draft.isChanged()) {
      return correction.error();
    }
    if (ViewInserts.isDefiningView()) {
      return ofView(draft, correction, schema);
    }
    String reader = "spark.read.format(\"questdb-sf\")";
    if (schema != null) {
      reader += ".schema(%s)".formatted(correction.value("schema", schema.toDDL()));
    }
    return correction.error("To read the rows", reader + correction.options() + ".load()");
  }

  /** A view of JDBC also takes an INSERT, so its user may be about to write. */
  private static SfException ofView(
      OptionDraft draft, Correction correction, @Nullable StructType schema) {
    boolean knowsTable = draft.options().containsKey("table") && !draft.isAsked("table");
    if (knowsTable && !draft.needsUser()) {
      CatalogRoute route = CatalogRoute.to(draft, correction);
      String insert = "INSERT INTO " + route.nameOf(draft.options().get("table"));
      if (!route.setup().isEmpty()) {
        insert += " after " + String.join("; ", route.setup());
      }
      draft.note("a temporary view only reads, so write through the catalog, with " + insert + ".");
    }
    String columns = schema == null ? "" : " (" + schema.toDDL() + ")";
    return correction.error(
        "To read the rows, with your view's name for v",
        "CREATE TEMPORARY VIEW v%s USING `questdb-sf` %s"
            .formatted(columns, correction.optionsClause()));
  }

  private static void complete(OptionDraft draft) {
    draft.requireAddr();
    if (!draft.has("query") && !draft.has("table") && !draft.parsed().isSet(SfOption.TABLE)) {
      draft.note(ReadOptions.NO_TABLE);
      draft.ask("table", "any");
    }
    if (!draft.needsUser()) {
      ReadOptions.of(draft.options());
    }
  }
}

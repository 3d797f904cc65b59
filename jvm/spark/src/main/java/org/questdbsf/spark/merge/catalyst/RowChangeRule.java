package org.questdbsf.spark.merge.catalyst;

import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;
import org.apache.spark.sql.SparkSession;
import org.apache.spark.sql.catalyst.expressions.Attribute;
import org.apache.spark.sql.catalyst.expressions.Expression;
import org.apache.spark.sql.catalyst.expressions.InputFileBlockLength;
import org.apache.spark.sql.catalyst.expressions.InputFileBlockStart;
import org.apache.spark.sql.catalyst.expressions.InputFileName;
import org.apache.spark.sql.catalyst.expressions.SubqueryExpression;
import org.apache.spark.sql.catalyst.plans.logical.DeleteFromTable;
import org.apache.spark.sql.catalyst.plans.logical.Filter;
import org.apache.spark.sql.catalyst.plans.logical.InsertStarAction;
import org.apache.spark.sql.catalyst.plans.logical.LogicalPlan;
import org.apache.spark.sql.catalyst.plans.logical.MergeIntoTable;
import org.apache.spark.sql.catalyst.plans.logical.SubqueryAlias;
import org.apache.spark.sql.catalyst.plans.logical.UpdateStarAction;
import org.apache.spark.sql.catalyst.plans.logical.UpdateTable;
import org.apache.spark.sql.catalyst.plans.logical.WithCTE;
import org.apache.spark.sql.execution.datasources.v2.DataSourceV2Relation;
import org.apache.spark.sql.types.DataTypes;
import org.questdbsf.config.Option;
import org.questdbsf.qwp.Names;
import org.questdbsf.spark.internals.Plans;
import org.questdbsf.spark.internals.Scala;
import org.questdbsf.spark.internals.Sessions;
import org.questdbsf.spark.internals.Trees;
import org.questdbsf.spark.options.OptionTable;
import org.questdbsf.spark.options.SfOption;
import org.questdbsf.spark.query.Targets;
import org.questdbsf.spark.query.WriteTarget;
import org.questdbsf.spark.read.catalyst.HiddenIds;
import org.questdbsf.spark.write.plan.TxnOptions;

/**
 * Turns a MERGE, an UPDATE, or a DELETE with a subquery into a command, which does nothing until
 * Spark runs it.
 *
 * <p>Spark resolves no column of a bare table that accepts any schema. So the rule first puts a
 * filter above the table, which also keeps Spark from planning the statement itself. It makes the
 * command once Spark has resolved the names and stars.
 */
public final class RowChangeRule {
  private static final String AUTO_MERGE = "spark.databricks.delta.schema.autoMerge.enabled";
  private static final Set<Option> TXN_OPTIONS = Set.of(SfOption.TXN_APP_ID, SfOption.TXN_VERSION);

  private RowChangeRule() {}

  /** Returns the command, or the same plan if it is no such statement. */
  public static LogicalPlan apply(SparkSession session, LogicalPlan plan) {
    LogicalPlan statement = statementOf(plan);
    String keyword = keywordOf(statement);
    if (keyword == null) {
      return plan;
    }
    LogicalPlan target = Trees.children(statement).get(0);
    Optional<WriteTarget> table =
        Trees.nodes(target).stream().flatMap(node -> Targets.tableOf(node).stream()).findAny();
    if (table.isEmpty()) {
      return plan;
    }
    var rejections = new MergeRejections(keyword, table.get());
    if (!(bare(target) instanceof DataSourceV2Relation relation
        && relation.table() instanceof MergeTarget mergeTarget)) {
      throw rejections.notOfCatalog();
    }
    rejectByForm(statement, rejections);
    boolean hasVersion =
        relation.options().keySet().stream()
            .anyMatch(key ->
                OptionTable.named(key.toLowerCase(Locale.ROOT))
                    .filter(TXN_OPTIONS::contains)
                    .isPresent());
    if (!keyword.equals("DELETE") && (hasVersion || TxnOptions.areIn(Sessions::setting))) {
      throw rejections.txnVersion(hasVersion);
    }
    if (!(target instanceof Filter)) {
      LogicalPlan withIds = HiddenIds.shown(target); // a changed row must keep its ID
      LogicalPlan ready = readyForStars(session, statement, withIds, mergeTarget, rejections);
      return ready == null
          ? plan
          : inScope(plan, Trees.replacing(ready, target, new Filter(Plans.truth(true), withIds)));
    }
    // Spark adds a metadata column to the source only in the round after it has resolved the name.
    if (!plan.resolved()
        || Plans.list(statement, "missingInput", Attribute.class).stream()
            .anyMatch(HiddenIds::isId)) {
      return plan;
    }
    rejectFileFunctions(statement, rejections);
    RowChange change = new RowChange(session, plan, relation, rejections);
    String way = change.deletes() ? "an upsert or a rewrite of partitions" : "one upsert";
    return ChangeCommand.of(
        "%s %s, as %s".formatted(keyword, mergeTarget.name(), way),
        statement instanceof MergeIntoTable,
        mergeTarget.prepare(change));
  }

  /** Null for any other statement. QuestDB itself evaluates a DELETE without a subquery. */
  private static String keywordOf(LogicalPlan statement) {
    if (statement instanceof DeleteFromTable delete) {
      return SubqueryExpression.hasSubquery(delete.condition()) ? "DELETE" : null;
    }
    if (statement instanceof UpdateTable) {
      return "UPDATE";
    }
    return statement instanceof MergeIntoTable ? "MERGE" : null;
  }

  static LogicalPlan statementOf(LogicalPlan plan) {
    return plan instanceof WithCTE with ? with.plan() : plan;
  }

  /** Puts a part in the place of a plan's statement, below its common table expressions. */
  static LogicalPlan inScope(LogicalPlan plan, LogicalPlan part) {
    return plan instanceof WithCTE with ? Trees.replacing(plan, with.plan(), part) : part;
  }

  /** The clauses see the materialized source, whose rows have no file. */
  private static void rejectFileFunctions(LogicalPlan statement, MergeRejections rejections) {
    Trees.mapExpressions(
        statement,
        part -> {
          if (part instanceof InputFileName
              || part instanceof InputFileBlockStart
              || part instanceof InputFileBlockLength) {
            throw rejections.fileFunction(part.prettyName());
          }
          return part;
        });
  }

  /** A view's own filter lies below the view's node, so any that this meets is the rule's. */
  private static LogicalPlan bare(LogicalPlan target) {
    LogicalPlan node = target instanceof Filter filter ? filter.child() : target;
    while (node instanceof SubqueryAlias alias) {
      node = alias.child();
    }
    return node;
  }

  private static void rejectByForm(LogicalPlan statement, MergeRejections rejections) {
    if (rejections.table().keys().isEmpty()) {
      throw rejections.noKeys();
    }
    if (!(statement instanceof MergeIntoTable)) {
      return;
    }
    String evolves = "withSchemaEvolution"; // from Spark 4.0
    if (Scala.has(statement, evolves) && (Boolean) Plans.call(statement, evolves)) {
      throw rejections.schemaEvolution();
    }
  }

  /**
   * A star needs each column in the source, so a source without {@code sf_row_id} gets a null one.
   * Spark's own error for any other column would bypass a program's fallback. Returns null while
   * the source's columns are unknown.
   */
  private static LogicalPlan readyForStars(
      SparkSession session,
      LogicalPlan statement,
      LogicalPlan target,
      MergeTarget table,
      MergeRejections rejections) {
    if (!(statement instanceof MergeIntoTable merge)
        || Stream.of(Clause.When.values())
            .flatMap(when -> when.actionsOf(merge).stream())
            .noneMatch(one -> one instanceof UpdateStarAction || one instanceof InsertStarAction)) {
      return statement;
    }
    LogicalPlan source = merge.sourceTable();
    if (!source.resolved()) {
      return null;
    }
    List<String> given = Trees.output(source).stream().map(c -> Names.fold(c.name())).toList();
    List<String> missing =
        new ArrayList<>(Trees.output(target).stream().map(c -> c.name()).toList());
    missing.removeIf(name -> given.contains(Names.fold(name)));
    boolean needsIds =
        rejections.table().keys().stream().anyMatch(Names.ROW_ID::equalsIgnoreCase)
            && missing.removeIf(Names.ROW_ID::equalsIgnoreCase);
    if (!missing.isEmpty()) {
      throw rejections.missingInSource(missing);
    }
    List<String> stored = Trees.output(target).stream().map(c -> Names.fold(c.name())).toList();
    List<Attribute> extra =
        Trees.output(source).stream().filter(c -> !stored.contains(Names.fold(c.name()))).toList();
    if (!extra.isEmpty()
        && (Boolean.parseBoolean(session.conf().get(AUTO_MERGE, "false").strip())
            || table.addsColumns())) {
      throw rejections.newInSource(table.nameInSql(), extra);
    }
    if (!needsIds) {
      return statement;
    }
    List<Expression> columns = new ArrayList<>(Trees.output(source));
    columns.add(Plans.alias(Plans.nullOf(DataTypes.StringType), Names.ROW_ID));
    return Trees.replacing(merge, source, Plans.project(columns, source));
  }
}

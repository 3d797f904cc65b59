package org.questdbsf.spark.merge.catalyst;

import java.util.List;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.apache.spark.sql.RowFactory;
import org.apache.spark.sql.catalyst.expressions.Attribute;
import org.apache.spark.sql.catalyst.plans.logical.LogicalPlan;
import org.apache.spark.sql.connector.ExternalCommandRunner;
import org.apache.spark.sql.execution.command.ExternalCommandExecutor;
import org.apache.spark.sql.types.DataTypes;
import org.apache.spark.sql.util.CaseInsensitiveStringMap;
import org.codehaus.commons.compiler.CompileException;
import org.codehaus.janino.SimpleCompiler;
import org.questdbsf.runtime.EngineContext;
import org.questdbsf.runtime.PerContext;
import org.questdbsf.spark.internals.Plans;
import org.questdbsf.spark.internals.Scala;
import org.questdbsf.staged.request.RowMerge;

/**
 * The command that runs a {@link RowChange}, and returns its row counts as Delta Lake does.
 *
 * <p>Spark's only command for connectors returns a column of text. A projection above it would be
 * no command, so Spark Connect would run it again for each action. Hence this subclass. Its methods
 * return a class that differs between Scala 2.12 and 2.13, so Spark's own compiler makes it.
 */
final class ChangeCommand {
  /** A MERGE returns all of these columns, and another statement only the first. */
  private static final List<String> COUNTS =
      List.of("num_affected_rows", "num_updated_rows", "num_deleted_rows", "num_inserted_rows");

  private static final String SOURCE =
      """
      public class ChangeRows extends %1$s {
        public ChangeRows(%2$s runner, String text, %3$s options) {
          super(runner, text, options);
        }

        public %4$s output() {
          return (%4$s) ((java.util.function.Supplier) runner()).get();
        }

        public %4$s run(org.apache.spark.sql.SparkSession session) {
          return (%4$s) ((java.util.function.Function) runner()).apply(session);
        }
      }
      """;

  private static final PerContext<Class<? extends LogicalPlan>> COMPILED =
      PerContext.of(ChangeCommand::compile);

  private ChangeCommand() {}

  /** Supplies the columns, and maps a session to the rows. */
  private record Runner(Supplier<RowMerge> change, List<Attribute> columns)
      implements ExternalCommandRunner, Supplier<Object>, Function<Object, Object> {
    @Override
    public Object get() {
      return Scala.sequence(columns);
    }

    @Override
    public Object apply(Object session) {
      Object[] counts = Stream.of(executeCommand("", null)).map(Long::valueOf).toArray();
      return Scala.sequence(List.of(RowFactory.create(counts)));
    }

    @Override
    public String[] executeCommand(String text, CaseInsensitiveStringMap options) {
      RowMerge done = change.get();
      long deleted = done.deletes().total();
      return Stream.of(done.newRows() + deleted, done.updates(), deleted, done.inserts())
          .limit(columns.size())
          .map(String::valueOf)
          .toArray(String[]::new);
    }

    @Override
    public String toString() {
      return "questdb-sf";
    }
  }

  static LogicalPlan of(String text, boolean isMerge, Supplier<RowMerge> change) {
    List<Attribute> columns =
        COUNTS.stream()
            .limit(isMerge ? COUNTS.size() : 1)
            .map(name -> Plans.alias(Plans.nullOf(DataTypes.LongType), name).toAttribute())
            .toList();
    Class<? extends LogicalPlan> command = COMPILED.in(EngineContext.shared());
    return Plans.construct(command, new Runner(change, columns), text, Scala.emptyMap());
  }

  private static Class<? extends LogicalPlan> compile() {
    Class<?> base = ExternalCommandExecutor.class;
    try {
      SimpleCompiler compiler = new SimpleCompiler();
      compiler.setParentClassLoader(base.getClassLoader());
      compiler.cook(
          SOURCE.formatted(
              base.getName(),
              ExternalCommandRunner.class.getName(),
              base.getMethod("options").getReturnType().getName(),
              base.getMethod("output").getReturnType().getName()));
      return compiler.getClassLoader().loadClass("ChangeRows").asSubclass(LogicalPlan.class);
    } catch (CompileException | ReflectiveOperationException e) {
      throw new LinkageError(e.toString(), e);
    }
  }
}

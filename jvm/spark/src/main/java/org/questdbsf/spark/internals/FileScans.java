package org.questdbsf.spark.internals;

import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import org.apache.hadoop.fs.Path;
import org.apache.spark.rdd.InputFileBlockHolder;
import org.apache.spark.sql.Column;
import org.apache.spark.sql.api.java.UDF3;
import org.apache.spark.sql.execution.datasources.PartitionSpec;
import org.apache.spark.sql.execution.datasources.PartitioningUtils$;
import org.apache.spark.sql.functions;
import org.apache.spark.sql.types.DataTypes;
import org.apache.spark.sql.types.StructField;
import org.apache.spark.unsafe.types.UTF8String;
import scala.Option;

/** What Spark's scan of files does beside reading them. */
public final class FileScans {
  private FileScans() {}

  /** The file that this thread's task reads, as {@code input_file_name()} gives it. */
  public static UTF8String currentFile() {
    return InputFileBlockHolder.getInputFilePath();
  }

  /**
   * A condition that is always true, and tells the task which file its current row is from. Without
   * it, {@code input_file_name()} is empty after a shuffle. It counts as nondeterministic, so that
   * Spark leaves it in its place.
   */
  public static Column announcing(Column file, Column start, Column length) {
    return functions
        .udf(new Announcer(), DataTypes.BooleanType)
        .asNondeterministic()
        .apply(file, start, length);
  }

  private static final class Announcer implements UDF3<String, Long, Long, Boolean> {
    private static final long serialVersionUID = 1L;

    @Override
    public Boolean call(String file, Long start, Long length) {
      InputFileBlockHolder.set(file, start, length);
      return true;
    }
  }

  /** The column that Spark makes of folders such as {@code site=7}, which need not exist. */
  public static StructField columnOf(Collection<String> folders) {
    String infers =
        SessionSettings.ofSpark("spark.sql.sources.partitionColumnTypeInference.enabled", "true");
    return Hook.require(
        "infer the type of a folder's column",
        "Name that column in the reader's schema.",
        () -> {
          List<Path> paths = folders.stream().map(name -> new Path("/source/" + name)).toList();
          List<Object> arguments =
              new ArrayList<>(
                  List.of(
                      Scala.sequence(paths),
                      Boolean.parseBoolean(infers.strip()),
                      Scala.call(Scala.sequence(List.of(new Path("/source"))), "toSet"),
                      Option.empty(), // the user's schema
                      false, // whether case matters
                      false, // whether to validate the values
                      Sessions.zone().getId()));
          try {
            return parse(arguments);
          } catch (NoSuchMethodException e) {
            arguments.add(false); // since Spark 4, whether to ignore invalid paths
            return parse(arguments);
          }
        });
  }

  private static StructField parse(List<Object> arguments) throws ReflectiveOperationException {
    Object found = Scala.call(PartitioningUtils$.MODULE$, "parsePartitions", arguments.toArray());
    return ((PartitionSpec) found).partitionColumns().fields()[0];
  }
}

package org.questdbsf.spark.write.task;

import java.io.IOException;
import java.util.function.Consumer;
import java.util.function.UnaryOperator;
import org.apache.spark.sql.catalyst.InternalRow;
import org.apache.spark.sql.catalyst.expressions.GenericInternalRow;
import org.apache.spark.sql.catalyst.expressions.JoinedRow;
import org.apache.spark.sql.connector.write.DataWriter;
import org.apache.spark.sql.connector.write.WriterCommitMessage;
import org.questdbsf.spark.write.rowid.RowIds;

/**
 * The three places at which a task's writer may handle {@code sf_row_id}, or Kafka's keys.
 *
 * @param decorator wraps the writer, to give each input row its id or to reject nulls
 * @param ofMessageRow does the same for each row of a JSON message
 * @param onLetter sees each input row that becomes a dead letter
 */
public record TaskIds(
    UnaryOperator<DataWriter<InternalRow>> decorator,
    UnaryOperator<InternalRow> ofMessageRow,
    Consumer<InternalRow> onLetter) {

  /** For rows without that column. */
  public static TaskIds none() {
    return decorating(UnaryOperator.identity());
  }

  private static TaskIds decorating(UnaryOperator<DataWriter<InternalRow>> decorator) {
    return new TaskIds(decorator, UnaryOperator.identity(), row -> {});
  }

  /** For {@code exactly_once}: adds an id to each row, and their digest to the commit message. */
  public static TaskIds exactlyOnce(RowIds ids) {
    return new TaskIds(next -> addingIds(next, ids), UnaryOperator.identity(), ids::refused);
  }

  private static DataWriter<InternalRow> addingIds(DataWriter<InternalRow> next, RowIds ids) {
    return new ForwardingWriter(next) {
      @Override
      public void write(InternalRow row) throws IOException {
        writer.write(ids.addTo(row));
      }

      @Override
      public WriterCommitMessage commit() throws IOException {
        SfCommitMessage done = (SfCommitMessage) writer.commit(); // may refuse the last rows
        return done.with(ids.digest());
      }
    };
  }

  /** Fills or rejects the null ids of whole input rows. */
  public static TaskIds ofRows(UnaryOperator<InternalRow> ids) {
    return decorating(next -> ForwardingWriter.mapping(next, ids));
  }

  /**
   * Fills or rejects the null ids after a message is parsed, because its rows must not share an id.
   *
   * @param addsColumn whether the input rows end before the column
   */
  public static TaskIds ofMessageRows(UnaryOperator<InternalRow> ids, boolean addsColumn) {
    return new TaskIds(next -> addsColumn ? addingNull(next) : next, ids, row -> {});
  }

  private static DataWriter<InternalRow> addingNull(DataWriter<InternalRow> next) {
    JoinedRow joined = new JoinedRow();
    InternalRow noId = new GenericInternalRow(1);
    return ForwardingWriter.mapping(next, row -> joined.apply(row, noId));
  }
}

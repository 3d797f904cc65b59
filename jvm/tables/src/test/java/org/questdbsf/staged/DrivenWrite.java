package org.questdbsf.staged;

import java.util.List;
import java.util.Map;
import java.util.function.Consumer;
import org.questdbsf.error.Allowed;
import org.questdbsf.error.Warning;
import org.questdbsf.net.ConnectSettings;
import org.questdbsf.runtime.EngineContext;
import org.questdbsf.server.TimeRanges;
import org.questdbsf.staged.ending.TargetState;
import org.questdbsf.staged.request.IfNameTaken;
import org.questdbsf.staged.request.Replaced;
import org.questdbsf.staged.request.StagedRequest;
import org.questdbsf.staged.rows.Committed;
import org.questdbsf.staged.rows.EqualKeys;
import org.questdbsf.staged.rows.Numbering;

/** Holds the phases of a write as Spark's driver does, so that a test can pause between them. */
final class DrivenWrite {
  private final StagedWrite write;
  private PreparedWrite prepared;
  private DefinedWrite defined;
  private PlannedWrite planned;
  private OpenWrite open;

  private DrivenWrite(StagedWrite write) {
    this.write = write;
  }

  DrivenWrite(ConnectSettings servers, String table, Replaced replaced, long timeoutMillis) {
    this(new StagedWrite(servers, table, replaced, timeoutMillis));
  }

  DrivenWrite(
      ConnectSettings servers,
      String table,
      Replaced replaced,
      long timeoutMillis,
      EngineContext engine) {
    this(new StagedWrite(servers, StagedRequest.replacing(table, replaced), timeoutMillis, engine));
  }

  static DrivenWrite creating(
      ConnectSettings servers, String table, IfNameTaken rival, long timeoutMillis) {
    StagedRequest request = StagedRequest.creating(table, rival);
    return new DrivenWrite(
        new StagedWrite(servers, request, timeoutMillis, EngineContext.shared()));
  }

  void warnThrough(Consumer<Warning> listener) {
    write.warnThrough(listener);
  }

  void allow(Allowed lifted) {
    write.allowingForViews(lifted);
  }

  void showStepsThrough(Consumer<String> listener) {
    write.showStepsThrough(listener);
  }

  String stagingName() {
    return write.stagingName();
  }

  TargetState targetState() {
    return write.targetState();
  }

  void prepare() throws InterruptedException {
    prepared = write.prepare();
  }

  PreparedWrite prepared() {
    return prepared;
  }

  void guardReadRows(TimeRanges times, Map<String, Long> earlierReads) throws InterruptedException {
    prepared.guardReadRows(times, earlierReads);
  }

  void defineTable(String statement) throws InterruptedException {
    defined = prepared.defineTable(statement);
  }

  Numbering chooseNumbering(List<String> columns, boolean timedByServer) {
    planned =
        defined == null
            ? prepared.plan(columns, timedByServer)
            : defined.plan(columns, timedByServer);
    return planned.numbering();
  }

  void open() throws InterruptedException {
    open = planned.open();
  }

  void reject(EqualKeys rule) {
    open.reject(rule);
  }

  void commit(Committed sent) throws InterruptedException {
    open.commit(sent);
  }

  void delete() throws InterruptedException {
    prepared.delete();
  }

  void stop() {
    write.stop();
  }

  void close() {
    write.close();
  }
}

package org.questdbsf.sim;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.util.Arrays;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.questdbsf.qwp.encode.MessageEncoder;
import org.questdbsf.qwp.encode.SymbolDictionary;
import org.questdbsf.qwp.encode.TableBlock;
import org.questdbsf.sim.History.Step;
import org.questdbsf.sim.History.Verb;
import org.questdbsf.sim.Oracle.Failure;

/** Plays a faulty writer by hand. Each test shows an excuse, and where that excuse ends. */
class OracleTest {
  private final History history =
      History.parse("V10_0 latency=1 hosts=1 processes=1 prior=0 skew=0 sql=true PLAIN");
  private final Scheduler time = new Scheduler();
  private final Oracle oracle = new Oracle(time, history);
  private final ModelServer server = new ModelServer(time, history, oracle);
  private ModelConnection connection;
  private long frames;

  /** A frame with one row, whose value in the column "v" does not fit a FLOAT. */
  private record Frame(long number, Map<String, Object> row, byte[] bytes) {}

  @BeforeEach
  void createTable() {
    administer(Verb.CREATE, "none");
    pass(5);
    connect();
  }

  @Test
  void aRefusalExcusesOnlyTheDeadLetterOfItsOwnRows() {
    server.nextRefusal = "rows";
    Frame refused = send();
    assertExcused(() -> bury(refused));
    assertRejected(Failure.LOST, () -> bury(write()));
  }

  @Test
  void aTemporaryRefusalExcusesNoDeadLetter() {
    server.nextRefusal = "busy";
    assertRejected(Failure.LOST, () -> bury(send()));
  }

  @Test
  void aFormerTypeExcusesDeadLettersWhileItsLookupServes() {
    administer(Verb.RETYPE, "v");
    oracle.told(time.now(), time.now());
    administer(Verb.RETYPE, "v");
    assertExcused(() -> bury(write()));
    pass(2);
    assertRejected(Failure.LOST, () -> bury(write()));
  }

  @Test
  void slowAnswersDoNotLengthenTheWindowOfLaterOnes() {
    answerSlowly();
    answerSlowly();
    pass(60);
    oracle.told(time.now(), time.now());
    administer(Verb.RETYPE, "v");
    assertExcused(this::send);
    pass(2);
    assertRejected(Failure.ALTERED, this::send);
  }

  @Test
  void onlyAFailedLastLookupExcusesALossBesideAnotherWriter() {
    send();
    administer(Verb.DROP, "");
    Frame discarded = send();
    resend(write());
    Runnable release = () -> oracle.released(discarded.number);
    answerSlowly();
    assertRejected(Failure.LOST, release);
    failLookup();
    assertRejected(Failure.LOST, release);
    oracle.disconnected(connection);
    failLookup();
    assertExcused(release);
  }

  @Test
  void anUnnamedCommitExcusesADoubleOnlyWhileSqlIsRefused() {
    send();
    pass(1);
    oracle.loginRefused(true);
    server.commitsEarly = true;
    assertExcused(() -> resend(sendAndAcknowledge()));
    answerSlowly();
    server.commitsEarly = true;
    assertRejected(Failure.DOUBLED_WITHOUT_CAUSE, () -> resend(sendAndAcknowledge()));
  }

  @Test
  void aCutExcusesOnlyRowsWithoutAnOk() {
    Frame acknowledged = sendAndAcknowledge();
    Frame inFlight = send();
    oracle.broken(connection, "cut");
    assertExcused(() -> resend(inFlight));
    assertRejected(Failure.DOUBLED_WITHOUT_CAUSE, () -> resend(acknowledged));
  }

  @Test
  void aCrashExcusesNeitherOldNorReleasedRows() {
    Frame old = sendAndAcknowledge();
    pass(2);
    Frame released = sendAndAcknowledge();
    oracle.released(released.number);
    Frame recent = sendAndAcknowledge();
    oracle.disturbed(connection, "crash");
    assertExcused(() -> resend(recent));
    assertRejected(Failure.DOUBLED_WITHOUT_CAUSE, () -> resend(old));
    assertRejected(Failure.DOUBLED_WITHOUT_CAUSE, () -> resend(released));
  }

  @Test
  void twoChangesAreNoExcuseWithALookupBetween() {
    send();
    assertExcused(() -> sendAfterTwoChanges(() -> {}));
    connect();
    send();
    oracle.shown(connection, server.table("a").schema());
    assertRejected(
        Failure.ALTERED,
        () -> sendAfterTwoChanges(() -> oracle.shown(connection, server.table("a").schema())));
  }

  private void sendAfterTwoChanges(Runnable between) {
    administer(Verb.DROP_COLUMN, "v");
    between.run();
    server.table("a").addColumn("v", "DOUBLE", null);
    pass(5);
    send();
  }

  private void assertExcused(Runnable action) {
    action.run();
    assertEquals(List.of(), oracle.findings);
  }

  private void assertRejected(Failure expected, Runnable action) {
    action.run();
    assertEquals(List.of(expected), oracle.findings.stream().map(Oracle.Finding::failure).toList());
    oracle.findings.clear();
  }

  private void connect() {
    connection = new ModelConnection(server, reply -> {}, () -> {});
    oracle.opened(connection, 0);
  }

  private Frame write() {
    long number = 2 * frames++ + 1;
    SymbolDictionary symbols = new SymbolDictionary();
    TableBlock block = new TableBlock("a", symbols, 127);
    Map<String, Object> row = Rows.add(block, number, "-", Rows.time(number));
    oracle.written(row, "a", 0, 1);
    MessageEncoder encoder = new MessageEncoder(1024);
    encoder.encode(block, 0, 1, symbols, 0, symbols.size());
    return new Frame(number, row, Arrays.copyOf(encoder.array(), encoder.length()));
  }

  private Frame send() {
    Frame frame = write();
    connection.read(frame.bytes);
    return frame;
  }

  private Frame sendAndAcknowledge() {
    Frame frame = send();
    oracle.resends(connection).acknowledging(false).run();
    return frame;
  }

  /** Sends a frame on a connection of its own. */
  private void resend(Frame frame) {
    new ModelConnection(server, reply -> {}, () -> {}).read(frame.bytes);
  }

  private void bury(Frame frame) {
    oracle.lettered(frame.row, time.now());
  }

  private void failLookup() {
    oracle.resends(connection).lookupBegan();
    oracle.resends(connection).lookupEnded(true);
  }

  private void answerSlowly() {
    long askedAt = time.now();
    pass(5);
    oracle.told(time.now(), askedAt);
  }

  private void administer(Verb verb, String argument) {
    server.administer(Step.of(0, verb, "a", argument), "a");
  }

  private void pass(int seconds) {
    time.runUntil(time.now() + seconds * Scheduler.SECOND);
  }
}

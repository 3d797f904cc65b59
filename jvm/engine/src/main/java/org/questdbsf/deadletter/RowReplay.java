package org.questdbsf.deadletter;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.EnumMap;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.IntStream;
import org.questdbsf.admission.AdmissionDenied;
import org.questdbsf.admission.TableCheck;
import org.questdbsf.admission.TableSpec;
import org.questdbsf.config.ConnectKey;
import org.questdbsf.config.ConnectString;
import org.questdbsf.config.SenderConfig;
import org.questdbsf.error.ErrorCode;
import org.questdbsf.error.Escaping;
import org.questdbsf.error.SfException;
import org.questdbsf.metadata.RecordedTypes;
import org.questdbsf.metadata.TableState;
import org.questdbsf.net.Endpoint;
import org.questdbsf.net.sql.SqlFailure;
import org.questdbsf.net.sql.SqlOverHttp;
import org.questdbsf.qwp.Names;
import org.questdbsf.qwp.QwpLimits;
import org.questdbsf.qwp.QwpType;
import org.questdbsf.qwp.encode.MessageEncoder;
import org.questdbsf.qwp.encode.TableBlock;
import org.questdbsf.qwp.frame.StoredFrame;
import org.questdbsf.reject.Category;
import org.questdbsf.sender.Sender;

/**
 * Resends dead letters one frame at a time, and waits for each acknowledgement. The sender halts at
 * any refusal, so a frame arrives whole or not at all. If the server refuses a frame because of its
 * rows, the frame is halved repeatedly to isolate the bad ones. Not thread-safe.
 */
public final class RowReplay implements AutoCloseable {
  private static final long TIMEOUT_MILLIS = 60_000;
  private static final Set<Category> ABOUT_ROWS =
      Set.of(Category.SCHEMA_MISMATCH, Category.PARSE_ERROR);

  /** Letters that can share a frame. */
  private record Group(String table, boolean hasTime, String version, boolean isCompared) {}

  private final SenderConfig config;
  private final SqlOverHttp sql;
  private final Map<String, LetterEncoder> tables = new HashMap<>();
  private final Map<String, SfException> unusable = new HashMap<>();
  private final OwnRows own = new OwnRows();
  private Sender sender;
  private TableCheck admission;
  private String outage; // once set, nothing more is sent
  private String[] reasons;
  private long outdated;

  public RowReplay(String connectString) {
    Map<ConnectKey, String> keys = new EnumMap<>(ConnectString.parse(connectString));
    // Refused rows stay in the dead-letter files, so this sender needs no slot and drops nothing.
    keys.keySet().removeIf(key -> key.key().startsWith("sf_") || key.key().startsWith("on_"));
    keys.remove(ConnectKey.DRAIN_ORPHANS);
    keys.put(ConnectKey.ON_SERVER_ERROR, "halt");
    keys.put(ConnectKey.INITIAL_CONNECT_RETRY, "off");
    keys.put(ConnectKey.CLOSE_FLUSH_TIMEOUT_MILLIS, "0");
    this.config = SenderConfig.of(keys);
    this.sql = new SqlOverHttp(config.connectSettings());
  }

  /** Returns for each line why it was not sent, or null if the server has acknowledged it. */
  public String[] send(List<String> lines) throws InterruptedException {
    reasons = new String[lines.size()];
    outdated = 0;
    int[] rowsOfLines = new int[lines.size()];
    Map<Group, List<Letter>> groups = new LinkedHashMap<>();
    for (int i = 0; i < lines.size(); i++) {
      try {
        List<Letter> rows = Letter.parse(i, lines.get(i), !config.recordTypes());
        rowsOfLines[i] = rows.size();
        for (Letter letter : rows.size() > 1 && !allFit(rows) ? List.<Letter>of() : rows) {
          LetterEncoder table = table(letter.table());
          boolean isCompared =
              table.hasKeys() && letter.version() == null && !letter.options().replaces();
          Group group =
              new Group(table.name(), table.hasTime(letter), letter.version(), isCompared);
          groups.computeIfAbsent(group, key -> new ArrayList<>()).add(letter);
        }
      } catch (SfException e) {
        reasons[i] = e.detail();
      }
    }
    Replacements replacements = new Replacements(config.connectSettings(), own);
    for (var group : groups.entrySet()) {
      if (group.getKey().isCompared()) {
        compare(group.getKey().table(), group.getValue(), replacements, rowsOfLines);
      }
    }
    for (var group : groups.entrySet()) {
      send(
          group.getKey().table(),
          group.getValue().stream().filter(letter -> reasons[letter.index()] == null).toList());
    }
    return reasons;
  }

  /** How many rows of the last {@link #send} were skipped, because the table has newer versions. */
  public long outdated() {
    return outdated;
  }

  /** A line stays if one of its rows is refused, so none of them may be sent then. */
  private boolean allFit(List<Letter> rows) throws InterruptedException {
    Map<String, TableBlock> blocks = new HashMap<>();
    for (Letter row : rows) {
      LetterEncoder table = table(row.table());
      Sender open = open();
      if (!add(row, table, blocks.computeIfAbsent(table.name(), open::newBlock))) {
        return false;
      }
    }
    return true;
  }

  /** Gives a reason to each line with a row that would replace a different stored row. */
  private void compare(
      String name, List<Letter> letters, Replacements replacements, int[] rowsOfLines)
      throws InterruptedException {
    if (outage != null) {
      return;
    }
    List<Letter> fitting = letters;
    try {
      TableBlock block = open().newBlock(name);
      fitting = addAll(letters, table(name), block);
      MessageEncoder encoder = new MessageEncoder();
      for (int from = 0; from < block.rows(); from += QwpLimits.MAX_FRAME_ROWS) {
        int to = Math.min(block.rows(), from + QwpLimits.MAX_FRAME_ROWS);
        encoder.encode(block, from, to, block.dictionary(), 0, 0);
        var frame = StoredFrame.selfContained(Arrays.copyOf(encoder.array(), encoder.length()));
        for (var conflict : replacements.in(frame, specOf(name)).entrySet()) {
          int line = fitting.get(from + conflict.getKey()).index();
          reasons[line] =
              rowsOfLines[line] > 1
                  ? conflict.getValue().reasonOfMessage()
                  : conflict.getValue().reason();
        }
      }
    } catch (SfException e) {
      refuse(fitting, e.detail());
    }
  }

  /** The encoder has applied the recorded types to each letter that asks for them. */
  private static TableSpec specOf(String table) {
    return TableSpec.builder(table).build().ignoringRecord(true);
  }

  private LetterEncoder table(String name) throws InterruptedException {
    String key = Names.fold(name);
    if (!tables.containsKey(key) && !unusable.containsKey(key)) {
      try {
        tables.put(key, lookUp(name));
      } catch (SfException e) {
        unusable.put(key, e);
      }
    }
    if (unusable.containsKey(key)) {
      throw unusable.get(key);
    }
    return tables.get(key);
  }

  private LetterEncoder lookUp(String name) throws InterruptedException {
    SfException error = null;
    for (Endpoint endpoint : config.endpoints()) {
      TableCheck check = new TableCheck(sql);
      check.require(TableSpec.builder(name).build());
      try {
        check.admitAsOfRun(endpoint, true); // letters may be old
      } catch (AdmissionDenied denied) {
        if (denied.error().getCause() instanceof SqlFailure e && e.isBlocked()) {
          continue; // its advice, sql_path=off, does not help a replay
        }
        error = denied.error();
        if (error.code() == ErrorCode.TABLE_MISSING) {
          throw new SfException(error.code(), "table " + name + " does not exist; create it");
        }
        continue;
      }
      if (check.facts(name).isPresent()) {
        TableState state = check.known().get(name);
        try {
          return new LetterEncoder(
              state.with(RecordedTypes.forWrite(sql, endpoint, state)),
              check.retentionFloor(name),
              sql.context().clock());
        } catch (SqlFailure e) {
          String why = "the types of table %s cannot be read: %s".formatted(name, e.describe());
          error = new SfException(ErrorCode.CONNECT_FAILED, why, e);
        }
      }
    }
    throw error == null ? withoutSql(name) : error;
  }

  /** A table passes unchecked where there is no SQL, so only another statement tells the cause. */
  private SfException withoutSql(String name) throws InterruptedException {
    String problem = "table " + name + " cannot be looked up";
    try {
      sql.query(config.endpoints().get(0), "SELECT build()");
      problem += "; give the user access to the table through SQL";
    } catch (SqlFailure e) {
      problem += ": " + e.describe() + "; " + (e.isNoSql() ? e.advice() : "run the replay again");
    }
    return new SfException(ErrorCode.TABLE_MISSING, problem);
  }

  private void send(String name, List<Letter> letters) throws InterruptedException {
    if (outage != null) {
      refuse(letters, outage);
      return;
    }
    List<Letter> fitting;
    TableBlock block;
    try {
      LetterEncoder table = table(name);
      block = open().newBlock(name);
      fitting = addAll(letters, table, block);
      if (!table.keeps(block)) {
        send(name, fitting);
        return;
      }
    } catch (SfException e) {
      refuse(letters, e.detail());
      return;
    }
    if (fitting.size() > sender.frameRows()
        || fitting.size() > 1 && sender.frameBytes(block) > sender.frameBytes()) {
      sendHalves(name, fitting);
    } else if (!fitting.isEmpty() && fitting.get(0).version() != null) {
      upsertNewest(name, fitting);
    } else if (!fitting.isEmpty()) {
      publish(block, fitting);
    }
  }

  /** A failure leaves all these letters in their files. Sending them again is idempotent. */
  private void upsertNewest(String name, List<Letter> letters) throws InterruptedException {
    try (ReplayStaging staging =
        ReplayStaging.factory()
            .open(
                config.connectSettings(), name, letters.get(0).version(), /* isNumbered= */ true)) {
      try {
        TableBlock block = sender.newBlock(staging.table());
        for (Letter letter : letters) {
          table(name).put(letter, block);
          block.column(staging.numberColumn(), QwpType.LONG).putLong(block.rows());
          block.endRow();
        }
        admission.require(specOf(staging.table()));
        if (!sender.awaitAcked(sender.publish(block), TIMEOUT_MILLIS)) {
          outage = Escaping.message("no answer from the server: " + sender.state().cause());
          refuse(letters, outage);
          return;
        }
      } finally {
        close(); // the server cannot free a table that a connection has written to
      }
      outdated += staging.commit(letters.size(), /* dropped= */ 0);
    } catch (SfException e) {
      refuse(letters, e.detail());
    }
  }

  private Sender open() throws InterruptedException {
    if (sender == null) {
      admission = new TableCheck(sql);
      try {
        sender = Sender.builder(config).admission(admission).build();
      } catch (SfException e) {
        outage = e.detail();
        throw e;
      }
    }
    return sender;
  }

  /** Returns the letters that fit. */
  private List<Letter> addAll(List<Letter> letters, LetterEncoder table, TableBlock block)
      throws InterruptedException {
    List<Letter> fitting = new ArrayList<>();
    for (Letter letter : letters) {
      if (add(letter, table, block)) {
        fitting.add(letter);
      }
    }
    return fitting;
  }

  private boolean add(Letter letter, LetterEncoder table, TableBlock block)
      throws InterruptedException {
    try {
      table.put(letter, block);
      sender.checkRow(block);
      block.endRow();
      return true;
    } catch (SfException e) {
      block.cancelRowAndItsColumns();
      reasons[letter.index()] = e.detail();
      return false;
    }
  }

  private void sendHalves(String name, List<Letter> letters) throws InterruptedException {
    int half = letters.size() / 2;
    int cut = // between two lines if there are several, so that each arrives whole or not at all
        IntStream.range(1, letters.size())
            .filter(at -> letters.get(at).index() != letters.get(at - 1).index())
            .boxed()
            .min(Comparator.comparingInt(at -> Math.abs(at - half)))
            .orElse(half);
    send(name, letters.subList(0, cut));
    send(name, letters.subList(cut, letters.size()));
  }

  private void publish(TableBlock block, List<Letter> letters) throws InterruptedException {
    admission.require(specOf(block.table()));
    try {
      if (!sender.awaitAcked(sender.publish(block), TIMEOUT_MILLIS)) {
        outage = Escaping.message("no answer from the server: " + sender.state().cause());
        refuse(letters, outage + "; it may have stored this row");
        close();
      }
    } catch (SfException e) {
      boolean aboutRows =
          e.code() == ErrorCode.TABLE_MISMATCH
              || sender
                  .terminalError()
                  .filter(end -> ABOUT_ROWS.contains(end.category()))
                  .isPresent();
      close();
      tables.remove(Names.fold(block.table())); // it may have changed
      if (aboutRows && letters.get(0).index() != letters.get(letters.size() - 1).index()) {
        sendHalves(block.table(), letters);
      } else {
        refuse(letters, e.detail());
      }
    }
  }

  private void refuse(List<Letter> letters, String why) {
    letters.forEach(letter -> reasons[letter.index()] = why);
  }

  @Override
  public void close() {
    if (sender != null) {
      sender.discard();
      sender = null;
    }
  }
}

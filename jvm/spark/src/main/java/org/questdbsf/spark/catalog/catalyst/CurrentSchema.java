package org.questdbsf.spark.catalog.catalyst;

import java.lang.ref.WeakReference;
import java.util.Collections;
import java.util.Map;
import java.util.Optional;
import java.util.WeakHashMap;
import java.util.stream.Stream;
import org.apache.spark.sql.SparkSession;
import org.apache.spark.sql.streaming.StreamingQuery;
import org.apache.spark.sql.streaming.StreamingQueryListener;
import org.questdbsf.runtime.EngineContext;
import org.questdbsf.runtime.PerContext;
import org.questdbsf.spark.internals.ExtendedSessions;
import org.questdbsf.spark.internals.Hook;
import org.questdbsf.spark.internals.Scala;
import org.questdbsf.spark.internals.SessionSettings;
import org.questdbsf.spark.internals.Streams;
import scala.Option;

/**
 * Gives a stream the catalog and schema that were current when it started. Spark runs a stream in a
 * copy of the session, and that copy forgets USE, except for a schema of Spark's own catalog. A
 * name in {@code foreachBatch} would then mean another table.
 *
 * <p>The choice is noted while Spark copies the session, because the job may run another USE right
 * afterwards. The copy cannot take it until it is complete, so it does when it analyzes its first
 * plan, which precedes the first call of {@code foreachBatch}. Fields are copied, since Spark's
 * setter would ask the server whether the schema exists.
 *
 * <p>Without the extension, the catalog adds a listener that does the same. Spark calls it on the
 * stream's thread before the first micro-batch, while {@code start()} still waits.
 */
public final class CurrentSchema {
  private static final String CATALOG = "_currentCatalogName";
  private static final String SCHEMA = "_currentNamespace";
  private static final String OUR_CLASS = "org.questdbsf.spark.QuestDbCatalog";

  /** What the fields of Spark's catalog manager hold. Each is empty until a USE sets it. */
  private record Choice(Option<?> catalog, Option<?> schema) {}

  private static final PerContext<Map<SparkSession, Hook.Use<Choice>>> NOTED =
      PerContext.of(() -> Collections.synchronizedMap(new WeakHashMap<>()));

  private CurrentSchema() {}

  /**
   * Call it while a session is being built. A hook would read that session's settings, which do not
   * exist yet, so a failure is kept for {@link #restore}.
   */
  public static void note(SparkSession session) {
    Map<SparkSession, Hook.Use<Choice>> noted = NOTED.in(EngineContext.shared());
    try {
      Option<?> parent = (Option<?>) Scala.field(session, "parentSessionState");
      if (parent.isDefined()) {
        Choice choice = choiceIn(parent.get());
        noted.put(session, () -> choice);
      }
    } catch (ReflectiveOperationException | RuntimeException e) {
      noted.put(
          session,
          () -> {
            throw new ReflectiveOperationException(e);
          });
    }
  }

  private static Choice choiceIn(Object sessionState) throws ReflectiveOperationException {
    Object manager = Scala.call(sessionState, "catalogManager");
    return new Choice(
        (Option<?>) Scala.field(manager, CATALOG), (Option<?>) Scala.field(manager, SCHEMA));
  }

  /** Covers the later streams of the active session, if it lacks the extension. */
  public static void keepWithoutExtension() {
    Option<SparkSession> active = SparkSession.getActiveSession();
    if (active.isDefined()
        && Streams.current(active.get()) == null
        && !Hook.EXTENSION.attempt(() -> ExtendedSessions.include(active.get())).orElse(false)) {
      listenTo(active.get());
    }
  }

  private static synchronized void listenTo(SparkSession session) {
    if (Stream.of(session.streams().listListeners()).noneMatch(Listener.class::isInstance)) {
      session.streams().addListener(new Listener(session));
    }
  }

  @SuppressWarnings("serial") // Spark 4 declares all listeners serializable
  private static final class Listener extends StreamingQueryListener {
    private final WeakReference<SparkSession> owner; // Spark never removes a session's listeners

    Listener(SparkSession session) {
      this.owner = new WeakReference<>(session);
    }

    @Override
    public void onQueryStarted(QueryStartedEvent event) {
      Optional.ofNullable(owner.get())
          .flatMap(session -> Streams.find(session, event.id().toString()))
          .ifPresent(stream -> Hook.STREAM.attempt(() -> passTo(stream)));
    }

    private static Void passTo(StreamingQuery stream) throws ReflectiveOperationException {
      return apply(choiceIn(stream.sparkSession().sessionState()), Streams.copyOfSession(stream));
    }

    @Override
    public void onQueryProgress(QueryProgressEvent event) {}

    @Override
    public void onQueryTerminated(QueryTerminatedEvent event) {}
  }

  /** Applies the noted choice once, if this thread runs a stream. */
  public static void restore(SparkSession session) {
    Hook.Use<Choice> noted =
        Streams.current(session) == null ? null : NOTED.in(EngineContext.shared()).remove(session);
    if (noted != null) {
      Hook.EXTENSION.attempt(() -> apply(noted.get(), session));
    }
  }

  /** Leaves Spark's behavior as it is unless a name could go to QuestDB, or away from it. */
  private static Void apply(Choice choice, SparkSession session)
      throws ReflectiveOperationException {
    if (isOurs(session, session.conf().get("spark.sql.defaultCatalog"))
        || (choice.catalog.isDefined() && isOurs(session, (String) choice.catalog.get()))) {
      Object manager = Scala.call(session.sessionState(), "catalogManager");
      Scala.setField(manager, CATALOG, choice.catalog);
      Scala.setField(manager, SCHEMA, choice.schema);
    }
    return null;
  }

  private static boolean isOurs(SparkSession session, String catalog) {
    return OUR_CLASS.equals(SessionSettings.all(session).get("spark.sql.catalog." + catalog));
  }
}

package org.questdbsf.spark.monitor.watch;

import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Consumer;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import javax.annotation.Nullable;
import org.questdbsf.error.Warning;
import org.questdbsf.error.WarningCode;
import org.questdbsf.net.Endpoint;
import org.questdbsf.net.sql.SqlFailure;
import org.questdbsf.net.sql.SqlOverHttp;
import org.questdbsf.qwp.Names;
import org.questdbsf.runtime.EngineContext;
import org.questdbsf.runtime.LruMap;
import org.questdbsf.runtime.PerContext;
import org.questdbsf.runtime.Wait;
import org.questdbsf.spark.monitor.state.Caller;
import org.questdbsf.spark.monitor.state.WrittenTables.OnServer;
import org.questdbsf.views.CatchUp;
import org.questdbsf.views.Lag;
import org.questdbsf.views.LenientWait;
import org.questdbsf.views.MaterializedView;
import org.questdbsf.views.ViewList;

/**
 * The last step of a {@code VisibilityWait}: waits for the views of written tables.
 *
 * @param time the caller's timeout
 * @param isRequired whether the caller fails if a view is behind, and so uses all its time
 * @param names the only views that are required; empty for all views of the written tables
 */
public record ViewsWait(
    Wait time, boolean isRequired, List<String> names, Consumer<Warning> warnings) {
  /** The tables whose views were behind at the end of a wait, and who has waited for them. */
  private static final PerContext<Map<OnServer, Caller>> BEHIND =
      PerContext.of(() -> Collections.synchronizedMap(new LruMap<>(256)));

  /**
   * The tables of batch writes that an earlier call has confirmed, although their views were
   * behind. A call that requires the views must not take these for confirmed.
   *
   * @param table null for all tables
   */
  public List<OnServer> leftBehind(Caller caller, @Nullable String table) {
    Map<OnServer, Caller> behind = BEHIND.in(EngineContext.shared());
    synchronized (behind) {
      return behind.entrySet().stream()
          .filter(entry -> isRequired && entry.getValue().equals(caller))
          .map(Map.Entry::getKey)
          .filter(written -> table == null || written.covers(table))
          .map(written -> table == null ? written : only(table, written))
          .toList();
    }
  }

  private static OnServer only(String table, OnServer written) {
    return new OnServer(written.login(), written.hosts(), Set.of(Names.fold(table)));
  }

  /** Records for {@link #leftBehind} how a wait for batch writes has ended. */
  public static void remember(OnServer written, Caller caller, boolean isBehind) {
    BEHIND.in(EngineContext.shared()).compute(written, (key, old) -> isBehind ? caller : null);
  }

  /**
   * Returns what is behind, or why that is unknown. Unless the views are required, also warns of
   * it, except of a view that lags by design, and does not wait for a server that has stopped
   * answering.
   */
  public Optional<String> await(Supplier<SqlOverHttp> sql, Endpoint host, OnServer written)
      throws InterruptedException {
    while (true) {
      try {
        return Optional.of(lags(sql.get(), host, written)).filter(text -> !text.isEmpty());
      } catch (SqlFailure e) {
        String unknown =
            "The materialized views on %s could not be checked: %s".formatted(host, e.describe());
        if (!isRequired && !e.isRefusedLogin()) {
          warnings.accept(new Warning(WarningCode.VIEW_NOT_CHECKED, unknown));
        }
        if (!isRequired || e.isPermanent() || e.isDenied() || e.isRefusedLogin() || time.isOver()) {
          return Optional.of(unknown);
        }
        time.pause();
      }
    }
  }

  private String lags(SqlOverHttp sql, Endpoint host, OnServer written)
      throws SqlFailure, InterruptedException {
    ViewList all = isRequired ? ViewList.of(sql, host) : ViewList.ifAllowed(sql, host);
    List<String> views =
        all.withDependents(view -> written.covers(view.base())).stream()
            .map(MaterializedView::name)
            .toList();
    LenientWait lenient = new LenientWait(sql, host, warnings);
    if (!isRequired) {
      return describe(lenient.awaitUnread(all, views, time::isOver));
    }
    List<String> required = names.isEmpty() ? views : names;
    List<String> missing = required.stream().filter(name -> all.find(name).isEmpty()).toList();
    if (!missing.isEmpty()) {
      return "These are not materialized or live views on %s: %s. Correct the names in views."
          .formatted(host, String.join(", ", missing));
    }
    List<Lag> lags =
        new CatchUp(sql, host, all, required).await((positions, idle) -> time.isOver());
    List<String> others = new ArrayList<>(views);
    all.withBases(required).forEach(view -> others.remove(view.name()));
    if (lags.isEmpty() && !others.isEmpty()) {
      lenient.awaitUnread(ViewList.of(sql, host), others, time::isOver);
    }
    return describe(lags);
  }

  private static String describe(List<Lag> lags) {
    return lags.stream().map(Lag::message).collect(Collectors.joining("\n"));
  }
}

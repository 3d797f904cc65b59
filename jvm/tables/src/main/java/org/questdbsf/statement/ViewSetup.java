package org.questdbsf.statement;

import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.Consumer;
import org.questdbsf.config.SenderConfig;
import org.questdbsf.error.ErrorCode;
import org.questdbsf.error.SfException;
import org.questdbsf.error.Warning;
import org.questdbsf.error.WarningCode;
import org.questdbsf.metadata.ServerTables;
import org.questdbsf.metadata.Sql;
import org.questdbsf.metadata.TableDescription;
import org.questdbsf.qwp.Names;
import org.questdbsf.read.ReadServers;
import org.questdbsf.read.ServerChoice;
import org.questdbsf.runtime.EngineContext;
import org.questdbsf.runtime.Wait;
import org.questdbsf.views.MaterializedView;
import org.questdbsf.views.ShortTtl;
import org.questdbsf.views.ViewList;

/** Creates the materialized views that a job declares. It never changes one that exists. */
public final class ViewSetup {
  /** A server leaves a view out of its list while another client creates it. */
  private static final long LISTING_MILLIS = 10_000;

  private record Declared(String name, StatementText query) {}

  private final List<Declared> views = new ArrayList<>();

  /**
   * Checks the texts, and puts each view after the views that it reads.
   *
   * @param queries each view's SELECT statement, by the view's name
   * @throws SfException CONFIG_INVALID_VALUE
   */
  public ViewSetup(Map<String, String> queries) {
    List<Declared> pending = new ArrayList<>();
    new TreeMap<>(queries).forEach((name, query) -> pending.add(declare(name, query)));
    while (!pending.isEmpty()) {
      Declared next =
          pending.stream()
              .filter(view -> pending.stream().noneMatch(other -> reads(view, other)))
              .findFirst()
              .orElse(pending.get(0));
      pending.remove(next);
      views.add(next);
    }
  }

  private static Declared declare(String name, String query) {
    try {
      return new Declared(name, new StatementText(query == null ? "" : query));
    } catch (SfException e) {
      throw new SfException(
          e.code(), "the query of view '%s' is invalid: %s".formatted(name, e.detail()), e);
    }
  }

  private static boolean reads(Declared view, Declared other) {
    List<String> source = List.of("from", Names.fold(other.name));
    return !view.equals(other) && Collections.indexOfSubList(view.query.normalized(), source) >= 0;
  }

  /**
   * Creates the missing views, and checks those that exist. Idempotent.
   *
   * @throws SfException TABLE_MISMATCH if something else has a view's name, or a view has another
   *     query; VIEW_HISTORY_LOST for a {@link ShortTtl}; as {@link StatementRun#run} if a view
   *     cannot be created
   */
  public void run(SenderConfig config, EngineContext context, Consumer<Warning> warnings)
      throws InterruptedException {
    if (views.isEmpty()) {
      return;
    }
    ServerTables server =
        new ServerChoice(null, null).among(ReadServers.of(config, null, () -> {}, context));
    for (Declared view : views) {
      Optional<TableDescription> found = server.describe(view.name);
      if (found.isEmpty()) {
        create(view, config, context, warnings);
      } else if (found.get().kind() != TableDescription.Kind.MATERIALIZED_VIEW) {
        throw new SfException(
            ErrorCode.TABLE_MISMATCH,
            "materialized view '%s' cannot be created, because a table or another kind of view has that name. Give the view a new name."
                .formatted(view.name));
      }
      // A new view is compared too, because another job may have been faster.
      MaterializedView stored = listed(server, view.name, context).orElse(null);
      if (stored == null) {
        warnings.accept(
            new Warning(
                WarningCode.VIEW_NOT_CHECKED,
                "The query of materialized view '%s' was not compared with the job's, because materialized_views() does not show the view to this user."
                    .formatted(view.name)));
      } else if (!isSame(view.query, stored.sql())) {
        throw new SfException(
            ErrorCode.TABLE_MISMATCH,
            ("materialized view '%s' exists with another query, and was not changed. To apply the"
                    + " job's query, give the view a new name. The existing query is: %s")
                .formatted(view.name, stored.sql().strip().replaceAll("\\s*\\n\\s*", " ")));
      } else if (found.isPresent() && !config.allowed().lifts(ErrorCode.VIEW_HISTORY_LOST)) {
        server.run((sql, host) -> {
          ShortTtl.checkView(sql, host, stored.name(), stored.base(), stored.sql());
          return null;
        });
      }
    }
  }

  private static void create(
      Declared view, SenderConfig config, EngineContext context, Consumer<Warning> warnings) {
    String statement =
        "CREATE MATERIALIZED VIEW IF NOT EXISTS %s AS (%s)"
            .formatted(Sql.identifier(view.name), view.query.sent().strip());
    try {
      StatementRun.run(statement, config, context, true, warnings);
    } catch (SfException e) {
      throw new SfException(
          e.code(), "cannot create materialized view '%s': %s".formatted(view.name, e.detail()), e);
    }
  }

  private static Optional<MaterializedView> listed(
      ServerTables server, String name, EngineContext context) throws InterruptedException {
    Wait wait = Wait.doubling(context.clock(), 20, 500).atMost(LISTING_MILLIS);
    while (true) {
      ViewList all = server.run(ViewList::ifAllowed);
      if (all.find(name).isPresent() || wait.isOver()) {
        return all.find(name);
      }
      wait.pause();
    }
  }

  private static boolean isSame(StatementText declared, String stored) {
    try {
      return declared.normalized().equals(new StatementText(stored).normalized());
    } catch (SfException e) {
      return false; // the declared query has passed this check
    }
  }
}

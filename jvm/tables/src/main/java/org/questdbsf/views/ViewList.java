package org.questdbsf.views;

import java.util.ArrayList;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.questdbsf.net.Endpoint;
import org.questdbsf.net.sql.SqlFailure;
import org.questdbsf.net.sql.SqlOverHttp;
import org.questdbsf.qwp.Names;

/** A server's materialized and live views at one moment. Names may be in any case. Immutable. */
public final class ViewList {
  private final Map<String, MaterializedView> byName = new LinkedHashMap<>();
  private final boolean hidesLiveViews;

  ViewList(Stream<MaterializedView> views, boolean hidesLiveViews) {
    this.hidesLiveViews = hidesLiveViews;
    views.forEach(view -> byName.put(Names.fold(view.name()), view));
  }

  public static ViewList none() {
    return new ViewList(Stream.of(), false);
  }

  /** Lists the views, with one request. */
  public static ViewList of(SqlOverHttp sql, Endpoint host)
      throws SqlFailure, InterruptedException {
    return ViewListing.run(sql, host);
  }

  /** As {@link #of}, but a user who may not list views sees none. */
  public static ViewList ifAllowed(SqlOverHttp sql, Endpoint host)
      throws SqlFailure, InterruptedException {
    try {
      return of(sql, host);
    } catch (SqlFailure e) {
      if (e.isPermanent() || e.isDenied()) {
        return none();
      }
      throw e;
    }
  }

  /** Whether the server has live views that this user may not list. */
  public boolean hidesLiveViews() {
    return hidesLiveViews;
  }

  /** The valid live views of a table or a view, at any depth. */
  public List<MaterializedView> liveOver(String base) {
    return over(base).stream().filter(view -> view.isLive() && !view.isInvalid()).toList();
  }

  /** The valid live views that read a table or a view directly. */
  public List<MaterializedView> liveOn(String base) {
    return liveOver(base).stream().filter(view -> view.base().equalsIgnoreCase(base)).toList();
  }

  public Optional<MaterializedView> find(String name) {
    return Optional.ofNullable(byName.get(Names.fold(name)));
  }

  /** The views of a table at any depth, each after its base. */
  public List<MaterializedView> over(String table) {
    return withDependents(view -> Names.fold(view.base()).equals(Names.fold(table)));
  }

  /** The valid views that read a table, but that QuestDB does not refresh when it changes. */
  public List<MaterializedView> joining(String table) {
    return byName.values().stream()
        .filter(view -> !view.isInvalid() && !view.isLive())
        .filter(view -> view.joins(table) && !over(table).contains(view))
        .toList();
  }

  /** The chosen views and the views over them at any depth, each after its base. */
  public List<MaterializedView> withDependents(Predicate<MaterializedView> isChosen) {
    return inOrder(
        byName.values().stream()
            .filter(view -> chainOf(view.name()).stream().anyMatch(isChosen))
            .toList());
  }

  /** The views among these names and the views that they are computed from, each after its base. */
  public List<MaterializedView> withBases(Collection<String> names) {
    return names.stream().flatMap(name -> chainOf(name).stream()).distinct().toList();
  }

  private List<MaterializedView> inOrder(List<MaterializedView> some) {
    List<String> names = some.stream().map(MaterializedView::name).toList();
    return withBases(names).stream().filter(Set.copyOf(some)::contains).toList();
  }

  /** A view after the views that it is computed from; empty for a table. */
  private List<MaterializedView> chainOf(String name) {
    Set<MaterializedView> seen = new LinkedHashSet<>();
    List<MaterializedView> chain = new ArrayList<>();
    Optional<MaterializedView> next = find(name);
    // A view may have taken the name of its base's dropped base, which closes a circle.
    while (next.isPresent() && seen.add(next.get())) {
      chain.add(0, next.get());
      next = find(next.get().base());
    }
    return chain;
  }
}

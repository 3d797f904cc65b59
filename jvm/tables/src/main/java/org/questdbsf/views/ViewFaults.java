package org.questdbsf.views;

import java.util.ArrayList;
import java.util.List;
import org.questdbsf.error.Warning;
import org.questdbsf.net.Endpoint;
import org.questdbsf.net.sql.SqlOverHttp;

/** Warns of the materialized views that do not follow new rows. Waits for nothing. */
public final class ViewFaults {
  private ViewFaults() {}

  static List<Warning> invalid(SqlOverHttp sql, Endpoint host, List<MaterializedView> views)
      throws InterruptedException {
    List<Warning> warnings = new ArrayList<>();
    for (MaterializedView view : views) {
      if (view.isInvalid()) {
        warnings.add(ViewRestart.warning(sql, host, view));
      }
    }
    return warnings;
  }
}

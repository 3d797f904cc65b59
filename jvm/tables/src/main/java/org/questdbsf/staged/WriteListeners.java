package org.questdbsf.staged;

import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.Consumer;
import org.questdbsf.error.EscapingLogger;
import org.slf4j.Logger;

/** Passes on the warnings and the steps of a {@link StagedWrite}, and remembers the warnings. */
final class WriteListeners {
  private static final Logger LOG = EscapingLogger.of(StagedWrite.class);

  private final CopyOnWriteArrayList<String> notes = new CopyOnWriteArrayList<>();
  private volatile Consumer<String> warnings = text -> LOG.warn("{}", text);
  private volatile Consumer<String> steps = step -> {};

  void warnThrough(Consumer<String> listener) {
    warnings = listener;
  }

  void showStepsThrough(Consumer<String> listener) {
    steps = listener;
  }

  /** Gives each warning once, although the recovery may run several times. */
  void warn(String text) {
    if (notes.addIfAbsent(text)) {
      warnings.accept(text);
    }
  }

  void step(String name) {
    steps.accept(name);
  }

  List<String> notes() {
    return List.copyOf(notes);
  }
}

package org.questdbsf.status;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.questdbsf.fixture.Database.assertTrueEventually;

import java.time.Instant;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.questdbsf.config.Policy;
import org.questdbsf.reject.Category;
import org.questdbsf.reject.SenderError;
import org.questdbsf.runtime.Clock;
import org.questdbsf.runtime.EngineContext;
import org.questdbsf.slot.io.DiskIo;

/** Errors reach the handler after a shortage of threads. */
class ErrorInboxTest {
  /** A thread that has a value here cannot create threads. */
  private static final ThreadLocal<Boolean> NO_THREADS =
      new InheritableThreadLocal<>() {
        @Override
        protected Boolean childValue(Boolean parent) {
          throw new OutOfMemoryError("unable to create native thread");
        }
      };

  private final EngineContext context = new EngineContext(Clock.SYSTEM, DiskIo.PRODUCTION);
  private final List<String> handled = new CopyOnWriteArrayList<>();
  private final ErrorInbox inbox =
      new ErrorInbox(
          "s", 16, e -> handled.add(e.message()), e -> {}, new SenderCounters(), context);

  @AfterEach
  void closeContext() throws Exception {
    context.close();
  }

  @Test
  void theNextErrorRetries() throws Exception {
    offerWithoutThreads("first");
    inbox.offer(error("second"));
    assertTrueEventually(() -> handled.equals(List.of("first", "second")), "both, in order");
  }

  @Test
  void closeRetries() throws Exception {
    offerWithoutThreads("last");
    inbox.close();
    assertTrueEventually(() -> handled.equals(List.of("last")), "the queued error");
  }

  private void offerWithoutThreads(String message) {
    NO_THREADS.set(true);
    try {
      inbox.offer(error(message));
    } catch (OutOfMemoryError e) { // JUnit would abort the whole run
      throw new AssertionError("offer must not fail its caller", e);
    } finally {
      NO_THREADS.remove();
    }
    assertEquals(List.of(), handled);
  }

  private static SenderError error(String message) {
    return new SenderError(
        Category.WRITE_ERROR, Policy.RETRY, 9, 0, 0, 0, "t", 1, message, null, Instant.EPOCH, null);
  }
}

package org.questdbsf.spark.report;

import java.io.Serializable;
import java.time.Instant;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Consumer;
import org.questdbsf.net.HostRound;
import org.questdbsf.net.Retry;
import org.questdbsf.runtime.EngineContext;
import org.questdbsf.runtime.PerContext;
import org.questdbsf.status.SenderState;

/**
 * Tells the driver that a stream stands still, because one of its reads waits for QuestDB.
 *
 * @param reader the executor and thread that wait
 * @param health OK when the wait is over
 * @param limitMillis how long the read waits in all; 0 for no limit
 */
public record ReadWait(String streamId, String reader, Health health, long limitMillis)
    implements Serializable {
  private static final PerContext<AtomicReference<Consumer<ReadWait>>> CHANNEL =
      PerContext.of(() -> new AtomicReference<>(wait -> {}));

  /** Sets the way to the driver from this JVM: a call, or the plugin's messages. */
  public static void sendThrough(Consumer<ReadWait> channel) {
    CHANNEL.in(EngineContext.shared()).set(channel);
  }

  /** The later report of the same wait, with this one's beginning. */
  public ReadWait continuedBy(ReadWait later) {
    Health now = later.health;
    return new ReadWait(
        streamId,
        reader,
        new Health(now.kind(), health.since(), now.cause(), now.causeKind(), now.host(), 0),
        limitMillis);
  }

  /** Reports the waits of a read in this stream. */
  public static Retry.Observer observer(String streamId) {
    return new Retry.Observer() {
      @Override
      public void waits(HostRound round, long waitedMillis, long limitMillis) {
        Instant since = EngineContext.shared().clock().now().minusMillis(waitedMillis);
        String cause = "a read of this stream waits: " + round.describe();
        String host = round.failures().get(round.failures().size() - 1).endpoint().toString();
        send(
            new Health(SenderState.Kind.RECONNECTING, since, cause, round.causeKind(), host, 0),
            limitMillis);
      }

      @Override
      public void ended() {
        send(Health.OK, 0);
      }

      @SuppressWarnings("deprecation") // Java 17 has no other id of a thread
      private void send(Health health, long limitMillis) {
        String reader = ExecutorId.here().id() + "/" + Thread.currentThread().getId();
        CHANNEL
            .in(EngineContext.shared())
            .get()
            .accept(new ReadWait(streamId, reader, health, limitMillis));
      }
    };
  }
}

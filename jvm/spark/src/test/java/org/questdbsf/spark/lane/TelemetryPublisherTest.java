package org.questdbsf.spark.lane;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotNull;

import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.ObjectInputStream;
import java.io.ObjectOutputStream;
import java.lang.reflect.Proxy;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicReference;
import org.apache.spark.api.plugin.PluginContext;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.questdbsf.spark.TestSpark;
import org.questdbsf.spark.driver.QueryRegistry;
import org.questdbsf.spark.driver.QueryRun;
import org.questdbsf.spark.driver.SfHandlers;
import org.questdbsf.spark.driver.SfRegistration;
import org.questdbsf.spark.options.SfOptions;
import org.questdbsf.spark.plan.LaneSettings;
import org.questdbsf.spark.report.SfEvent;
import org.questdbsf.spark.report.SfMetric;
import org.questdbsf.spark.report.TelemetryMessage;

/** Tests how a pool's telemetry reaches the driver between commits. */
@Timeout(600)
class TelemetryPublisherTest {
  private final LaneSettings settings = Pools.settings(Pools.NOWHERE);
  private LanePools.Loan loan;

  @BeforeEach
  void borrow() throws InterruptedException {
    assertNotNull(TestSpark.SESSION, "local mode: this JVM is the driver");
    TelemetryPublisher.connect(QueryRegistry::receive);
    loan = Pools.borrow(settings);
  }

  @AfterEach
  void discard() {
    loan.pool().discard(loan.lane());
  }

  private static QueryRun run() {
    Map<String, String> options = Map.of("addr", "h:1", "table", "t", "timestamp", "ts");
    return new QueryRun(SfOptions.of(options), () -> {});
  }

  @Test
  void inLocalModeTheLedgerOfTheQueryGetsItAtOnce() throws Exception {
    QueryRun run = run();
    QueryRegistry.begin(settings.queryId(), run);
    Pools.publishRow(loan.lane());
    TelemetryPublisher.publish(loan.pool());
    assertEquals(1, run.ledger().value(SfMetric.FRAMES_WRITTEN));
    assertEquals(1, run.ledger().value(SfMetric.UNACKED_FRAMES));
    TelemetryPublisher.publish(loan.pool());
    assertEquals(1, run.ledger().value(SfMetric.FRAMES_WRITTEN), "told once");
    QueryRegistry.end(settings.queryId(), run.ledger(), "stopped");
  }

  @Test
  void eventsOfAQueryThatIsForgottenReachHandlersAllTheSame() throws Exception {
    BlockingQueue<String> heard = new LinkedBlockingQueue<>();
    try (SfRegistration registered =
        SfHandlers.add(event -> heard.add(event.message()), false, 64)) {
      loan.pool().telemetry().enqueue(Pools.event("of a forgotten query"));
      TelemetryPublisher.publish(loan.pool());
      for (String message = heard.poll(60, TimeUnit.SECONDS);
          !"of a forgotten query".equals(message);
          message = heard.poll(60, TimeUnit.SECONDS)) {
        assertNotNull(message, "the event did not come");
      }
    }
  }

  /** An executor's way to its driver: messages arrive, or {@code failure} is thrown. */
  private static PluginContext driver(List<Object> received, AtomicReference<Exception> failure) {
    return (PluginContext)
        Proxy.newProxyInstance(
            PluginContext.class.getClassLoader(),
            new Class<?>[] {PluginContext.class},
            (proxy, method, arguments) -> {
              if (!method.getName().equals("send")) {
                throw new UnsupportedOperationException(method.getName());
              }
              if (failure.get() != null) {
                throw failure.get();
              }
              received.add(arguments[0]);
              return null;
            });
  }

  @Test
  void whatDidNotReachTheDriverIsToldWithTheNextReport() throws Exception {
    List<Object> received = new ArrayList<>();
    AtomicReference<Exception> failure = new AtomicReference<>();
    PluginContext context = driver(received, failure);
    Pools.publishRow(loan.lane());
    loan.pool().telemetry().enqueue(Pools.event("one"));
    for (Exception away : List.of(new IOException("away"), new IllegalStateException("stopped"))) {
      failure.set(away);
      TelemetryPublisher.send(context, loan.pool());
    }
    assertEquals(List.of(), received);
    failure.set(null);
    TelemetryPublisher.send(context, loan.pool());
    TelemetryMessage message = (TelemetryMessage) received.get(0);
    assertEquals(settings.queryId(), message.queryId());
    assertEquals(1, message.report().counted()[SfMetric.FRAMES_WRITTEN.ordinal()]);
    assertEquals(List.of("one"), message.report().events().stream().map(SfEvent::message).toList());
  }

  /** Spark carries it by Java's serialization. */
  @Test
  void newsAreSerializable() throws Exception {
    Pools.publishRow(loan.lane());
    loan.pool().telemetry().enqueue(Pools.event("one"));
    List<Object> received = new ArrayList<>();
    TelemetryPublisher.send(driver(received, new AtomicReference<>()), loan.pool());
    ByteArrayOutputStream bytes = new ByteArrayOutputStream();
    try (ObjectOutputStream out = new ObjectOutputStream(bytes)) {
      out.writeObject(received.get(0));
    }
    try (ObjectInputStream in =
        new ObjectInputStream(new ByteArrayInputStream(bytes.toByteArray()))) {
      TelemetryMessage copy = (TelemetryMessage) in.readObject();
      assertEquals(1, copy.report().counted()[SfMetric.FRAMES_WRITTEN.ordinal()]);
      assertEquals("one", copy.report().events().get(0).message());
    }
  }
}

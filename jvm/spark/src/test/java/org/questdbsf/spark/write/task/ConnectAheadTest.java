package org.questdbsf.spark.write.task;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.questdbsf.spark.write.task.ExactWrite.HELD;

import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.questdbsf.fixture.Database;
import org.questdbsf.sender.HeldFrames;
import org.questdbsf.sender.Sender;
import org.questdbsf.spark.write.pool.TaskLanes;
import org.questdbsf.status.SenderState;

/** The connection that a stream opens for its next commit. */
@Timeout(60)
class ConnectAheadTest extends ExactFixture {
  @Test
  void aFailureWithoutRowsIsNoOutage() throws Exception {
    ExactWrite write = write(HELD).task(values(0, 3));
    write.commit();
    TaskLanes lanes = write.driverLanes();
    Sender sender = lanes.borrow().sender();
    AtomicInteger attempts = new AtomicInteger();
    relay.timesOut = request -> request.startsWith("GET /write") && attempts.incrementAndGet() > 0;

    new HeldFrames(sender).connectAhead();
    Database.assertTrueEventually(sender::waitsForTurn, "the wait for rows");
    assertEquals(1, attempts.get());
    assertEquals(SenderState.Kind.OK, sender.state().kind());
    lanes.release(true);

    relay.timesOut = request -> false;
    write(HELD).task(values(3, 5)).commit();
    assertRows(values(0, 5));
  }
}

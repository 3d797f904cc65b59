package org.questdbsf.planted.error;

import java.time.Instant;
import java.util.Date;
import java.util.function.Supplier;

class AsksTheSystem {
  final Supplier<Instant> time = Instant::now;
  final Date date = new Date();

  long nanos() {
    return System.nanoTime();
  }

  void pause() throws InterruptedException {
    Thread.sleep(1);
  }

  long millis() {
    return System.currentTimeMillis();
  }
}

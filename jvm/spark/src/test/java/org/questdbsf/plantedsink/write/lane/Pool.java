package org.questdbsf.plantedsink.write.lane;

import org.questdbsf.plantedsink.store.Log;

class Pool {
  Log log;

  static class Listener {
    Telemetry telemetry;
  }
}

package org.questdbsf.plantedsink.lane;

class Pool {
  static class Listener {
    Telemetry telemetry;
  }
}

package org.questdbsf.plantedsink.write.lane;

class Telemetry {
  Pool pool;
}

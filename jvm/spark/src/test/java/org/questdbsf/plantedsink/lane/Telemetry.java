package org.questdbsf.plantedsink.lane;

class Telemetry {
  Pool pool;
}

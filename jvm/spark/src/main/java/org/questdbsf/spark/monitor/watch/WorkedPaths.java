package org.questdbsf.spark.monitor.watch;

import java.io.Serializable;
import java.util.Map;
import java.util.Set;
import org.questdbsf.config.SenderConfig;
import org.questdbsf.net.Endpoint;
import org.questdbsf.net.Server;
import org.questdbsf.runtime.EngineContext;
import org.questdbsf.spark.write.plan.LaneSettings;

/**
 * Where a write's login has worked on the driver. Every task that connects carries this, so that a
 * new executor takes neither an outage for a wrong address, nor a rotation for a wrong password.
 */
public record WorkedPaths(SenderConfig config, Map<Endpoint, Set<String>> paths)
    implements Serializable {

  /** Call this on the driver. */
  public static WorkedPaths of(LaneSettings settings) {
    return new WorkedPaths(settings.config(), server(settings.config()).worked());
  }

  /** Call this in the task, before it connects. */
  public void learn() {
    server(config).learn(paths);
  }

  private static Server server(SenderConfig config) {
    return Server.of(config.connectSettings(), EngineContext.shared());
  }
}

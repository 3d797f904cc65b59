package org.questdbsf.testserver;

import org.junit.jupiter.api.AfterEach;

/** Provides the JVM's shared server. Table names must be unique among all subclasses. */
abstract class WithSharedServer {
  static final TestServer server = TestServer.shared();

  @AfterEach
  void resetScript() {
    server.script().reset();
  }
}

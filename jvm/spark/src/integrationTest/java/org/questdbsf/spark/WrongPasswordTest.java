package org.questdbsf.spark;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.questdbsf.error.ErrorCode;
import org.questdbsf.error.SfException;
import org.questdbsf.testserver.TestServer;
import org.questdbsf.testserver.TestServerOptions;

/** Needs a server of its own, with a user. */
@ExtendWith(TestSpark.class)
class WrongPasswordTest {
  @Test
  @Tag("nightly")
  void theErrorNamesTheServerAndNotThePassword() throws Exception {
    try (TestServer guarded =
        TestServer.start(TestServerOptions.defaults().withUser("ann", "right"))) {
      String addr = "127.0.0.1:" + guarded.port();
      SfException error =
          Errors.within(
              assertThrows(
                  Exception.class,
                  () ->
                      TestSpark.batch(TestSpark.rows(1), guarded.port(), "t")
                          .option("username", "ann")
                          .option("password", "wrong-and-secret")
                          .save()));
      assertEquals(ErrorCode.AUTH_FAILED, error.code(), error.getMessage());
      Errors.says(error.getMessage(), addr, "401");
      assertEquals(-1, error.getMessage().indexOf("wrong-and-secret"));
      TestSpark.batch(TestSpark.rows(10), guarded.port(), "t")
          .option("username", "ann")
          .option("password", "right")
          .option("create_table", "on")
          .save();
    }
  }
}

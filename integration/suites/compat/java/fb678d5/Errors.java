import static java.time.temporal.ChronoUnit.MICROS;

import org.questdbsf.config.SenderConfig;
import org.questdbsf.error.SfException;
import org.questdbsf.sender.Sender;
import org.questdbsf.status.SenderErrorHandler;

/** Bad rows as release fb678d5 treated them. Never edit it to make it pass. */
public final class Errors {
  public static void main(String[] arguments) throws Exception {
    String plain = "ws::addr=" + arguments[0] + ";";
    String stored = plain + "sf_dir=" + arguments[1] + ";sf_min_free_bytes=0;";
    SenderErrorHandler handler =
        error -> System.out.println(error.policy() + " " + error.table() + " " + error.rows());
    try (Sender sender = Sender.builder(SenderConfig.parse(stored)).errorHandler(handler).build()) {
      String[] sites = {null, "a", null};
      long[] numbers = {1, 300, 2};
      for (int i = 0; i < 3; i++) {
        sender.table("keyed").symbol("site", sites[i]).longColumn("n", i).at(i, MICROS);
        sender.table("bytes").longColumn("n", numbers[i]).at(i, MICROS);
        sender.flush();
      }
      sender.drain(60_000);
    }
    try (Sender sender = Sender.fromConfig(plain)) {
      sender.table("bytes").stringColumn("n", "a").at(9, MICROS);
      sender.drain(60_000);
    } catch (SfException e) {
      System.out.println("text refused");
    }
  }
}

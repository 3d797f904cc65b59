package org.questdbsf.command;

import java.io.IOException;
import java.io.PrintStream;
import java.nio.charset.StandardCharsets;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Function;
import org.questdbsf.error.SfException;
import org.questdbsf.net.JsonString;
import org.questdbsf.net.sql.JsonReader;
import org.questdbsf.net.sql.JsonReader.MalformedJsonException;
import org.questdbsf.runtime.UserText;
import org.questdbsf.slot.dir.SlotRepair;
import org.questdbsf.slot.io.DiskIo;
import org.questdbsf.slot.log.Marks;

/**
 * Repairs the slot that the argument names, for {@code questdb-sf slots repair --yes}.
 *
 * <p>Standard input is a {@link SlotRepair.Plan} as a JSON object with {@code files}, {@code
 * format}, {@code aside}, {@code cut} and {@code marks}. The marks are null if no frame is kept, or
 * have {@code acked}, {@code head}, {@code written}, {@code forced} and {@code active}. The answer
 * is a JSON object with {@code code} and {@code error}, both null on success.
 */
public final class RepairCommand {
  private RepairCommand() {}

  /** Runs the command. */
  public static void main(String[] args) throws IOException, MalformedJsonException {
    var out = new PrintStream(System.out, true, StandardCharsets.UTF_8);
    String json = new String(System.in.readAllBytes(), StandardCharsets.UTF_8);
    try {
      SlotRepair.Plan plan = plan((Map<?, ?>) JsonReader.readExactly(json));
      SlotRepair.apply(UserText.path(args[0]).toAbsolutePath(), plan, DiskIo.PRODUCTION);
      out.println("{\"code\": null, \"error\": null}");
    } catch (SfException e) {
      out.printf("{\"code\": \"%s\", \"error\": %s}%n", e.code(), JsonString.quote(e.getMessage()));
    }
  }

  private static SlotRepair.Plan plan(Map<?, ?> json) {
    Marks marks = Marks.EMPTY;
    long active = 0;
    if (json.get("marks") instanceof Map<?, ?> fsns) {
      Function<String, Long> fsn = key -> number(fsns.get(key));
      marks =
          new Marks(
              fsn.apply("acked"), fsn.apply("head"), fsn.apply("written"), fsn.apply("forced"));
      active = fsn.apply("active");
    }
    return new SlotRepair.Plan(
        byName(json.get("files"), String.class::cast),
        (int) number(json.get("format")),
        ((List<?>) json.get("aside")).stream().map(String.class::cast).toList(),
        byName(json.get("cut"), RepairCommand::number),
        marks,
        active);
  }

  private static <T> Map<String, T> byName(Object json, Function<Object, T> convert) {
    Map<String, T> values = new HashMap<>();
    ((Map<?, ?>) json).forEach((name, value) -> values.put((String) name, convert.apply(value)));
    return values;
  }

  private static long number(Object json) {
    return Long.parseLong(((JsonReader.Digits) json).text());
  }
}

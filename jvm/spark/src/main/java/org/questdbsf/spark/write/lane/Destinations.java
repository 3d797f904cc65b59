package org.questdbsf.spark.write.lane;

import java.io.Serializable;
import java.util.List;
import java.util.stream.Stream;
import org.questdbsf.admission.Receipts.Receipt;

/**
 * Where the frames that tasks have sent themselves began to go.
 *
 * @param first each lane's first receipt for each table
 */
public record Destinations(List<Receipt> first, long frames) implements Serializable {
  public static final Destinations NONE = new Destinations(List.of(), 0);

  public Destinations plus(Destinations other) {
    return new Destinations(
        Stream.concat(first.stream(), other.first.stream()).toList(), frames + other.frames);
  }
}

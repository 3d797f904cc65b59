package org.questdbsf.spark.monitor.ui;

import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.function.IntToLongFunction;
import java.util.function.LongFunction;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.questdbsf.spark.monitor.ui.Timeline.Sample;
import org.questdbsf.spark.report.Amounts;

/** Draws one figure over time as SVG, with the outages behind it. */
record Chart(List<Sample> samples, Times times) {
  private static final int WIDTH = 1000;
  private static final int HEIGHT = 100;
  private static final long LEAST_SPAN_MILLIS = 60_000;

  /** Micro-batches come in bursts, so a rate is taken over at least this long. */
  private static final long RATE_MILLIS = 10_000;

  Html waiting() {
    return draw("Backlog: pending rows", i -> samples.get(i).waiting(), Amounts::count, 10);
  }

  Html age() {
    return draw(
        "Backlog: age of the oldest row",
        i -> samples.get(i).oldestMillis(),
        Times::duration,
        10_000);
  }

  Html rate() {
    return draw("Throughput (rows/s)", this::rateAt, Amounts::count, 10);
  }

  private long rateAt(int index) {
    Sample last = samples.get(index);
    Sample first = last;
    for (int i = index - 1; i >= 0 && last.at() - first.at() < RATE_MILLIS; i--) {
      first = samples.get(i);
    }
    long rows = Math.max(0, last.written() - first.written()); // a restart counts from 0
    return Math.round(1000.0 * rows / Math.max(1, last.at() - first.at()));
  }

  private Html draw(String title, IntToLongFunction value, LongFunction<String> unit, long least) {
    long most =
        Math.max(least, IntStream.range(0, samples.size()).mapToLong(value).max().orElse(0));
    String points =
        IntStream.range(0, samples.size())
            .mapToObj(
                i -> x(samples.get(i).at()) + "," + (HEIGHT - HEIGHT * value.applyAsLong(i) / most))
            .collect(Collectors.joining(" "));
    return Html.of(
        """
        <figure class="sf-chart"><figcaption>%s <span>scale: 0 to %s</span></figcaption>
        <svg viewBox="0 -3 %s %s" preserveAspectRatio="none" role="img" aria-label="%1$s">%s
        <polygon points="%s,%s %s %s,%7$s"/><polyline points="%8$s"/></svg>
        <div class="sf-axis"><span>%s</span><span>%s</span></div></figure>
        """,
        title,
        unit.apply(most),
        WIDTH,
        HEIGHT + 4,
        outages(),
        x(samples.get(0).at()),
        HEIGHT,
        points,
        WIDTH,
        times.clock(Instant.ofEpochMilli(start())),
        times.clock(Instant.ofEpochMilli(end())));
  }

  /** A sample stands for the time since the one before it. */
  private Html outages() {
    List<Html> bands = new ArrayList<>();
    int from = -1;
    for (int i = 0; i <= samples.size(); i++) {
      boolean healthy = i == samples.size() || samples.get(i).healthy();
      if (!healthy && from < 0) {
        from = Math.max(0, i - 1);
      } else if (healthy && from >= 0) {
        long left = x(samples.get(from).at());
        long width = Math.max(3, x(samples.get(i - 1).at()) - left);
        bands.add(
            Html.of(
                "<rect x=\"%s\" y=\"-3\" width=\"%s\" height=\"%s\"/>", left, width, HEIGHT + 4));
        from = -1;
      }
    }
    return Html.join(bands.stream());
  }

  private long end() {
    return samples.get(samples.size() - 1).at();
  }

  private long start() {
    return Math.min(samples.get(0).at(), end() - LEAST_SPAN_MILLIS);
  }

  private long x(long at) {
    return WIDTH * (at - start()) / (end() - start());
  }
}

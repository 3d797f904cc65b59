package org.questdbsf.deliver;

import java.util.Collections;
import java.util.HashMap;
import java.util.Map;
import java.util.function.IntConsumer;
import org.questdbsf.net.Endpoint;

/**
 * The maximum frame size: 90 % of the smallest batch cap that the hosts last advertised, or 120 KiB
 * until one has. A frame must also fit a segment. The loop writes, the producer reads.
 */
final class FrameSizeLimit {
  /** Below the smallest receive buffer that servers are known to run with. */
  static final int DEFAULT_LIMIT = 120 * 1024;

  /** A smaller cap is unusable; the host is skipped until it accepts the frames. */
  static final int MIN_CAP = 4096;

  private final int maxFrameBytes;
  private final int hosts;
  private final int remembered;
  private final IntConsumer onChange;
  private final Map<Endpoint, Integer> advertised = new HashMap<>();
  private int largestEver; // the loop only
  private volatile int smallest;
  private volatile int largest; // 0 until all hosts have advertised a cap

  /**
   * @param maxFrameBytes the largest frame that fits a segment
   * @param hosts the number of hosts
   * @param remembered the smallest cap seen earlier, or 0; applies until all hosts have advertised
   *     a cap
   * @param onChange receives the smallest cap when it changes, to persist it
   */
  FrameSizeLimit(int maxFrameBytes, int hosts, int remembered, IntConsumer onChange) {
    this.maxFrameBytes = maxFrameBytes;
    this.hosts = hosts;
    this.remembered = remembered < MIN_CAP ? 0 : remembered;
    this.smallest = this.remembered;
    this.largestEver = this.remembered;
    this.onChange = onChange;
  }

  /** Records a host's cap, which is 0 if it advertised none. */
  void seen(Endpoint host, int cap) {
    if (cap < MIN_CAP) {
      return;
    }
    advertised.put(host, cap);
    largestEver = Math.max(largestEver, cap);
    boolean allKnown = advertised.size() >= hosts;
    int assumed = allKnown || remembered == 0 ? Integer.MAX_VALUE : remembered;
    int min = Math.min(assumed, Collections.min(advertised.values()));
    largest = allKnown ? Collections.max(advertised.values()) : 0;
    if (min != smallest) {
      smallest = min;
      onChange.accept(min);
    }
  }

  /** The smallest cap in effect, or 0 if none is known. */
  int smallest() {
    return smallest;
  }

  /** The maximum size of a new frame, in bytes. */
  int limit() {
    int cap = smallest;
    return cap == 0 ? Math.min(maxFrameBytes, DEFAULT_LIMIT) : limit(cap);
  }

  /** Whether all hosts have advertised a cap and a frame of this size is too large for each. */
  boolean fitsNoHost(long bytes) {
    int cap = largest;
    return cap != 0 && bytes > limit(cap);
  }

  /** Whether no known cap has ever allowed a frame of this size, so that it was stored unjudged. */
  boolean neverFitted(int bytes) {
    return bytes > Math.max(DEFAULT_LIMIT, largestEver);
  }

  private int limit(int cap) {
    return Math.min(maxFrameBytes, (int) (cap * 9L / 10));
  }
}

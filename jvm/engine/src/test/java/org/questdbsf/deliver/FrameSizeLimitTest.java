package org.questdbsf.deliver;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.questdbsf.net.Endpoint;

/** Tests the frame size that follows from the caps of several hosts. */
class FrameSizeLimitTest {
  @Test
  void sizesOfFrames() {
    List<Integer> seen = new ArrayList<>();
    final Endpoint a = new Endpoint("a", 1);
    final Endpoint b = new Endpoint("b", 1);
    FrameSizeLimit cap = new FrameSizeLimit(1 << 20, 2, 0, seen::add);
    assertEquals(120 * 1024, cap.limit());
    cap.seen(a, 0);
    assertEquals(120 * 1024, cap.limit());
    cap.seen(a, 2_000_000);
    assertEquals(1 << 20, cap.limit(), "a segment is smaller");
    cap.seen(b, 100_000);
    assertEquals(90_000, cap.limit(), "either host may get the next frame");
    cap.seen(a, 500_000);
    assertEquals(90_000, cap.limit());
    cap.seen(b, 400_000);
    assertEquals(360_000, cap.limit(), "a host counts by what it said last");
    cap.seen(b, 1);
    assertEquals(360_000, cap.limit(), "no size for frames");
    assertEquals(List.of(2_000_000, 100_000, 400_000), seen);
  }

  @Test
  void aFrameFitsNoHostOnlyIfAllAdvertisedACap() {
    final Endpoint a = new Endpoint("a", 1);
    final Endpoint b = new Endpoint("b", 1);
    FrameSizeLimit cap = new FrameSizeLimit(1 << 20, 2, 10_000, c -> {});
    assertFalse(cap.fitsNoHost(20_000), "what is remembered is of the past");
    cap.seen(a, 8_192);
    assertFalse(cap.fitsNoHost(20_000), "the other may take more");
    cap.seen(b, 2_000_000);
    assertFalse(cap.fitsNoHost(20_000));
    assertTrue(cap.fitsNoHost((1 << 20) + 1), "no segment does");
    cap.seen(b, 20_000);
    assertFalse(cap.fitsNoHost(18_000));
    assertTrue(cap.fitsNoHost(18_001));
  }

  @Test
  void aRememberedCapHoldsUntilAllHostsAdvertisedOne() {
    FrameSizeLimit cap = new FrameSizeLimit(1 << 20, 2, 10_000, c -> {});
    assertEquals(9_000, cap.limit());
    cap.seen(new Endpoint("a", 1), 100_000);
    assertEquals(9_000, cap.limit());
    cap.seen(new Endpoint("b", 1), 50_000);
    assertEquals(45_000, cap.limit());
    assertEquals(FrameSizeLimit.DEFAULT_LIMIT, new FrameSizeLimit(1 << 20, 1, 1, c -> {}).limit());
  }
}

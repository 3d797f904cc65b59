package org.questdbsf.net.ws;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotSame;
import static org.junit.jupiter.api.Assertions.assertSame;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.netty.buffer.ByteBuf;
import java.util.Collections;
import java.util.IdentityHashMap;
import java.util.Set;
import org.junit.jupiter.api.Test;

class MessageBuffersTest {
  private final MessageBuffers buffers = new MessageBuffers();

  private static final int MEGABYTE = 1 << 20;

  private ByteBuf offHeap(int bytes, int last) {
    ByteBuf direct = buffers.allocateDirect(bytes);
    assertTrue(direct.isDirect() && direct.capacity() >= bytes);
    direct.writeZero(bytes - 1).writeByte(last);
    assertEquals(bytes, direct.readableBytes());
    assertEquals(last, direct.getByte(bytes - 1));
    return direct;
  }

  @Test
  void aDirectBufferIsUsedAgainUnlessItIsTooSmallOrStillInUse() {
    ByteBuf first = offHeap(MEGABYTE, 1);
    buffers.recycle(first);
    assertSame(first, offHeap(MEGABYTE - 100, 2));
    buffers.recycle(first.retain());
    ByteBuf second = offHeap(MEGABYTE, 3);
    assertNotSame(first, second);
    assertTrue(first.release());
    buffers.recycle(second);
    ByteBuf larger = offHeap(MEGABYTE + 1, 4);
    assertEquals(0, second.refCnt());
    buffers.close();
    buffers.recycle(larger);
    assertEquals(0, larger.refCnt());
  }

  @Test
  void framesOfNearlyEqualSizeUseTheSameArrays() {
    Set<byte[]> arrays = Collections.newSetFromMap(new IdentityHashMap<>());
    for (int i = 0; i < 100; i++) {
      ByteBuf first = buffers.allocate(MEGABYTE - i * 100);
      ByteBuf second = buffers.allocate(MEGABYTE - i * 200);
      assertNotSame(first.array(), second.array());
      arrays.add(first.array());
      arrays.add(second.array());
      first.release();
      second.release();
    }
    assertEquals(2, arrays.size());
  }

  @Test
  void aBufferIsEmptyAndHasTheRequestedCapacity() {
    for (int bytes : new int[] {0, 1, 65_536, 65_537, 3 * MEGABYTE}) {
      ByteBuf buffer = buffers.allocate(bytes);
      assertTrue(buffer.hasArray());
      assertEquals(0, buffer.readableBytes());
      assertEquals(0, buffer.arrayOffset());
      assertTrue(buffer.array().length >= bytes);
      buffer.writerIndex(bytes);
      buffer.release();
    }
  }

  @Test
  void whatIsTooSmallIsNotUsedAndWhatIsLargeIsNotKept() {
    ByteBuf small = buffers.allocate(10);
    small.release();
    ByteBuf large = buffers.allocate(3 * MEGABYTE);
    byte[] array = large.array();
    assertTrue(array.length >= 3 * MEGABYTE);
    large.release();
    ByteBuf next = buffers.allocate(10);
    assertNotSame(array, next.array());
    byte[] kept = next.array();
    next.release();
    assertSame(kept, buffers.allocate(20).array());
  }
}

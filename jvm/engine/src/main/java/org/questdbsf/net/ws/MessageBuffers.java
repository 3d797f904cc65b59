package org.questdbsf.net.ws;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.netty.buffer.UnpooledByteBufAllocator;
import io.netty.buffer.UnpooledHeapByteBuf;
import java.util.concurrent.ArrayBlockingQueue;
import java.util.concurrent.BlockingQueue;
import org.questdbsf.runtime.EngineContext;
import org.questdbsf.runtime.PerContext;

/**
 * Reusable buffers for messages, shared by all connections of a context. Netty's pool frees a chunk
 * as soon as it is empty, and a chunk holds only a few one-megabyte messages. At full speed it
 * would create twice as much garbage as data sent. Thread-safe.
 */
final class MessageBuffers implements AutoCloseable {
  /** Sizes are rounded up to this, so that frames of nearly equal size can use the same arrays. */
  static final int STEP = 64 * 1024;

  /** Larger messages are rare, so their arrays are not pooled. */
  private static final int MAX_POOLED_BYTES = 2 * 1024 * 1024;

  private static final int MAX_POOLED_ARRAYS = 8;

  private static final PerContext<MessageBuffers> SHARED = PerContext.of(MessageBuffers::new);

  private final BlockingQueue<byte[]> arrays = new ArrayBlockingQueue<>(MAX_POOLED_ARRAYS);
  private final BlockingQueue<ByteBuf> directs = new ArrayBlockingQueue<>(MAX_POOLED_ARRAYS);
  private volatile boolean closed;

  /** Returns the context's pool. */
  static MessageBuffers of(EngineContext context) {
    return SHARED.in(context);
  }

  /** Returns an array-backed buffer with at least the given capacity. */
  ByteBuf allocate(int bytes) {
    return new PooledBuffer(take(Math.max(1, bytes))).clear();
  }

  private byte[] take(int bytes) {
    byte[] array = arrays.poll();
    if (array != null && array.length >= bytes) {
      return array;
    }
    // Drop an array that is too small, since messages are larger now.
    return new byte[roundUp(bytes)];
  }

  private static int roundUp(int bytes) {
    return (int) Math.min(Integer.MAX_VALUE - 8L, (bytes + STEP - 1L) / STEP * STEP);
  }

  /** Returns an empty direct buffer with at least the given capacity, for {@link #recycle}. */
  ByteBuf allocateDirect(int bytes) {
    ByteBuf direct = directs.poll();
    if (direct != null && direct.capacity() >= bytes) {
      return direct.clear();
    }
    if (direct != null) {
      direct.release();
    }
    return Unpooled.directBuffer(roundUp(bytes));
  }

  /** Takes back a direct buffer. One that the channel still refers to is not used again. */
  void recycle(ByteBuf direct) {
    if (direct.refCnt() > 1 || direct.capacity() > MAX_POOLED_BYTES || !directs.offer(direct)) {
      direct.release();
    } else if (closed) {
      close();
    }
  }

  /** Frees the direct buffers, which the garbage collector may never do. */
  @Override
  public void close() {
    closed = true;
    for (ByteBuf direct; (direct = directs.poll()) != null; ) {
      direct.release();
    }
  }

  private final class PooledBuffer extends UnpooledHeapByteBuf {
    PooledBuffer(byte[] array) {
      super(UnpooledByteBufAllocator.DEFAULT, array, Integer.MAX_VALUE);
    }

    @Override
    protected byte[] allocateArray(int bytes) {
      return take(bytes);
    }

    @Override
    protected void freeArray(byte[] array) {
      if (array.length <= MAX_POOLED_BYTES) {
        arrays.offer(array);
      }
    }
  }
}

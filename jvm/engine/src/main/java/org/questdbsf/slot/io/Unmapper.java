package org.questdbsf.slot.io;

import java.lang.reflect.Field;
import java.nio.ByteBuffer;

/** Unmaps a file without waiting for the garbage collector, which Java 17 allows only by Unsafe. */
final class Unmapper {
  private Unmapper() {}

  /** Returns false if the JVM denies it. The garbage collector then unmaps the file later. */
  static boolean unmap(ByteBuffer map) {
    try {
      Class<?> unsafe = Class.forName("sun.misc.Unsafe");
      Field instance = unsafe.getDeclaredField("theUnsafe");
      instance.setAccessible(true);
      unsafe.getMethod("invokeCleaner", ByteBuffer.class).invoke(instance.get(null), map);
      return true;
    } catch (ReflectiveOperationException | RuntimeException denied) {
      return false;
    }
  }
}

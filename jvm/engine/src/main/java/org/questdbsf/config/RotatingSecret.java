package org.questdbsf.config;

import java.io.Serializable;
import java.util.function.Supplier;

/**
 * A password or token in a file, whose {@linkplain org.questdbsf.net.Login rotation} is awaited. It
 * takes the place of a {@link SecretRef} in a {@link Setting}. Neither its equality nor its {@code
 * toString} depends on the secret's value.
 */
public interface RotatingSecret extends Supplier<String>, Serializable {

  /** A secret that is the whole text of a file. */
  record InFile(SecretRef file) implements RotatingSecret {
    @Override
    public String get() {
      return file.resolve();
    }

    @Override
    public String toString() {
      return file.toString();
    }
  }
}

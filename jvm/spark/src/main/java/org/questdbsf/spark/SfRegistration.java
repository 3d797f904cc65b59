package org.questdbsf.spark;

import org.questdbsf.Stable;

/**
 * A handler's registration under its old name.
 *
 * @deprecated import {@link org.questdbsf.spark.driver.SfRegistration}
 */
@Deprecated
@Stable
public final class SfRegistration implements AutoCloseable {
  private final org.questdbsf.spark.driver.SfRegistration current;

  SfRegistration(org.questdbsf.spark.driver.SfRegistration current) {
    this.current = current;
  }

  /** Includes events of newer kinds, which the handler does not see. */
  public long delivered() {
    return current.delivered();
  }

  public long failed() {
    return current.failed();
  }

  public long dropped() {
    return current.dropped();
  }

  public int waiting() {
    return current.waiting();
  }

  public String lastFailure() {
    return current.lastFailure();
  }

  public void remove() {
    current.remove();
  }

  @Override
  public void close() {
    current.close();
  }
}

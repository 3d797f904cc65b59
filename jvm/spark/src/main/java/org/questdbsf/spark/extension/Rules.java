package org.questdbsf.spark.extension;

import org.apache.spark.sql.SparkSessionExtensions;
import org.apache.spark.sql.SparkSessionExtensionsProvider;
import org.questdbsf.spark.internals.Hook;
import org.questdbsf.spark.options.JavaRelease;
import scala.runtime.BoxedUnit;

/** Registers the connector's rules with a session that is being built. See {@link JavaRelease}. */
public abstract class Rules implements SparkSessionExtensionsProvider {
  @Override
  public final BoxedUnit apply(SparkSessionExtensions extensions) {
    if (JavaRelease.isSupported()) {
      Hook.EXTENSION.run(() -> SessionRules.addTo(extensions));
    }
    return BoxedUnit.UNIT;
  }
}

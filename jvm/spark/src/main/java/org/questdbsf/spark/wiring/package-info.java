/**
 * Chooses what is behind the interfaces of a write. {@link org.questdbsf.spark.wiring.Features} is
 * the only class that knows both {@code write} and all of {@code store}, {@code checks} and {@code
 * advice}.
 */
@org.questdbsf.Internal
package org.questdbsf.spark.wiring;

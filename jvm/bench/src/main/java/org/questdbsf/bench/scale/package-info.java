/**
 * {@code make scale}: what many lanes, tables and symbols, and a large slot, cost the process that
 * writes. Start with {@link org.questdbsf.bench.scale.ScaleBench}. Not part of the product.
 */
@org.questdbsf.Internal
package org.questdbsf.bench.scale;

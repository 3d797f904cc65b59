/**
 * The error type that every package raises, and its codes. Must not depend on: any other package.
 * Start with {@link org.questdbsf.error.ErrorCode}.
 */
@org.questdbsf.Internal
package org.questdbsf.error;

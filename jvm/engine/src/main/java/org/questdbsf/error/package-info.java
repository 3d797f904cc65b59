/**
 * The error type that every room raises, and its codes. Must not depend on: any other room. Start
 * with {@link org.questdbsf.error.ErrorCode}.
 */
@org.questdbsf.Internal
package org.questdbsf.error;

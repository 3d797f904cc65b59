package org.questdbsf.sender;

import org.questdbsf.Stable;

/**
 * The error handler under its old name.
 *
 * @deprecated import {@link org.questdbsf.status.SenderErrorHandler}
 */
@Deprecated
@FunctionalInterface
@Stable
public interface SenderErrorHandler extends org.questdbsf.status.SenderErrorHandler {}

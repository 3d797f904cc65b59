package org.questdbsf.sender;

/**
 * The error handler under its old name.
 *
 * @deprecated import {@link org.questdbsf.status.SenderErrorHandler}
 */
@Deprecated
@FunctionalInterface
public interface SenderErrorHandler extends org.questdbsf.status.SenderErrorHandler {}

/**
 * The error type that every package raises, and its codes. Must not depend on: any other package.
 * Start with {@link org.questdbsf.error.ErrorCode}. {@link org.questdbsf.error.WarningCode} has the
 * codes of warnings. A {@link org.questdbsf.error.Fact}, such as a {@code Reason} or {@code
 * AdvisedSettings}, tells other code more than the error code does.
 *
 * <p>{@code Escaping}, {@code EscapingLogger} and {@code ShellWord} make text safe for messages,
 * logs and advised commands. {@code PlainErrors} serializes errors for a receiver that lacks this
 * library. {@code CauseKind} classifies the cause of a wait.
 */
@org.questdbsf.Internal
package org.questdbsf.error;

/**
 * Process-wide state. {@link org.questdbsf.runtime.EngineContext} owns it: the {@link
 * org.questdbsf.runtime.Clock}, the disk, {@link org.questdbsf.runtime.WarnOnce}, and whatever
 * higher packages declare as {@link org.questdbsf.runtime.PerContext}: threads, event loops,
 * registries by server. Only this package reads the system clock, sleeps or has mutable static
 * state. Code that must poll uses {@link org.questdbsf.runtime.Wait}.
 *
 * <p>{@link org.questdbsf.runtime.LogContext} sets the MDC fields of a thread's log lines. {@link
 * org.questdbsf.runtime.WarningLog} logs each warning with its code, unless {@link
 * org.questdbsf.runtime.IgnoredWarnings} hides it. {@link org.questdbsf.runtime.StandIns} keeps
 * temporary tables out of messages. {@link org.questdbsf.runtime.OwnCommits} remembers when this
 * process has changed a table.
 *
 * <p>May depend on: {@code error}, {@code slot.io}. Must not depend on: the types that it holds for
 * other packages.
 */
@org.questdbsf.Internal
package org.questdbsf.runtime;

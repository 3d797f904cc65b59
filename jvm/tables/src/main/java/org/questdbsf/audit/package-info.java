/**
 * Finds out whether a server still has the transactions that it has acknowledged. A {@link
 * org.questdbsf.audit.Mark} names one, and {@link org.questdbsf.audit.LogAudit} looks for it. A
 * {@link org.questdbsf.audit.StatementCount} shows whether a statement may have removed their rows.
 *
 * <p>Must not depend on: reads, or staged writes.
 */
@org.questdbsf.Internal
package org.questdbsf.audit;

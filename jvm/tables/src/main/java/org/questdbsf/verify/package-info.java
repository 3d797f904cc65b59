/**
 * The program of {@code questdb-sf verify}, which tries on a server what the connector assumes.
 *
 * <p>Reading order: {@link org.questdbsf.verify.VerifyCommand}; {@code Verification}, which runs
 * the trials and cleans up; {@code TrialRun}, which runs one and gives its {@code TrialResult};
 * {@code VerifyReport} with its {@code Anonymizer}.
 *
 * <p>Nothing else in the product depends on this package, or on those below it.
 */
@org.questdbsf.Internal
package org.questdbsf.verify;

/**
 * Classifies a server's refusal and selects its policy. {@code RefusalHandler} in {@code
 * deliver.core} acts on it: {@link org.questdbsf.reject.Category}, {@code FrameRefusal} (can
 * sending it again help?), {@code ErrorPolicy}, {@link org.questdbsf.reject.SenderError} (passed to
 * the handler), {@code PoisonDetector}, {@code UnansweredDisconnects} and {@code TableActivity}
 * (distinguish a bad frame from a transient failure), {@link org.questdbsf.reject.DeadLetterSink}
 * (where dropped frames are kept; {@code LocalDeadLetters}: beside the slots), and {@code
 * RefusalCount}.
 *
 * <p>Only {@code LocalDeadLetters} touches the disk. May depend on: {@code config}, {@code error},
 * {@code runtime}, {@code slot.io}, values of {@code net} and {@code net.ws}. Must not depend on: a
 * ring, a connection, a loop.
 */
@org.questdbsf.Internal
package org.questdbsf.reject;

/**
 * {@code make hostile}: tests the sender against a server that misbehaves in many ways.
 *
 * <p>Start with {@link org.questdbsf.hostile.Mode} (one misbehaviour and its expected outcome) and
 * the lists of modes ({@code HandshakeModes}, {@code FrameModes}, {@code CloseModes}, {@code
 * ReplyModes}, {@code SilenceModes}, {@code FloodModes}, {@code SqlModes}). {@link
 * org.questdbsf.hostile.Trial} runs a mode against a {@code HostileServer}, which has one {@code
 * Conversation} per connection. This package uses only the engine's public interface.
 */
package org.questdbsf.hostile;

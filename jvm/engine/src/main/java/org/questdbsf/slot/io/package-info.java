/**
 * Disk access. {@link org.questdbsf.slot.io.DiskIo} is the only way to access a slot's files, so
 * that a test can fail each operation; {@code FileDiskIo} is the real implementation. It opens only
 * regular files of this user, and uses {@code LibC} (the system calls that Java lacks; it loads JNA
 * when the first slot is opened).
 *
 * <p>Must not depend on: any other package.
 */
@org.questdbsf.Internal
package org.questdbsf.slot.io;

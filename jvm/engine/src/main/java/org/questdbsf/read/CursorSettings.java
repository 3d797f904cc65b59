package org.questdbsf.read;

import java.io.Serializable;
import org.questdbsf.config.SenderConfig;

/**
 * What all cursors of one read share.
 *
 * @param connection the servers and credentials; secrets are resolved where the cursor runs
 * @param identity the identity that the table must have; null if one cursor reads all rows, so that
 *     it may take whichever table has the name when it begins
 * @param rowBytes the expected width of a row; 0 if it is unknown
 * @param maxBatchRows the most rows in one batch
 * @param compressionLevel the zstd level to ask for; 0 for no compression
 */
public record CursorSettings(
    SenderConfig connection, String identity, long rowBytes, int maxBatchRows, int compressionLevel)
    implements Serializable {}

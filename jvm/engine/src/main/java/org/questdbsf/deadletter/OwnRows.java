package org.questdbsf.deadletter;

import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.UUID;
import org.questdbsf.metadata.TableDescription;
import org.questdbsf.net.JsonString;

/**
 * Remembers the rows that a replay has written, which its later records may replace. It forgets the
 * oldest ones, so that a queue may have any size. A record for such a row stays in the queue.
 */
public final class OwnRows {
  private static final int MOST = 100_000;

  private final Set<UUID> hashes = new LinkedHashSet<>();

  void add(TableDescription table, List<Object> values) {
    if (hashes.add(hash(table, values)) && hashes.size() > MOST) {
      hashes.remove(hashes.iterator().next());
    }
  }

  boolean has(TableDescription table, List<Object> values) {
    return hashes.contains(hash(table, values));
  }

  private static UUID hash(TableDescription table, List<Object> values) {
    StringBuilder text = new StringBuilder(table.identity());
    for (Object value : values) {
      text.append(',').append(value instanceof String one ? JsonString.quote(one) : value);
    }
    try {
      byte[] utf8 = text.toString().getBytes(StandardCharsets.UTF_8);
      ByteBuffer hash = ByteBuffer.wrap(MessageDigest.getInstance("SHA-256").digest(utf8));
      return new UUID(hash.getLong(), hash.getLong());
    } catch (NoSuchAlgorithmException e) {
      throw new IllegalStateException(e); // each JVM has it
    }
  }
}

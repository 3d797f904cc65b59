package org.questdbsf.config;

import java.io.Serializable;
import java.util.Collections;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import org.questdbsf.error.SfException;
import org.questdbsf.runtime.EngineContext;
import org.questdbsf.runtime.LruMap;
import org.questdbsf.runtime.PerContext;

/**
 * The password or token of a connect string in a file. Thread-safe.
 *
 * <p>Only the process that parses the string must have the file. So each serialized copy carries
 * that process's current secret, for a process that has no such file, or a copy that never changes.
 * A file that now names another server or user is ignored, since its secret is not for this login.
 */
public final class ConnectFileSecret implements RotatingSecret {

  private static final long serialVersionUID = 1L;
  private static final int MAX_KNOWN = 256;
  private static final PerContext<Map<Source, LatestSecret>> KNOWN =
      PerContext.of(() -> Collections.synchronizedMap(new LruMap<>(MAX_KNOWN)));

  /** Which secret of which login this is. */
  private record Source(SecretRef file, ConnectKey key, String addr, String user)
      implements Serializable {
    static Source of(SecretRef file, ConnectKey key, Map<ConnectKey, String> values) {
      return new Source(file, key, values.get(ConnectKey.ADDR), values.get(ConnectKey.USERNAME));
    }
  }

  private final Source source;
  private final String[] extraKeys;
  private final LatestSecret.Sent sent;

  private ConnectFileSecret(Source source, String[] extraKeys, LatestSecret.Sent sent) {
    this.source = source;
    this.extraKeys = extraKeys;
    this.sent = sent;
  }

  /** The secret with this key in a string that was just read from a file, with these extra keys. */
  public static RotatingSecret of(
      SecretRef file, ConnectString parsed, ConnectKey key, Set<String> extraKeys) {
    String secret = parsed.values().get(key);
    Source source = Source.of(file, key, parsed.values());
    var sent = new LatestSecret.Sent(secret, secret, now());
    var result = new ConnectFileSecret(source, extraKeys.toArray(String[]::new), sent);
    result.latest().parsedHere(secret);
    return result;
  }

  @Override
  public String get() {
    LatestSecret latest = latest();
    synchronized (latest) { // or a slow reader could bring an older secret back
      readFile().ifPresent(latest::foundInFile);
      return latest.get();
    }
  }

  /** Empty unless the file has a secret for this login now. */
  private Optional<String> readFile() {
    if (!source.file.isRegularFile()) { // a pipe can be read only once
      return Optional.empty();
    }
    try {
      Map<ConnectKey, String> values =
          ConnectString.withoutWarnings(source.file.resolve(), Set.of(extraKeys)).values();
      if (!source.equals(Source.of(source.file, source.key, values))) {
        return Optional.empty();
      }
      return Optional.ofNullable(values.get(source.key))
          .map(found -> SecretRef.parse(source.key.key(), found).resolve());
    } catch (SfException e) {
      return Optional
          .empty(); // the file may be half written, and the server judges the last secret
    }
  }

  private LatestSecret latest() {
    return KNOWN.in(EngineContext.shared()).computeIfAbsent(source, any -> new LatestSecret(sent));
  }

  private static long now() {
    return EngineContext.shared().clock().nanoTime();
  }

  private Object writeReplace() {
    get();
    return new ConnectFileSecret(source, extraKeys, latest().toSend(now()));
  }

  private Object readResolve() {
    latest().received(sent);
    return this;
  }

  @Override
  public boolean equals(Object other) {
    return other instanceof ConnectFileSecret that && source.equals(that.source);
  }

  @Override
  public int hashCode() {
    return source.hashCode();
  }

  @Override
  public String toString() {
    return "***";
  }
}

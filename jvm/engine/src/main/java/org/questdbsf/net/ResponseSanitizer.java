package org.questdbsf.net;

import java.net.URLEncoder;
import java.nio.charset.StandardCharsets;
import java.util.Base64;
import java.util.Comparator;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.regex.Pattern;

/**
 * Sanitizes text from a server or proxy for exceptions, logs and screens. Removes credentials,
 * since some responses echo the request, and replaces control characters with spaces.
 */
public final class ResponseSanitizer {
  /** The replacement for a secret. */
  private static final String REDACTED = "***";

  /** Control and format characters, including bidirectional controls, and line separators. */
  private static final Pattern UNPRINTABLE = Pattern.compile("[\\p{Cc}\\p{Cf}\\p{Zl}\\p{Zp}]+");

  private static final String BASIC = "Basic ";

  /** Longest first, because one secret may contain another. */
  private final List<SecretSearch> secrets;

  private ResponseSanitizer(Set<String> secrets) {
    this.secrets =
        secrets.stream()
            .filter(secret -> !secret.isEmpty())
            .sorted(Comparator.comparingInt(String::length).reversed())
            .map(SecretSearch::new)
            .toList();
  }

  /**
   * Creates a sanitizer for the responses to one request.
   *
   * @param authorization the request's header, or null if it had none
   */
  public static ResponseSanitizer of(String authorization) {
    Set<String> secrets = new LinkedHashSet<>();
    if (authorization != null) {
      String value = authorization.substring(authorization.indexOf(' ') + 1);
      addForms(secrets, value);
      if (authorization.startsWith(BASIC)) {
        String pair = decoded(value);
        addForms(secrets, pair);
        addForms(secrets, pair.substring(pair.indexOf(':') + 1));
      }
    }
    return new ResponseSanitizer(secrets);
  }

  private static String decoded(String base64) {
    try {
      return new String(Base64.getDecoder().decode(base64), StandardCharsets.UTF_8);
    } catch (IllegalArgumentException e) {
      return ""; // not base64, so there is no decoded secret
    }
  }

  private static void addForms(Set<String> secrets, String secret) {
    byte[] bytes = secret.getBytes(StandardCharsets.UTF_8);
    String base64 = Base64.getEncoder().withoutPadding().encodeToString(bytes);
    String urlBase64 = Base64.getUrlEncoder().withoutPadding().encodeToString(bytes);
    for (String form : List.of(secret, base64, urlBase64)) {
      secrets.add(form);
      secrets.add(UNPRINTABLE.matcher(form).replaceAll(" "));
      secrets.add(URLEncoder.encode(form, StandardCharsets.UTF_8));
    }
  }

  /** The text without secrets and control characters; null for null. */
  public String clean(String text) {
    if (text == null) {
      return null;
    }
    // Redact twice: a secret may contain unprintable characters, or be split across lines.
    return redact(UNPRINTABLE.matcher(redact(text)).replaceAll(" "));
  }

  private String redact(String text) {
    String redacted = text;
    for (SecretSearch secret : secrets) {
      redacted = secret.replace(redacted, REDACTED);
    }
    return redacted;
  }
}

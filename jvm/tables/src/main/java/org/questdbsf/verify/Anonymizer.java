package org.questdbsf.verify;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.questdbsf.config.ConnectKey;
import org.questdbsf.config.SenderConfig;
import org.questdbsf.net.Endpoint;

/**
 * Takes hosts, users and paths out of a message, which has already lost its secrets. A server or a
 * proxy may name others than the settings do, so whatever looks like one goes too.
 */
final class Anonymizer {
  private static final String HIDDEN = "***";

  private static final String URL_OR_MAIL = "\\b\\w++://\\S++|(?<![\\w.-])[\\w.-]++@[\\w.-]++";
  private static final String PATH =
      "(?<![\\w*])/(?!exec\\b|read/v1|write/v4|api/v1/)[^\\s,\\])]++|\\b[A-Z]:\\\\\\S++";
  private static final String IPV4 = "\\b\\d{1,3}(\\.\\d{1,3}){3}(:\\d++)?";
  private static final String IPV6 =
      "(?<![\\w:])(?=[\\w:]{0,39}::|(\\w{1,4}:){7})[\\p{XDigit}:]{3,39}+(?!\\w)";
  private static final String HOST =
      "(?<![\\w.-])(?=[a-zA-Z])[\\w-]++((\\.[\\w-]{2,}+){1,20}+(:\\d++)?|:\\d{2,5}\\b)";
  private static final String USER =
      "(?i:(?<=denied for |\\buser[ =]|principal=|OWNED BY ))[^\\s,\\]]++";
  private static final String LOOKS_PRIVATE =
      String.join("|", URL_OR_MAIL, PATH, IPV4, IPV6, HOST, USER);

  private static final Pattern REFERENCE = Pattern.compile("\\$\\{(?:file|env):(.+)}");

  private final List<String> names = new ArrayList<>();

  /** The settings' files and variables. A path may have blanks, where the pattern would end. */
  private final List<String> places = new ArrayList<>();

  void hideNamesIn(SenderConfig config) {
    for (Endpoint endpoint : config.endpoints()) {
      Stream.of(endpoint.toString(), endpoint.authority(), endpoint.host()).forEach(this::hide);
      hideProxy(config, endpoint);
    }
    Stream.of(ConnectKey.USERNAME, ConnectKey.PROXY_USERNAME, ConnectKey.OWNED_BY)
        .filter(config::isSet)
        .map(config.asMap()::get)
        .forEach(this::hide);
    Stream.of(ConnectKey.TLS_ROOTS, ConnectKey.CLIENT_CERT, ConnectKey.CLIENT_KEY)
        .filter(config::isSet)
        .map(config.asMap()::get)
        .forEach(places::add);
    for (String value : config.asMap().values()) {
      REFERENCE.matcher(value).results().forEach(found -> places.add(found.group(1)));
    }
    places.sort(Comparator.comparingInt(String::length).reversed());
  }

  private void hideProxy(SenderConfig config, Endpoint endpoint) {
    config
        .connectSettings()
        .route()
        .to(endpoint, config.tls())
        .ifPresent(tunnel -> hide(tunnel.proxy().host()));
  }

  void hide(String name) {
    if (!name.isBlank()) {
      names.add(name);
      names.sort(Comparator.comparingInt(String::length).reversed()); // one may contain another
    }
  }

  String clean(String message) {
    String text = message;
    for (String place : places) {
      text = text.replaceAll(word(place), HIDDEN);
    }
    String known = names.stream().map(name -> "|" + word(name)).collect(Collectors.joining());
    return text.replaceAll(LOOKS_PRIVATE + known, HIDDEN);
  }

  private static String word(String name) {
    return "(?<!\\p{Alnum})(?i:" + Pattern.quote(name) + ")(?!\\p{Alnum})";
  }
}

package org.questdbsf.sender;

import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.net.URI;
import java.net.URL;
import java.net.URLConnection;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;

/**
 * A jar or class directory that contains this library. The version comes from the engine's own
 * resource file, because repackaging replaces the manifest.
 *
 * @param version the version that the build recorded
 * @param place the path of the jar or directory, or its URL if it is not a file
 */
public record BuildInfo(String version, String place) {
  private static final String ENTRY = "org/questdbsf/sender/version.txt";
  private static final BuildInfo LOADED = of(BuildInfo.class.getResource("version.txt"));

  /** Returns the copy of the library that the running classes come from. */
  public static BuildInfo loaded() {
    return LOADED;
  }

  /**
   * Returns all copies visible to a class loader and its parents, the running copy first.
   *
   * @throws UncheckedIOException if one cannot be read
   */
  public static List<BuildInfo> seenBy(ClassLoader loader) {
    List<BuildInfo> seen = new ArrayList<>(List.of(LOADED));
    try (Stream<URL> entries = loader.resources(ENTRY)) {
      entries.map(BuildInfo::of).filter(jar -> !jar.equals(LOADED)).forEach(seen::add);
    }
    return seen;
  }

  private static BuildInfo of(URL entry) {
    try {
      URLConnection connection = entry.openConnection();
      connection.setUseCaches(false); // a cached jar would stay open and serve stale data
      try (InputStream in = connection.getInputStream()) {
        String version = new String(in.readAllBytes(), StandardCharsets.UTF_8).strip();
        return new BuildInfo(version, placeOf(entry.toString()));
      }
    } catch (IOException e) {
      throw new UncheckedIOException("cannot read " + entry, e);
    }
  }

  /**
   * Returns the jar or directory that contains the entry. Converts {@code jar:file:/a/b.jar!/} and
   * {@code file:/a/classes/} to paths.
   */
  private static String placeOf(String entry) {
    String container = entry.substring(0, entry.length() - ENTRY.length());
    String url = container.replaceFirst("^jar:", "").replaceFirst("!?/$", "");
    return url.startsWith("file:") ? Path.of(URI.create(url)).toString() : url;
  }

  /** Returns the version and location, for display. */
  @Override
  public String toString() {
    return version + " (" + place + ")";
  }
}

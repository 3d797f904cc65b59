import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.BufferedOutputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.Reader;
import java.nio.file.FileSystem;
import java.nio.file.FileSystems;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.security.MessageDigest;
import java.time.LocalDateTime;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashSet;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Properties;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.jar.Attributes;
import java.util.jar.JarFile;
import java.util.jar.Manifest;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import java.util.zip.ZipEntry;
import java.util.zip.ZipOutputStream;

/**
 * Packs a jar of jars.properties, with merged service files, the libraries' licences, a NOTICE and
 * a CycloneDX bill of materials. The same input gives the same bytes, whichever tool resolved it.
 *
 * <pre>java -cp JARJAR FatJar.java REPOSITORY NAME OUTPUT PART...</pre>
 *
 * <p>A part is {@code GROUP:ARTIFACT:VERSION=JAR} for a library, or {@code own=PATH} for a jar or
 * folder of this project's classes.
 */
public final class FatJar {
  private static final Pattern LICENCE =
      Pattern.compile("META-INF/(LICENSE[^/]*|NOTICE[^/]*|AL2\\.0|LGPL2\\.1)");
  private static final Pattern DROPPED =
      Pattern.compile(
          "META-INF/([^/]*\\.(SF|RSA|DSA)|MANIFEST\\.MF|INDEX\\.LIST|maven/.*)"
              + "|(.*/)?module-info\\.class");
  private static final LocalDateTime TIME = LocalDateTime.of(1980, 2, 1, 0, 0);

  private record Library(String group, String name, String version, Path jar) {
    String purl() {
      return "pkg:maven/%s/%s@%s".formatted(group, name, version);
    }
  }

  private final Properties settings = new Properties();
  private final Path repository;
  private final String name;
  private final Library self;
  private final List<Library> libraries = new ArrayList<>();
  private final Map<String, Set<String>> services = new TreeMap<>();
  private Map<String, byte[]> content = new TreeMap<>();

  private FatJar(Path repository, String name, Path output) throws IOException {
    for (String file : List.of("gradle.properties", "tools/jars/jars.properties")) {
      try (Reader reader = Files.newBufferedReader(repository.resolve(file))) {
        settings.load(reader);
      }
    }
    this.repository = repository;
    this.name = name;
    this.self =
        new Library(
            settings.getProperty("group"),
            "questdb-sf-" + name,
            settings.getProperty("version"),
            output);
  }

  public static void main(String[] args) throws Exception {
    new FatJar(Path.of(args[0]), args[1], Path.of(args[2]).toAbsolutePath())
        .pack(List.of(args).subList(3, args.length));
  }

  private void pack(List<String> parts) throws Exception {
    for (String part : parts) {
      String[] named = part.split("=", 2);
      if (named[0].equals("own")) {
        add(Path.of(named[1]), null);
      } else {
        String[] id = named[0].split(":");
        libraries.add(new Library(id[0], id[1], id[2], Path.of(named[1])));
      }
    }
    libraries.sort(Comparator.comparing(Library::group).thenComparing(Library::name));
    for (Library library : libraries) {
      add(library.jar(), "META-INF/licenses/%s/%s/".formatted(library.group(), library.name()));
    }
    Files.createDirectories(self.jar().getParent());
    relocate();
    services.forEach((file, lines) -> put(file, String.join("\n", lines) + "\n"));
    addInventory();
    // Write, then rename: a running JVM may have the old jar open.
    Path part = beside(".part");
    write(part);
    Files.move(part, self.jar(), StandardCopyOption.REPLACE_EXISTING);
  }

  /** Adds a jar or folder. Its licence files go to the folder {@code licences}, if there is one. */
  private void add(Path source, String licences) throws IOException {
    for (Map.Entry<String, byte[]> entry : read(source).entrySet()) {
      String file = entry.getKey();
      if (file.startsWith("META-INF/services/")) {
        new String(entry.getValue(), UTF_8)
            .lines()
            .map(line -> line.replaceAll("#.*", "").trim())
            .filter(line -> !line.isEmpty())
            .forEach(services.computeIfAbsent(file, any -> new TreeSet<>())::add);
      } else if (LICENCE.matcher(file).matches()) {
        if (licences != null) {
          content.put(licences + file.substring("META-INF/".length()), entry.getValue());
        }
      } else if (!DROPPED.matcher(file).matches()) {
        content.putIfAbsent(file, entry.getValue());
      }
    }
  }

  private void relocate() throws Exception {
    String rule = settings.getProperty(name + ".relocate");
    if (rule == null) {
      return;
    }
    Path rules = Files.writeString(beside(".rules"), "rule " + rule + "\n");
    Path before = beside(".before");
    Path after = beside(".after");
    write(before);
    new com.eed3si9n.jarjar.Main().process(rules.toFile(), before.toFile(), after.toFile());
    content = read(after);
    content.remove(JarFile.MANIFEST_NAME);
    for (Path file : List.of(rules, before, after)) {
      Files.delete(file);
    }
  }

  private void addInventory() throws Exception {
    StringBuilder listed = new StringBuilder();
    List<String> components = new ArrayList<>();
    for (Library library : libraries) {
      String licence = settings.getProperty("licence." + library.group());
      if (licence == null) {
        throw new IllegalStateException(
            library.purl()
                + " has no licence in tools/jars/jars.properties: add its group there, and its"
                + " licence text to tools/jars/licenses if its jar has none");
      }
      Path texts = repository.resolve("tools/jars/licenses").resolve(library.group());
      if (Files.isDirectory(texts)) {
        String folder = "META-INF/licenses/" + library.group() + "/";
        read(texts).forEach((file, text) -> content.put(folder + file, text));
      }
      listed.append(
          "  %s:%s %s: %s\n"
              .formatted(library.group(), library.name(), library.version(), licence));
      byte[] hash = MessageDigest.getInstance("SHA-256").digest(Files.readAllBytes(library.jar()));
      String hashes = "\"hashes\": [{\"alg\": \"SHA-256\", \"content\": \"%s\"}], ";
      components.add(component(library, licence, hashes.formatted(HexFormat.of().formatHex(hash))));
    }
    content.put("META-INF/LICENSE", Files.readAllBytes(repository.resolve("LICENSE")));
    List<String> heading = Files.readAllLines(repository.resolve("NOTICE")).subList(0, 2);
    put(
        "META-INF/NOTICE",
        """
        %s

        Licensed under the Apache License, Version 2.0; see META-INF/LICENSE.

        This jar contains:

        %s
        Their licences and notices are below META-INF/licenses. \
        Of JNA's two licences the Apache License 2.0 is chosen.
        """
            .formatted(String.join("\n", heading), listed));
    // No timestamp and no serial number, to keep the jar reproducible.
    put(
        "META-INF/sbom/" + self.name() + ".cdx.json",
        """
        {
          "bomFormat": "CycloneDX", "specVersion": "1.5", "version": 1,
          "metadata": {"component": %s},
          "components": [
            %s
          ],
          "dependencies": [{"ref": "%s", "dependsOn": ["%s"]}]
        }
        """
            .formatted(
                component(self, "Apache-2.0", ""),
                String.join(",\n    ", components),
                self.purl(),
                String.join("\", \"", libraries.stream().map(Library::purl).toList())));
  }

  private static String component(Library library, String licence, String hashes) {
    return """
    {"type": "library", "bom-ref": "%1$s", "group": "%2$s", "name": "%3$s", "version": "%4$s", \
    %5$s"licenses": [{"expression": "%6$s"}], "purl": "%1$s"}\
    """
        .formatted(
            library.purl(), library.group(), library.name(), library.version(), hashes, licence);
  }

  private byte[] manifest() throws IOException {
    Manifest manifest = new Manifest();
    Attributes main = manifest.getMainAttributes();
    main.putValue("Manifest-Version", "1.0");
    main.putValue("Implementation-Title", self.name());
    main.putValue("Implementation-Version", self.version());
    main.putValue("Automatic-Module-Name", "org.questdbsf." + name);
    main.putValue("Multi-Release", "true");
    if (settings.containsKey(name + ".main")) {
      main.putValue("Main-Class", settings.getProperty(name + ".main"));
      main.putValue("Enable-Native-Access", "ALL-UNNAMED");
    }
    ByteArrayOutputStream bytes = new ByteArrayOutputStream();
    manifest.write(bytes);
    return bytes.toByteArray();
  }

  private void write(Path jar) throws IOException {
    try (var zip = new ZipOutputStream(new BufferedOutputStream(Files.newOutputStream(jar)))) {
      Set<String> folders = new HashSet<>();
      writeFile(zip, folders, JarFile.MANIFEST_NAME, manifest());
      for (Map.Entry<String, byte[]> entry : content.entrySet()) {
        writeFile(zip, folders, entry.getKey(), entry.getValue());
      }
    }
  }

  private static void writeFile(ZipOutputStream zip, Set<String> folders, String file, byte[] bytes)
      throws IOException {
    for (int end = file.indexOf('/'); end >= 0; end = file.indexOf('/', end + 1)) {
      if (folders.add(file.substring(0, end))) {
        zip.putNextEntry(entry(file.substring(0, end + 1)));
      }
    }
    zip.putNextEntry(entry(file));
    zip.write(bytes);
  }

  private static ZipEntry entry(String file) {
    ZipEntry entry = new ZipEntry(file);
    entry.setTimeLocal(TIME);
    return entry;
  }

  /** The files of a jar or folder, by name. */
  private static Map<String, byte[]> read(Path source) throws IOException {
    Map<String, byte[]> files = new TreeMap<>();
    try (FileSystem zip = Files.isDirectory(source) ? null : FileSystems.newFileSystem(source)) {
      Path root = zip == null ? source : zip.getPath("/");
      try (Stream<Path> all = Files.walk(root)) {
        for (Path file : all.filter(Files::isRegularFile).toList()) {
          files.put(root.relativize(file).toString().replace('\\', '/'), Files.readAllBytes(file));
        }
      }
    }
    return files;
  }

  private void put(String file, String text) {
    content.put(file, text.getBytes(UTF_8));
  }

  private Path beside(String suffix) {
    return Path.of(self.jar() + suffix);
  }
}

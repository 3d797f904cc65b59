package org.questdbsf.target;

import java.net.InetAddress;
import java.net.URLDecoder;
import java.net.URLEncoder;
import java.net.UnknownHostException;
import java.nio.charset.StandardCharsets;
import java.time.DateTimeException;
import java.time.ZoneId;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.stream.Stream;
import org.questdbsf.admission.TableSpec;
import org.questdbsf.admission.TableSpec.OnMissingTable;
import org.questdbsf.config.Addresses;
import org.questdbsf.config.ConnectKey;
import org.questdbsf.config.SenderConfig;
import org.questdbsf.convert.ConversionRules;
import org.questdbsf.convert.UncheckedRows;
import org.questdbsf.error.ErrorCode;
import org.questdbsf.error.SfException;
import org.questdbsf.metadata.RecordedType;
import org.questdbsf.net.Endpoint;
import org.questdbsf.qwp.QwpType;

/**
 * The destination of a slot's frames, stored in {@code .target}. It is written and forced before
 * the first frame, and read when the slot is adopted. Immutable; holds no secret.
 *
 * @param targetId {@code target_id} of the sender
 * @param user identity of the sender: {@code basic:NAME}, {@code token} or {@code none}. A token
 *     has no name that is safe to store
 * @param hosts servers of the sender
 * @param tables the table requirements, which an adopter also enforces
 * @param batchCap the smallest server cap seen, in bytes; 0 if unknown
 * @param application the application that wrote the slot, for display
 * @param writtenOn host that wrote it, for display
 */
public record SlotTarget(
    Optional<String> targetId,
    String user,
    List<Endpoint> hosts,
    List<TableSpec> tables,
    int batchCap,
    String application,
    String writtenOn) {

  static final String FORMAT = "1";
  private static final String RULES = "rules.";

  public SlotTarget {
    hosts = List.copyOf(hosts);
    tables = List.copyOf(tables);
  }

  /** The target of a sender with these settings. */
  public static SlotTarget of(
      SenderConfig config, Collection<TableSpec> tables, String application) {
    return of(config, List.copyOf(tables), application, hostName());
  }

  private static SlotTarget of(
      SenderConfig config, List<TableSpec> tables, String application, String writtenOn) {
    String withoutUser = config.isSet(ConnectKey.TOKEN) ? "token" : "none";
    String user = config.username().map(name -> "basic:" + name).orElse(withoutUser);
    return new SlotTarget(
        config.targetId(), user, config.endpoints(), tables, 0, application, writtenOn);
  }

  /** Whether senders with these settings may send each other's slots. */
  public static boolean isSame(SenderConfig one, SenderConfig other) {
    return of(one, List.of(), "", "").difference(of(other, List.of(), "", "")).isEmpty();
  }

  /** Returns a copy with the given batch cap. */
  public SlotTarget withBatchCap(int bytes) {
    return new SlotTarget(targetId, user, hosts, tables, bytes, application, writtenOn);
  }

  /** Returns a copy with the given tables. */
  public SlotTarget withTables(Collection<TableSpec> others) {
    return new SlotTarget(
        targetId, user, hosts, List.copyOf(others), batchCap, application, writtenOn);
  }

  /**
   * Explains why frames for this target must not go to {@code other}, or returns empty if the
   * targets match. If both have a {@code target_id}, only the IDs are compared. Otherwise they must
   * share the user and at least one host.
   */
  public Optional<String> difference(SlotTarget other) {
    if (targetId.isPresent() && other.targetId.isPresent()) {
      return targetId.equals(other.targetId)
          ? Optional.empty()
          : Optional.of("target_id " + targetId.get() + ", not " + other.targetId.get());
    }
    if (!user.equals(other.user)) {
      return Optional.of("user " + user + ", not " + other.user);
    }
    boolean common = hosts.stream().anyMatch(other::hasHost);
    return common ? Optional.empty() : Optional.of("hosts " + hosts + ", none of " + other.hosts);
  }

  private boolean hasHost(Endpoint other) {
    return hosts.stream()
        .anyMatch(h ->
            h.port() == other.port()
                && h.prefix().equals(other.prefix())
                && h.host().equalsIgnoreCase(other.host()));
  }

  /** The content of {@code .target}. */
  public Map<String, String> toMap() {
    Map<String, String> map = new LinkedHashMap<>();
    map.put("format", FORMAT);
    targetId.ifPresent(id -> map.put("target_id", id));
    map.put("user", user);
    map.put("hosts", String.join(",", hosts.stream().map(Endpoint::toString).toList()));
    if (batchCap > 0) {
      map.put("batch_cap", Integer.toString(batchCap));
    }
    map.put("application", application);
    map.put("written_on", writtenOn);
    map.put("tables", Integer.toString(tables.size()));
    for (int i = 0; i < tables.size(); i++) {
      writeTable(tables.get(i), "table." + i + ".", map);
    }
    return map;
  }

  /**
   * Reads the content of {@code .target}.
   *
   * @param slot name of the slot, for messages
   * @throws SfException SLOT_NEWER_FORMAT or SLOT_REFUSED if it cannot be parsed
   */
  public static SlotTarget fromMap(String slot, Map<String, String> map) {
    String format = map.get("format");
    if (!FORMAT.equals(format)) {
      throw new SfException(
          ErrorCode.SLOT_NEWER_FORMAT,
          ".target of slot %s has format %s, expected 1; use the version that wrote it."
              .formatted(slot, format));
    }
    try {
      List<TableSpec> tables = new ArrayList<>();
      int count = Integer.parseInt(required(map, "tables"));
      for (int i = 0; i < count; i++) {
        tables.add(readTable("table." + i + ".", map));
      }
      return new SlotTarget(
          Optional.ofNullable(map.get("target_id")),
          required(map, "user"),
          Addresses.parse(List.of(required(map, "hosts").split(","))),
          tables,
          Integer.parseInt(map.getOrDefault("batch_cap", "0")),
          map.getOrDefault("application", ""),
          map.getOrDefault("written_on", ""));
    } catch (IllegalArgumentException | DateTimeException | SfException e) {
      throw new SfException(
          ErrorCode.SLOT_REFUSED,
          (".target of slot %s cannot be read (%s); drain the slot by hand: questdb-sf slots"
                  + " drain --any-target.")
              .formatted(slot, e.getMessage()),
          e);
    }
  }

  private static String required(Map<String, String> map, String key) {
    String value = map.get(key);
    if (value == null) {
      throw new IllegalArgumentException(key + " is missing");
    }
    return value;
  }

  private static String hostName() {
    String name = System.getenv("HOSTNAME");
    if (name != null && !name.isBlank()) {
      return name;
    }
    try {
      return InetAddress.getLocalHost().getHostName();
    } catch (UnknownHostException e) {
      return "unknown (" + e.getMessage().toLowerCase(Locale.ROOT) + ")";
    }
  }

  private static void writeTable(TableSpec spec, String prefix, Map<String, String> map) {
    map.put(prefix + "name", spec.table());
    List<String> columns = new ArrayList<>();
    for (TableSpec.Column column : spec.columns()) {
      columns.add(encode(column.name()) + ":" + column.type() + ":" + encode(column.sqlType()));
    }
    map.put(prefix + "columns", String.join(",", columns));
    if (spec.designatedType() != null) {
      map.put(prefix + "designated", spec.designatedType().name());
    }
    if (spec.createDdl() != null) {
      map.put(prefix + "ddl", spec.createDdl());
    }
    map.put(prefix + "dedup_keys", list(spec.dedupKeys()));
    map.put(prefix + "require_dedup", Boolean.toString(spec.requireDedup()));
    map.put(prefix + "update_keys", list(spec.updateKeys()));
    // Earlier releases reject an unknown value, but skip an unknown key.
    boolean once = spec.onMissing() == OnMissingTable.CREATE_ONCE;
    map.put(prefix + "on_missing", (once ? OnMissingTable.CREATE : spec.onMissing()).name());
    if (once) {
      map.put(prefix + "create_once", "true");
    }
    if (spec.mustExist()) {
      map.put(prefix + "must_exist", "true");
    }
    if (spec.ttl() != null) {
      map.put(prefix + "ttl", spec.ttl());
    }
    if (spec.sparkTypes() != null) {
      List<String> types = new ArrayList<>();
      new TreeMap<>(spec.sparkTypes())
          .forEach((name, type) ->
              types.add(encode(name) + ":" + type.sparkType() + ":" + encode(type.zone())));
      map.put(prefix + "spark_types", String.join(",", types));
    }
    if (!spec.uncastZones().isEmpty()) {
      map.put(
          prefix + "uncast",
          list(
              spec.uncastZones().entrySet().stream()
                  .map(e -> e.getKey() + ":" + e.getValue())
                  .sorted()
                  .toList()));
    }
    // Origins get their own key, because earlier releases read exactly three fields per column.
    map.put(
        prefix + "origins", list(spec.columns().stream().map(c -> stored(c.origin())).toList()));
    spec.rules().toMap().forEach((key, value) -> map.put(prefix + RULES + key, value));
  }

  private static TableSpec readTable(String prefix, Map<String, String> map) {
    OnMissingTable onMissing =
        map.containsKey(prefix + "create_once")
            ? OnMissingTable.CREATE_ONCE
            : OnMissingTable.valueOf(required(map, prefix + "on_missing"));
    boolean plain = onMissing == OnMissingTable.BY_SERVER;
    List<String> origins = names(map.getOrDefault(prefix + "origins", ""));
    List<TableSpec.Column> columns = new ArrayList<>();
    for (String part : parts(required(map, prefix + "columns"))) {
      String[] fields = part.split(":");
      if (fields.length != 3) {
        throw new IllegalArgumentException(prefix + "columns has the invalid entry '" + part + "'");
      }
      TableSpec.Origin origin = plain ? TableSpec.Origin.SPARSE : TableSpec.Origin.CHECKED;
      if (columns.size() < origins.size()) {
        origin = origin(origins.get(columns.size()));
      }
      columns.add(
          new TableSpec.Column(
              decode(fields[0]), QwpType.valueOf(fields[1]), decode(fields[2]), origin));
    }
    Map<String, ZoneId> uncast = new HashMap<>();
    for (String entry : names(map.getOrDefault(prefix + "uncast", ""))) {
      int colon = entry.indexOf(':');
      uncast.put(entry.substring(0, Math.max(0, colon)), ZoneId.of(entry.substring(colon + 1)));
    }
    String designated = map.get(prefix + "designated");
    return new TableSpec(
        required(map, prefix + "name"),
        columns,
        designated == null ? null : QwpType.valueOf(designated),
        map.get(prefix + "ddl"),
        names(required(map, prefix + "dedup_keys")),
        Boolean.parseBoolean(required(map, prefix + "require_dedup")),
        false, // only version_column asks for it, and that cannot use a slot
        names(required(map, prefix + "update_keys")),
        onMissing,
        readRules(prefix + RULES, map, plain),
        Boolean.parseBoolean(map.get(prefix + "must_exist")),
        map.get(prefix + "ttl"),
        readSparkTypes(prefix + "spark_types", map),
        uncast,
        null); // a staged write cannot use a slot
  }

  private static Map<String, RecordedType> readSparkTypes(String key, Map<String, String> map) {
    if (!map.containsKey(key)) {
      return null;
    }
    Map<String, RecordedType> types = new HashMap<>();
    for (String part : parts(map.get(key))) {
      String[] fields = part.split(":");
      if (fields.length != 3) {
        throw new IllegalArgumentException(key + " has the invalid entry '" + part + "'");
      }
      types.put(decode(fields[0]), new RecordedType(fields[1], decode(fields[2])));
    }
    return types;
  }

  /** Slots of earlier releases record no rules. */
  private static ConversionRules readRules(String prefix, Map<String, String> map, boolean plain) {
    Map<String, String> rules =
        new HashMap<>((plain ? ConversionRules.PLAIN : ConversionRules.STRICT).toMap());
    rules.put(ConversionRules.GIVEN_AS_NULL, "");
    rules.put(ConversionRules.CUTS_TIMES, "false");
    rules.put(ConversionRules.IGNORES_RECORD, "false");
    rules.replaceAll((key, value) -> map.getOrDefault(prefix + key, value));
    UncheckedRows.KEYS.stream()
        .filter(key -> map.containsKey(prefix + key))
        .forEach(key -> rules.put(key, map.get(prefix + key)));
    return ConversionRules.fromMap(rules);
  }

  private static String list(List<String> names) {
    return String.join(",", names.stream().map(SlotTarget::encode).toList());
  }

  private static List<String> names(String text) {
    return parts(text).stream().map(SlotTarget::decode).toList();
  }

  private static List<String> parts(String text) {
    return text.isEmpty() ? List.of() : List.of(text.split(",", -1));
  }

  private static String encode(String text) {
    return URLEncoder.encode(text, StandardCharsets.UTF_8);
  }

  private static String decode(String text) {
    return URLDecoder.decode(text, StandardCharsets.UTF_8);
  }

  /** The word for an origin in the file, which is part of the slot format. */
  private static String stored(TableSpec.Origin origin) {
    return switch (origin) {
      case CHECKED -> "JUDGED";
      case UNCHECKED -> "UNJUDGED";
      case SPARSE -> "SPARSE";
    };
  }

  private static TableSpec.Origin origin(String word) {
    return Stream.of(TableSpec.Origin.values())
        .filter(origin -> stored(origin).equals(word))
        .findAny()
        .orElseThrow(() -> new IllegalArgumentException("unknown origin " + word));
  }
}

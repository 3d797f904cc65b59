package org.questdbsf.error;

import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Optional;

/**
 * The options that an error advises as its first fix. The catalog shows how SQL sets them.
 *
 * @param values by the option's name, in the order of the message
 * @param genericSql the last sentence of the message if that already shows a statement, which lacks
 *     the catalog's name; otherwise empty
 */
public record AdvisedSettings(Map<String, String> values, String genericSql) implements Fact {
  public AdvisedSettings {
    values = Collections.unmodifiableMap(new LinkedHashMap<>(values));
  }

  public static AdvisedSettings of(Map<String, String> values) {
    return new AdvisedSettings(values, "");
  }

  public static AdvisedSettings of(String option, String value) {
    return of(Map.of(option, value));
  }

  /** The advice to lift a rule. */
  public static AdvisedSettings allow(ErrorCode rule) {
    return of("allow", rule.name());
  }

  /** What an error advises. That of a rule advises to lift it, unless it has a fact of its own. */
  public static Optional<AdvisedSettings> in(SfException error) {
    return error
        .fact(AdvisedSettings.class)
        .or(() ->
            Optional.of(error.code()).filter(Allowed.RULES::contains).map(AdvisedSettings::allow));
  }
}

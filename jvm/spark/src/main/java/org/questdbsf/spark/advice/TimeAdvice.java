package org.questdbsf.spark.advice;

import java.math.BigDecimal;
import java.math.RoundingMode;
import java.time.Instant;
import java.time.ZoneId;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.regex.Pattern;
import org.questdbsf.admission.RecordedCast;
import org.questdbsf.convert.ColumnRole;
import org.questdbsf.convert.ConversionRules;
import org.questdbsf.convert.TimeValues;
import org.questdbsf.spark.write.encode.RowFault;

/**
 * Names the conversion for a timestamp that is text without an offset. The text does not show its
 * zone, and may not show its unit or its order of day and month, so each fix states its condition.
 *
 * <p>The conversion for UTC appends the zone to the text. {@code to_utc_timestamp} and a cast of a
 * TIMESTAMP_NTZ go through the session's time zone, and are an hour off around its clock changes.
 */
record TimeAdvice(RowFault.Cell cell, FrameColumn column, ZoneId session) {
  private static final Pattern COUNT = Pattern.compile("\\d{9,19}(\\.\\d+)?");
  private static final Pattern TOO_FINE = Pattern.compile("[.,]\\d{7}|^\\d{18}");
  private static final Pattern SEVERAL_DIGITS = Pattern.compile("\\d\\D*\\d\\D*\\d");
  private static final TimeForm OPEN = new TimeForm("PATTERN", false, false);

  String text() {
    String value = cell.value().toString();
    List<TimeForm> forms = TimeForm.of(value);
    List<String> fixes = new ArrayList<>();
    unitOf(value).ifPresent(unit -> fixes.add(ofCount(value, unit)));
    if (forms.size() == 1) {
      String other = "If it has the form %s instead, its time zone decides. ";
      fixes.add(
          (fixes.isEmpty() ? "" : other.formatted(forms.get(0).pattern())) + of(forms.get(0)));
    } else if (forms.size() > 1) {
      fixes.add(
          "Below, replace PATTERN with %s if the day comes first, or with %s if the month does. %s"
              .formatted(
                  shown(forms.get(0)),
                  shown(forms.get(1)),
                  of(new TimeForm(OPEN.pattern(), forms.get(0).hasT(), false))));
    } else if (fixes.isEmpty()) {
      String queue = "If the row is invalid, %s to save such rows.".formatted(RowAdvice.TO_QUEUE);
      if (!SEVERAL_DIGITS.matcher(value).find()) {
        return queue;
      }
      fixes.add(queue + " Otherwise, replace PATTERN below with its datetime pattern. " + of(OPEN));
    }
    if (!column.isInMessage() && TOO_FINE.matcher(value).find()) {
      fixes.add("Spark's timestamps keep no digits beyond microseconds.");
    }
    if (!column.isInMessage() && cell.role() != ColumnRole.DESIGNATED) {
      fixes.add("Without ANSI mode, Spark converts text of any other form to null.");
    }
    return String.join(" ", fixes);
  }

  /** The only unit in which these digits are a recent time. */
  private static Optional<String> unitOf(String value) {
    if (!COUNT.matcher(value).matches()) {
      return Optional.empty();
    }
    return ConversionRules.UNITS.stream()
        .filter(unit -> {
          double seconds = seconds(value, unit).doubleValue();
          return seconds >= TimeValues.PLAUSIBLE_FROM && seconds < TimeValues.PLAUSIBLE_TO;
        })
        .findFirst();
  }

  private static BigDecimal seconds(String value, String unit) {
    BigDecimal perSecond = BigDecimal.valueOf(TimeValues.SECOND / TimeValues.unit(unit));
    return new BigDecimal(value).divide(perSecond, 0, RoundingMode.DOWN);
  }

  private String ofCount(String value, String unit) {
    String condition =
        "If it counts %s since 1970 (%s), which is the same in UTC and in any time zone, "
            .formatted(
                TimeValues.name(TimeValues.unit(unit)),
                Instant.ofEpochSecond(seconds(value, unit).longValue()));
    if (column.isInMessage()) {
      return condition + "declare the field as TIMESTAMP in json_schema.";
    }
    String conversion =
        switch (unit) {
          case "s" -> "timestamp_seconds(CAST(%s AS DECIMAL(18,6)))";
          case "ms" ->
              value.contains(".")
                  ? "timestamp_seconds(CAST(%s AS DECIMAL(18,3)) / 1000)"
                  : "timestamp_millis(CAST(%s AS LONG))";
          case "us" ->
              value.contains(".")
                  ? "timestamp_micros(CAST(CAST(%s AS DECIMAL(18,0)) AS LONG))"
                  : "timestamp_micros(CAST(%s AS LONG))";
          default -> "timestamp_micros(CAST(%s AS DECIMAL(19,0)) div 1000)";
        };
    return condition + "write " + column.replacedBy(conversion.formatted(column.sql())) + ".";
  }

  private String of(TimeForm form) {
    RecordedCast cast = cell.column().cast();
    String local = null;
    if (cast != null && cast.isLocal()) {
      local = cast.type().isDate() ? "DATE" : "TIMESTAMP_NTZ";
    }
    return column.isInMessage() ? byOptions(form, local) : inSpark(form, local);
  }

  /** {@code local} is the column's recorded type if that has no zone, and else null. */
  private String inSpark(TimeForm form, String local) {
    String text =
        form.hasT() && !form.isIso()
            ? "replace(%s, 'T', ' ')".formatted(column.sql())
            : column.sql();
    String plain = form.isIso() ? text : "%s, '%s'".formatted(text, form.pattern());
    if (local != null) {
      String function = local.equals("DATE") ? "to_date" : "to_timestamp_ntz";
      return "The column is a %s, which has no time zone, so write %s."
          .formatted(local, column.replacedBy(function + "(" + plain + ")"));
    }
    String zoned =
        "concat(%s, ' UTC')%s"
            .formatted(text, form.isIso() ? "" : ", '%s VV'".formatted(form.pattern()));
    return ("If it is in UTC, write %s. If it is local time in the session's time zone (%s), write"
            + " %s. For another zone, put its name in place of UTC. A local time that a clock"
            + " change repeats becomes the earlier instant.")
        .formatted(
            column.replacedBy("to_timestamp(" + zoned + ")"),
            session,
            column.replacedBy("to_timestamp(" + plain + ")"));
  }

  private String byOptions(TimeForm form, String local) {
    String format =
        form.isIso() || cell.value().toString().matches("\\d{4}-\\d\\d-\\d\\d")
            ? ""
            : "Add \"`%s` %s\" to json_formats. ".formatted(cell.column().name(), shown(form));
    if (local != null) {
      return format + "Declare the field as %s in json_schema.".formatted(local);
    }
    return format
        + ("If it is in UTC, declare the field as TIMESTAMP_NTZ in json_schema, and set"
                + " ntz_zone=UTC. If it is local time in the session's time zone (%s), declare the"
                + " field as TIMESTAMP.")
            .formatted(session);
  }

  /** Unlike Spark, the parser of messages has no fraction of variable length. */
  private String shown(TimeForm form) {
    if (!column.isInMessage()) {
      return form.pattern();
    }
    int digits =
        cell.value().toString().replaceFirst("^.*:\\d\\d(?:[.,](\\d+))?.*$", "$1").length();
    String pattern =
        form.pattern()
            .replaceFirst("\\[([.,])S+]", digits == 0 ? "" : "[$1" + "S".repeat(digits) + "]");
    return form.hasT() ? pattern.replaceFirst(" ", "'T'") : pattern;
  }
}

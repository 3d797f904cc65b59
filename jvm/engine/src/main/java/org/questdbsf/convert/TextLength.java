package org.questdbsf.convert;

import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import org.questdbsf.error.ErrorCode;
import org.questdbsf.error.Escaping;
import org.questdbsf.error.SfException;
import org.questdbsf.qwp.encode.ColumnBuffer;

/**
 * The length of a {@code CHAR(n)} or {@code VARCHAR(n)}, in code points. As in SQL, spaces beyond
 * it are cut off, and any other character there refuses the value.
 *
 * @param padded whether shorter texts are filled up with spaces
 */
public record TextLength(long limit, boolean padded) {
  void put(byte[] utf8, int off, int len, ColumnBuffer out) {
    if (!padded && len <= limit) {
      out.putUtf8(utf8, off, len);
      return;
    }
    int end = off + len;
    long missing = limit;
    for (int i = off; i < end; i++) {
      missing -= (utf8[i] & 0xC0) == 0x80 ? 0 : 1;
    }
    for (; missing < 0 && utf8[end - 1] == ' '; missing++) {
      end--;
    }
    if (missing < 0) {
      throw new SfException(
          ErrorCode.VALUE_INVALID,
          "text '%s' exceeds the length of %s(%s); shorten it, or change the column's type to STRING"
              .formatted(
                  Escaping.value(new String(utf8, off, len, StandardCharsets.UTF_8)),
                  padded ? "CHAR" : "VARCHAR",
                  limit));
    } else if (padded && missing > 0) {
      byte[] filled = Arrays.copyOfRange(utf8, off, Math.toIntExact(end + missing));
      Arrays.fill(filled, len, filled.length, (byte) ' ');
      out.putUtf8(filled, 0, filled.length);
    } else {
      out.putUtf8(utf8, off, end - off);
    }
  }
}

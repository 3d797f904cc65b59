package org.questdbsf.qwp;

/** Limits of the wire format (docs/internals/protocol.md, "Limits"). */
public final class QwpLimits {
  /** Table blocks per message. */
  public static final int MAX_TABLES = 65_535;

  /** Rows per table block, when reading. */
  public static final int MAX_ROWS = 1_000_000;

  /**
   * Rows per table block, when writing. The server commits a block of {@link #MAX_ROWS} rows while
   * reading it. The acknowledgement then omits the table, so the rows would appear lost.
   */
  public static final int MAX_FRAME_ROWS = MAX_ROWS - 1;

  /** Columns per table block. */
  public static final int MAX_COLUMNS = 2_048;

  /** UTF-8 bytes of an SQL statement. */
  public static final int MAX_SQL_BYTES = 1024 * 1024;

  /** UTF-8 bytes of a table's or column's name. */
  public static final int MAX_NAME_BYTES = 127;

  /** Entries of a symbol dictionary. */
  public static final int MAX_SYMBOLS = 2_000_000;

  /** UTF-8 bytes of one symbol. */
  public static final int MAX_SYMBOL_BYTES = 1024 * 1024;

  /** Bytes of a whole dictionary in its encoded form. */
  public static final int MAX_DICTIONARY_BYTES = 256 * 1024 * 1024;

  /** Dimensions of an array value. */
  public static final int MAX_ARRAY_DIMENSIONS = 32;

  /** Elements of an array value. */
  public static final int MAX_ARRAY_ELEMENTS = 1 << 24;

  /** Bits of a geohash. */
  public static final int MAX_GEOHASH_BITS = 60;

  /** Digits after the decimal point. */
  public static final int MAX_DECIMAL_SCALE = 76;

  /** The latest designated TIMESTAMP: 9999-12-31T23:59:59.999999Z. */
  public static final long MAX_DESIGNATED_MICROS = 253_402_300_799_999_999L;

  /**
   * The latest designated TIMESTAMP_NANOS: 2261-12-31T23:59:59.999999999Z. The end of 2262
   * overflows a long. A row in a partition whose end overflows suspends its table or crashes the
   * server (9.3.4), and does so again on every restart.
   */
  public static final long MAX_DESIGNATED_NANOS = 9_214_646_399_999_999_999L;

  private QwpLimits() {}
}

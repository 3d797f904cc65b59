package org.questdbsf.spark.read;

import java.util.Map;
import java.util.Set;
import org.apache.spark.sql.connector.catalog.SupportsRead;
import org.apache.spark.sql.connector.catalog.TableCapability;
import org.apache.spark.sql.connector.read.ScanBuilder;
import org.apache.spark.sql.types.StructType;
import org.apache.spark.sql.util.CaseInsensitiveStringMap;
import org.questdbsf.spark.options.OptionRules;

/** A table, a view or a query to read. */
public final class ReadTable implements SupportsRead {
  private ReadTable() {}

  /** Asks a server for the columns. Options that only writes use are ignored. */
  public static ReadTable of(Map<String, String> options) {
    throw OptionRules.unsupported("Cannot read yet.");
  }

  @Override
  public String name() {
    return "questdb-sf";
  }

  @Override
  @SuppressWarnings("deprecation")
  public StructType schema() {
    return new StructType();
  }

  @Override
  public Set<TableCapability> capabilities() {
    return Set.of(TableCapability.BATCH_READ);
  }

  /** Read options given here take precedence over those of {@link #of}. */
  @Override
  public ScanBuilder newScanBuilder(CaseInsensitiveStringMap options) {
    throw OptionRules.unsupported("Cannot read yet.");
  }
}

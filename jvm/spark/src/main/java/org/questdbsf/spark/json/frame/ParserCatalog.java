package org.questdbsf.spark.json.frame;

import com.fasterxml.jackson.databind.ObjectMapper;
import java.io.IOException;
import java.io.UncheckedIOException;
import org.apache.spark.sql.catalyst.analysis.NoSuchFunctionException;
import org.apache.spark.sql.connector.catalog.FunctionCatalog;
import org.apache.spark.sql.connector.catalog.Identifier;
import org.apache.spark.sql.connector.catalog.functions.BoundFunction;
import org.apache.spark.sql.connector.catalog.functions.UnboundFunction;
import org.apache.spark.sql.types.StructField;
import org.apache.spark.sql.types.StructType;
import org.apache.spark.sql.util.CaseInsensitiveStringMap;
import org.questdbsf.spark.error.SinkException;
import org.questdbsf.spark.internals.Sessions;
import org.questdbsf.spark.options.ParserOptions;
import org.questdbsf.spark.options.SfOptions;

/**
 * Offers Spark the parser as a function. Unlike a UDF, a catalog's function takes and gives Spark's
 * own values, so nothing is converted, and a client of Spark Connect can call the function.
 *
 * <p>The first argument is a struct of the frame's columns. The second is a struct of one field,
 * whose metadata has the options: the result's type depends on the options, and Spark shows a
 * function only the types of its arguments. Plans do not print metadata, so no secret is shown.
 * Python names this class and relies on these arguments.
 */
public final class ParserCatalog implements FunctionCatalog {
  private final Identifier parser = Identifier.of(new String[0], ParseFunction.NAME);

  private String name;

  @Override
  public void initialize(String name, CaseInsensitiveStringMap options) {
    this.name = name;
  }

  @Override
  public String name() {
    return name;
  }

  @Override
  public Identifier[] listFunctions(String[] namespace) {
    return namespace.length == 0 ? new Identifier[] {parser} : new Identifier[0];
  }

  @Override
  public UnboundFunction loadFunction(Identifier function) throws NoSuchFunctionException {
    if (!function.equals(parser)) {
      throw new NoSuchFunctionException(function);
    }
    return new Unbound();
  }

  private static final class Unbound implements UnboundFunction {
    private static final long serialVersionUID = 1L;

    @Override
    public String name() {
      return ParseFunction.NAME;
    }

    @Override
    public String description() {
      return "Call this function through Python's parse_messages or Java's SfJson.";
    }

    @Override
    public BoundFunction bind(StructType arguments) {
      if (arguments.length() == 2
          && arguments.fields()[0].dataType() instanceof StructType frame
          && arguments.fields()[1].dataType() instanceof StructType carrier
          && carrier.length() == 1) {
        return SinkException.raised(
            () -> new ParseFunction(frame, options(carrier.fields()[0]), Sessions.zoneOfPlan()));
      }
      throw new UnsupportedOperationException(description());
    }

    private static SfOptions options(StructField carrier) {
      try {
        return ParserOptions.of(
            new ObjectMapper().readerForMapOf(String.class).readValue(carrier.metadata().json()));
      } catch (IOException e) {
        throw new UncheckedIOException(e); // Spark has just written the text
      }
    }
  }
}

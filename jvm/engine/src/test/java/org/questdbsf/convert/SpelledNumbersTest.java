package org.questdbsf.convert;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.math.BigDecimal;
import java.math.MathContext;
import java.util.Random;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.questdbsf.error.SfException;

class SpelledNumbersTest {
  private static final long SEED = 42;

  private static Double read(String text) {
    try {
      return SpelledNumbers.toDouble(("7" + text).toCharArray(), 1, text.length(), false);
    } catch (SfException e) {
      return null;
    }
  }

  @ParameterizedTest
  @ValueSource(strings = {"-0.0", "2e23", "1e23", "5e-324", "4.9E-324", "5.684341886080802e-14"})
  void takesWhatOtherLanguagesPrint(String text) {
    assertEquals(Double.valueOf(text), read(text));
  }

  @ParameterizedTest
  @ValueSource(
      strings = {"", "-", ".5", "1.", "01", "1.2.3", "1d", "1e400", "1e-400", "9007199254740993"})
  void refusesWhatIsMalformedOrWouldChange(String text) {
    assertNull(read(text));
  }

  /** An exponent takes the same number past the quick arithmetic. */
  @Test
  void theQuickWayAgreesWithTheExactOne() {
    Random random = new Random(SEED);
    int rounds = Integer.getInteger("rounds", 10_000);
    int taken = 0;
    for (int i = 0; i < rounds; i++) {
      double near = Math.scalb(i % 8 == 0 ? 1 : 1 + random.nextDouble(), random.nextInt(-24, 58));
      BigDecimal digits = new BigDecimal(near).round(new MathContext(random.nextInt(15, 19)));
      BigDecimal step = digits.ulp().multiply(BigDecimal.valueOf(random.nextInt(-1, 2)));
      String text = digits.add(step).toPlainString();
      Double quick = read(text);
      assertEquals(read(text + "e0"), quick, text + ", seed " + SEED);
      taken += quick == null ? 0 : 1;
    }
    assertTrue(taken > rounds / 4 && taken < rounds * 3 / 4, "taken: " + taken);
  }
}

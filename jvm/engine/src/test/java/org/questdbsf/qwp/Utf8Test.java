package org.questdbsf.qwp;

import static org.junit.jupiter.api.Assertions.assertEquals;

import org.junit.jupiter.api.Test;

class Utf8Test {
  @Test
  void aBadByteIsFoundAtEachPlaceOfALongTextAndNotBesideIt() {
    for (int length = 0; length < 110; length++) {
      for (int bad = 0; bad <= length + 1; bad++) {
        byte[] bytes = new byte[length + 2];
        bytes[bad] = (byte) 0x80;
        boolean inside = bad >= 1 && bad <= length;
        assertEquals(inside ? bad : Utf8.VALID, Utf8.invalidAt(bytes, 1, length));
        assertEquals(!inside, Utf8.isAscii(bytes, 1, length));
      }
    }
  }
}

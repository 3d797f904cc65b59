package org.questdbsf.convert;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.charset.StandardCharsets;
import java.util.UUID;
import org.junit.jupiter.api.Test;
import org.questdbsf.error.SfException;
import org.questdbsf.qwp.QwpLimits;
import org.questdbsf.qwp.QwpType;
import org.questdbsf.qwp.encode.MessageEncoder;
import org.questdbsf.qwp.encode.SymbolDictionary;
import org.questdbsf.qwp.encode.TableBlock;

class UuidTextTest {
  private final TableBlock block =
      new TableBlock("t", new SymbolDictionary(), QwpLimits.MAX_NAME_BYTES);
  private final MessageEncoder encoder = new MessageEncoder();

  @Test
  void anyByteAtAnyPlaceIsReadOrRefused() {
    for (int place = 0; place < 36; place++) {
      for (int value = 0; value < 256; value++) {
        byte[] bytes = "f1234567-89ab-cdef-8EDC-BA9876543210".getBytes(StandardCharsets.US_ASCII);
        bytes[place] = (byte) value;
        String text = new String(bytes, StandardCharsets.ISO_8859_1);
        if (text.matches("\\p{XDigit}{8}(-\\p{XDigit}{4}){4}\\p{XDigit}{8}")) {
          assertEquals(UUID.fromString(text), sent(bytes));
        } else {
          assertThrows(SfException.class, () -> sent(bytes), text);
        }
      }
    }
  }

  private UUID sent(byte[] text) {
    block.clear();
    TextValues.putUuid(text, 0, text.length, block.column("u", QwpType.UUID));
    block.endRow();
    encoder.encode(block, 0, 1, block.dictionary(), 0, 0);
    ByteBuffer message = ByteBuffer.wrap(encoder.array()).order(ByteOrder.LITTLE_ENDIAN);
    return new UUID(message.getLong(encoder.length() - 8), message.getLong(encoder.length() - 16));
  }
}

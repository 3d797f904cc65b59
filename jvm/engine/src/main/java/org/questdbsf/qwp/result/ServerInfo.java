package org.questdbsf.qwp.result;

import java.util.Optional;
import org.questdbsf.qwp.MessageHeader;

/**
 * The greeting that a server sends on a new query connection.
 *
 * @param replica whether the server only follows another; otherwise it has all acknowledged rows
 * @param zone the zone that the server is configured with; empty if it names none
 */
public record ServerInfo(boolean replica, Optional<String> zone) {
  static final int KIND = 0x18;

  private static final int STANDALONE = 0;
  private static final int PRIMARY = 1;
  private static final int BECOMING_PRIMARY = 3;
  private static final int HAS_ZONE = 1;

  /**
   * Reads a greeting. An unknown role counts as a replica.
   *
   * @throws org.questdbsf.error.SfException PROTOCOL_VIOLATION
   */
  public static ServerInfo of(byte[] message) {
    ResultInput in = new ResultInput(message);
    in.take(MessageHeader.SIZE);
    in.expect("the kind of the first message", in.u8(), KIND);
    int role = in.u8();
    in.i64(); // the epoch
    int capabilities = in.i32();
    in.i64(); // the server's clock
    in.take(in.u16()); // the cluster's id
    in.take(in.u16()); // the node's id
    return new ServerInfo(
        role != STANDALONE && role != PRIMARY && role != BECOMING_PRIMARY,
        (capabilities & HAS_ZONE) == 0 ? Optional.empty() : Optional.of(in.text(in.u16())));
  }
}

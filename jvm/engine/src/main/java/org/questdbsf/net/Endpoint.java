package org.questdbsf.net;

import io.netty.util.NetUtil;
import java.io.Serializable;
import java.math.BigInteger;
import java.util.Objects;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * One address of a QuestDB server.
 *
 * @param host a name or an IP literal; brackets around an IPv6 literal are removed
 * @param port 1 to 65535
 * @param prefix the path under which a proxy serves it, such as {@code /questdb}; or empty
 */
public record Endpoint(String host, int port, String prefix) implements Serializable {
  private static final Pattern SUBNET = Pattern.compile("([^/]+)/(\\d{1,3})");

  /** An address without a prefix. */
  public Endpoint(String host, int port) {
    this(host, port, "");
  }

  /**
   * Validates the host and the port.
   *
   * @throws IllegalArgumentException when the host is empty or the port out of range
   */
  public Endpoint {
    Objects.requireNonNull(host, "host");
    if (host.startsWith("[") && host.endsWith("]")) {
      host = host.substring(1, host.length() - 1);
    }
    if (host.isEmpty()) {
      throw new IllegalArgumentException("host is empty");
    }
    if (port < 1 || port > 65535) {
      throw new IllegalArgumentException("port " + port + " of " + host + " is not in 1..65535");
    }
  }

  /** {@code host:port}, an IPv6 literal in brackets: the form of a URL and of a Host header. */
  public String authority() {
    return host.indexOf(':') >= 0 ? "[" + host + "]:" + port : host + ":" + port;
  }

  /** Whether the host is an IP literal in a subnet such as 10.0.0.0/8. No name is resolved. */
  public boolean isInSubnet(String cidr) {
    Matcher subnet = SUBNET.matcher(cidr);
    byte[] address = NetUtil.createByteArrayFromIpAddressString(host);
    byte[] network =
        subnet.matches() ? NetUtil.createByteArrayFromIpAddressString(subnet.group(1)) : null;
    return address != null
        && network != null
        && address.length == network.length
        && new BigInteger(1, address).xor(new BigInteger(1, network)).bitLength()
            <= address.length * Byte.SIZE - Integer.parseInt(subnet.group(2));
  }

  /** The address as {@code addr} takes it. */
  @Override
  public String toString() {
    return authority() + prefix;
  }
}

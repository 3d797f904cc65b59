package org.questdbsf.net;

import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.KeyFactory;
import java.security.KeyStore;
import java.security.KeyStore.PrivateKeyEntry;
import java.security.PrivateKey;
import java.security.PublicKey;
import java.security.Signature;
import java.security.SignatureException;
import java.security.UnrecoverableKeyException;
import java.security.cert.X509Certificate;
import java.security.spec.PKCS8EncodedKeySpec;
import java.util.ArrayList;
import java.util.Base64;
import java.util.Collections;
import java.util.List;
import java.util.function.Supplier;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import javax.crypto.Cipher;
import javax.crypto.EncryptedPrivateKeyInfo;
import javax.crypto.SecretKeyFactory;
import javax.crypto.spec.PBEKeySpec;

/**
 * The certificate that the client presents. Its files are read at each connect, so a renewal needs
 * no restart. Netty's own reader is not used, because it needs Bouncy Castle for the keys that
 * cert-manager and Vault write.
 *
 * @param chain a PEM file, or a PKCS12 or JKS store
 * @param key the PEM file with the private key, which may be the same file
 * @param password of the key or the store; null for none
 */
public record ClientCertificate(Path chain, Path key, Supplier<String> password) {
  private static final Pattern PEM_KEY =
      Pattern.compile("-BEGIN (|RSA |EC |ENCRYPTED )PRIVATE KEY-++([^-]*+)");
  private static final String CONVERT = "convert it with `openssl pkcs8 -topk8`";
  private static final int SEQUENCE = 0x30;
  private static final int OCTET_STRING = 0x04;

  PrivateKeyEntry load(Endpoint endpoint) throws ConnectFailure {
    String file = "client_cert " + chain;
    try {
      byte[] content = TlsContexts.read(chain);
      List<X509Certificate> certificates = TlsContexts.pem(content);
      if (certificates.isEmpty()) {
        return ofStore(content);
      }
      file = key.equals(chain) ? file : "client_key " + key;
      PublicKey certified = certificates.get(0).getPublicKey();
      return new PrivateKeyEntry(
          matching(pkcs8(TlsContexts.read(key), certified), certified),
          certificates.toArray(X509Certificate[]::new));
    } catch (IOException | GeneralSecurityException | RuntimeException e) {
      throw ConnectFailure.misconfigured(
              endpoint,
              "cannot prepare TLS for %s, %s: %s".formatted(endpoint, file, Channels.describe(e)),
              e)
          .ofProxy();
    }
  }

  private char[] secret() {
    return (password == null ? "" : password.get()).toCharArray();
  }

  private PrivateKeyEntry ofStore(byte[] content) throws GeneralSecurityException {
    KeyStore store = TlsContexts.storeFor(content);
    try {
      store.load(new ByteArrayInputStream(content), secret());
    } catch (IOException e) {
      throw new GeneralSecurityException(
          "the file cannot be opened as a store; check client_key_password, or use a PEM file", e);
    }
    List<String> keys = new ArrayList<>();
    for (String alias : Collections.list(store.aliases())) {
      if (store.entryInstanceOf(alias, PrivateKeyEntry.class)) {
        keys.add(alias);
      }
    }
    if (keys.size() != 1) {
      throw new GeneralSecurityException(
          "the store has " + keys.size() + " private keys; export one with its certificate");
    }
    try {
      return (PrivateKeyEntry)
          store.getEntry(keys.get(0), new KeyStore.PasswordProtection(secret()));
    } catch (UnrecoverableKeyException e) {
      throw new GeneralSecurityException(
          "the key has another password than its store; make them equal with `keytool -keypasswd`",
          e);
    }
  }

  private PKCS8EncodedKeySpec pkcs8(byte[] content, PublicKey certified)
      throws GeneralSecurityException {
    Matcher block = PEM_KEY.matcher(new String(content, StandardCharsets.UTF_8));
    if (!block.find()) {
      throw new GeneralSecurityException(
          "the file has no line BEGIN PRIVATE KEY; set client_key to the key's PEM file, and save"
              + " it as UTF-8");
    }
    if (block.group(2).strip().equals("Proc")) {
      throw new GeneralSecurityException("the key has OpenSSL's old encryption; " + CONVERT);
    }
    byte[] der = Base64.getMimeDecoder().decode(block.group(2));
    return switch (block.group(1)) {
      case "" -> new PKCS8EncodedKeySpec(der);
      case "ENCRYPTED " -> decrypted(der);
      default -> new PKCS8EncodedKeySpec(wrapped(der, certified.getEncoded()));
    };
  }

  private PKCS8EncodedKeySpec decrypted(byte[] der) throws GeneralSecurityException {
    try {
      EncryptedPrivateKeyInfo info = new EncryptedPrivateKeyInfo(der);
      String algorithm =
          info.getAlgName().equals("PBES2")
              ? info.getAlgParameters().toString()
              : info.getAlgName();
      Cipher cipher = Cipher.getInstance(algorithm);
      cipher.init(
          Cipher.DECRYPT_MODE,
          SecretKeyFactory.getInstance(algorithm).generateSecret(new PBEKeySpec(secret())),
          info.getAlgParameters());
      return info.getKeySpec(cipher);
    } catch (IOException | GeneralSecurityException e) {
      throw new GeneralSecurityException(
          "the key cannot be decrypted; check client_key_password, or "
              + CONVERT
              + " and a password in ASCII",
          e);
    }
  }

  /** PKCS #8 is a version, the algorithm with which the public key begins too, and the bare key. */
  private static byte[] wrapped(byte[] bare, byte[] publicKey) {
    int algorithm = publicKey[1] < 0 ? 2 + (publicKey[1] & 0x7f) : 2;
    ByteArrayOutputStream body = new ByteArrayOutputStream();
    body.writeBytes(new byte[] {2, 1, 0});
    body.write(publicKey, algorithm, 2 + publicKey[algorithm + 1]);
    body.writeBytes(tagged(OCTET_STRING, bare));
    return tagged(SEQUENCE, body.toByteArray());
  }

  private static byte[] tagged(int tag, byte[] value) {
    ByteArrayOutputStream der = new ByteArrayOutputStream();
    der.write(tag);
    if (value.length > 0xff) {
      der.write(0x82);
      der.write(value.length >> Byte.SIZE);
    } else if (value.length > 0x7f) {
      der.write(0x81);
    }
    der.write(value.length);
    der.writeBytes(value);
    return der.toByteArray();
  }

  /** A proxy answers the key of another certificate only by hanging up. */
  private static PrivateKey matching(PKCS8EncodedKeySpec encoded, PublicKey certified)
      throws GeneralSecurityException {
    String kind = certified.getAlgorithm();
    try {
      PrivateKey found = KeyFactory.getInstance(kind).generatePrivate(encoded);
      Signature signature =
          Signature.getInstance(
              kind.startsWith("RSA")
                  ? "SHA256withRSA"
                  : kind.equals("EC") ? "SHA256withECDSA" : kind);
      signature.initSign(found);
      signature.update(certified.getEncoded());
      byte[] signed = signature.sign();
      signature.initVerify(certified);
      signature.update(certified.getEncoded());
      if (!signature.verify(signed)) {
        throw new SignatureException("another key");
      }
      return found;
    } catch (GeneralSecurityException e) {
      throw new GeneralSecurityException(
          "the key is damaged, or does not belong to the first certificate in client_cert", e);
    }
  }
}

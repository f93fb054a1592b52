package io.kumki.agent.features.upgrade;

import java.security.GeneralSecurityException;
import java.security.KeyFactory;
import java.security.KeyPair;
import java.security.KeyPairGenerator;
import java.security.spec.X509EncodedKeySpec;
import java.util.Base64;
import javax.crypto.Cipher;
import javax.crypto.KEM;
import javax.crypto.KeyGenerator;
import javax.crypto.SecretKey;
import javax.crypto.spec.IvParameterSpec;

/**
 * The keys of one transfer of the catalogs, which hold password hashes. Each standby publishes a
 * public key in etcd. The leader encrypts with a one-time key, and publishes that wrapped for each
 * standby (RFC 9180's DHKEM, and RFC 3394). No secret leaves an agent's memory.
 */
final class TransferKeys {
    private static final String CURVE = "X25519";
    private static final int KEY_BYTES = 32;

    private TransferKeys() {}

    static KeyPair pair() throws GeneralSecurityException {
        return KeyPairGenerator.getInstance(CURVE).generateKeyPair();
    }

    static String publicText(KeyPair pair) {
        return text(pair.getPublic().getEncoded());
    }

    static SecretKey oneTimeKey() throws GeneralSecurityException {
        KeyGenerator generator = KeyGenerator.getInstance("AES");
        generator.init(KEY_BYTES * Byte.SIZE);
        return generator.generateKey();
    }

    static String wrap(SecretKey key, String publicText) throws GeneralSecurityException {
        KEM.Encapsulated shared =
                KEM.getInstance("DHKEM")
                        .newEncapsulator(
                                KeyFactory.getInstance(CURVE)
                                        .generatePublic(new X509EncodedKeySpec(bytes(publicText))))
                        .encapsulate(0, KEY_BYTES, "AES");
        return text(shared.encapsulation())
                + " "
                + text(wrapper(Cipher.WRAP_MODE, shared.key()).wrap(key));
    }

    static SecretKey unwrap(String wrapped, KeyPair own) throws GeneralSecurityException {
        String[] parts = wrapped.split(" ", 2);
        SecretKey shared =
                KEM.getInstance("DHKEM")
                        .newDecapsulator(own.getPrivate())
                        .decapsulate(bytes(parts[0]), 0, KEY_BYTES, "AES");
        return (SecretKey)
                wrapper(Cipher.UNWRAP_MODE, shared)
                        .unwrap(bytes(parts[parts.length - 1]), "AES", Cipher.SECRET_KEY);
    }

    /**
     * The key encrypts one file, so its counter can start at zero. The file's digest in etcd
     * authenticates it.
     */
    static Cipher stream(int mode, SecretKey key) throws GeneralSecurityException {
        Cipher cipher = Cipher.getInstance("AES/CTR/NoPadding");
        cipher.init(mode, key, new IvParameterSpec(new byte[cipher.getBlockSize()]));
        return cipher;
    }

    private static Cipher wrapper(int mode, SecretKey key) throws GeneralSecurityException {
        Cipher cipher = Cipher.getInstance("AES/KW/NoPadding");
        cipher.init(mode, key);
        return cipher;
    }

    private static String text(byte[] bytes) {
        return Base64.getEncoder().encodeToString(bytes);
    }

    private static byte[] bytes(String text) {
        return Base64.getDecoder().decode(text);
    }
}

package io.kumki.agent.postgres.sql;

import java.nio.CharBuffer;
import java.security.InvalidKeyException;
import java.security.NoSuchAlgorithmException;
import java.security.Provider;
import java.security.Security;
import java.security.spec.InvalidKeySpecException;
import java.security.spec.KeySpec;
import java.util.HexFormat;
import java.util.LinkedHashMap;
import java.util.SequencedMap;
import javax.crypto.SecretKey;
import javax.crypto.SecretKeyFactory;
import javax.crypto.SecretKeyFactorySpi;
import javax.crypto.spec.PBEKeySpec;
import org.jspecify.annotations.Nullable;

/**
 * Remembers the keys that SCRAM logins derive from a password, as RFC 5802 allows. The 4,096 rounds
 * of hashing are most of a login's CPU time, and their result changes only with the password. The
 * driver has no such cache, but it asks Java's providers for the key. So this one answers first,
 * and leaves the hashing to the provider that would have done it. Thread-safe.
 */
public final class ScramKeyCache extends SecretKeyFactorySpi {

    private static final String ALGORITHM = "PBKDF2WithHmacSHA256";
    private static final String PROVIDER = "KumkiScramKeys";

    /** The agent's few roles with two passwords each, in this cluster and in a remote one. */
    static final int MAX_KEYS = 32;

    private record Input(CharBuffer password, String salt, int rounds, int bits) {
        @Override
        public String toString() {
            return "Input[***]";
        }
    }

    private final SecretKeyFactory hashing;
    private final SequencedMap<Input, SecretKey> keys = new LinkedHashMap<>(16, 0.75f, true);

    ScramKeyCache(SecretKeyFactory hashing) {
        this.hashing = hashing;
    }

    /** Makes all later logins of this process use the cache. A second call has no effect. */
    public static synchronized void install() {
        if (Security.getProvider(PROVIDER) == null) {
            try {
                Security.insertProviderAt(
                        new Offer(new ScramKeyCache(SecretKeyFactory.getInstance(ALGORITHM))), 1);
            } catch (NoSuchAlgorithmException e) {
                throw new IllegalStateException("this Java can't derive SCRAM keys", e);
            }
        }
    }

    @Override
    protected SecretKey engineGenerateSecret(KeySpec spec) throws InvalidKeySpecException {
        if (!(spec instanceof PBEKeySpec wanted) || wanted.getSalt() == null) {
            return hashing.generateSecret(spec);
        }
        Input input =
                new Input(
                        CharBuffer.wrap(wanted.getPassword()),
                        HexFormat.of().formatHex(wanted.getSalt()),
                        wanted.getIterationCount(),
                        wanted.getKeyLength());
        SecretKey key = known(input);
        if (key == null) {
            key = hashing.generateSecret(spec);
            remember(input, key);
        }
        return key;
    }

    private synchronized @Nullable SecretKey known(Input input) {
        return keys.get(input);
    }

    private synchronized void remember(Input input, SecretKey key) {
        keys.put(input, key);
        if (keys.size() > MAX_KEYS) {
            keys.pollFirstEntry();
        }
    }

    @Override
    protected KeySpec engineGetKeySpec(SecretKey key, Class<?> kind)
            throws InvalidKeySpecException {
        return hashing.getKeySpec(key, kind);
    }

    @Override
    protected SecretKey engineTranslateKey(SecretKey key) throws InvalidKeyException {
        return hashing.translateKey(key);
    }

    private static final class Offer extends Provider {
        private static final long serialVersionUID = 1;

        Offer(ScramKeyCache cache) {
            super(PROVIDER, "1", "remembers the keys of SCRAM logins");
            putService(
                    new Service(
                            this,
                            "SecretKeyFactory",
                            ALGORITHM,
                            ScramKeyCache.class.getName(),
                            null,
                            null) {
                        @Override
                        public Object newInstance(Object unused) {
                            return cache;
                        }
                    });
        }
    }
}

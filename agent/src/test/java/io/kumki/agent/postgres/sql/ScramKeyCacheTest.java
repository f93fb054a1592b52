package io.kumki.agent.postgres.sql;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.charset.StandardCharsets;
import java.security.GeneralSecurityException;
import java.util.List;
import javax.crypto.SecretKey;
import javax.crypto.SecretKeyFactory;
import javax.crypto.spec.PBEKeySpec;
import org.junit.jupiter.api.Test;

class ScramKeyCacheTest {

    private static final String ALGORITHM = "PBKDF2WithHmacSHA256";

    private final SecretKeyFactory plain = SecretKeyFactory.getInstance(ALGORITHM, "SunJCE");
    private final ScramKeyCache cache = new ScramKeyCache(plain);

    ScramKeyCacheTest() throws GeneralSecurityException {}

    @Test
    void eachInputGetsTheKeyThatJavaDerives() throws GeneralSecurityException {
        for (PBEKeySpec input :
                List.of(
                        input("old", "salt", 2),
                        input("new", "salt", 2),
                        input("old", "other", 2),
                        input("old", "salt", 3))) {
            assertThat(cache.engineGenerateSecret(input).getEncoded())
                    .isEqualTo(plain.generateSecret(input).getEncoded());
        }
    }

    @Test
    void aKeyIsDerivedOnceAlthoughTheDriverWipesItsPassword() throws GeneralSecurityException {
        PBEKeySpec wiped = input("old", "salt", 2);
        SecretKey first = cache.engineGenerateSecret(wiped);
        wiped.clearPassword();

        assertThat(cache.engineGenerateSecret(input("old", "salt", 2))).isSameAs(first);
    }

    @Test
    void theKeyThatWasUnusedForLongestGoes() throws GeneralSecurityException {
        SecretKey unused = cache.engineGenerateSecret(input("unused", "salt", 2));
        SecretKey used = cache.engineGenerateSecret(input("used", "salt", 2));

        for (int i = 0; i < ScramKeyCache.MAX_KEYS; i++) {
            cache.engineGenerateSecret(input("password " + i, "salt", 2));
            assertThat(cache.engineGenerateSecret(input("used", "salt", 2))).isSameAs(used);
        }

        assertThat(cache.engineGenerateSecret(input("unused", "salt", 2))).isNotSameAs(unused);
    }

    @Test
    void onceInstalledItAnswersTheDriversRequest() throws GeneralSecurityException {
        ScramKeyCache.install();

        SecretKey first =
                SecretKeyFactory.getInstance(ALGORITHM).generateSecret(input("a", "salt", 2));

        assertThat(SecretKeyFactory.getInstance(ALGORITHM).generateSecret(input("a", "salt", 2)))
                .isSameAs(first);
    }

    private static PBEKeySpec input(String password, String salt, int rounds) {
        return new PBEKeySpec(
                password.toCharArray(), salt.getBytes(StandardCharsets.UTF_8), rounds, 256);
    }
}

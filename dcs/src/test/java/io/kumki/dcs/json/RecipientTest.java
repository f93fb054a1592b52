package io.kumki.dcs.json;

import static org.assertj.core.api.Assertions.assertThat;

import io.kumki.dcs.cluster.MemberName;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class RecipientTest {

    private static final Recipient N2 = Recipient.of(Optional.of("shop"), new MemberName("n2"));

    @Test
    void everyNameSurvivesItsHeader() {
        Random random = new Random(1);
        String alphabet = "aZ0 +%&=,\r\n\"ü日";
        for (int round = 0; round < 500; round++) {
            StringBuilder name = new StringBuilder("n");
            random.ints(6, 0, alphabet.length()).forEach(i -> name.append(alphabet.charAt(i)));
            Recipient sent =
                    Recipient.of(Optional.of("a/" + name), new MemberName(name.toString()));
            Map<String, String> headers = sent.headers();

            assertThat(headers.values()).allMatch(value -> value.matches("[!-~]+"));
            assertThat(Recipient.ofHeaders(headers::get)).isEqualTo(sent);
        }
    }

    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            quoteCharacter = '`',
            textBlock =
                    """
                    200 | {"patroni": {"scope": "shop", "name": "n2"}}   | false
                    200 | {"patroni": {"scope": "/shop/", "name": "n2"}} | false
                    503 | {"patroni": {"scope": "shop", "name": "n1"}}   | true
                    200 | {"patroni": {"scope": "test", "name": "n2"}}   | true
                    200 | {"patroni": {"scope": "shop"}}                 | false
                    200 | {"patroni": 1}                                 | false
                    200 | "patroni" is no document                       | false
                    421 | this address belongs to member n1              | true
                    """)
    void anAnswerIsWrongOnlyIfItShowsAnotherName(int status, String body, boolean wrong) {
        assertThat(N2.wrongAnswer(status, body).isPresent()).isEqualTo(wrong);
    }

    @Test
    void theLocalAgentMayHaveAnyName() {
        assertThat(Recipient.of(Optional.of("shop"), Recipient.LOCAL_AGENT).refusalBy(N2))
                .isEmpty();
    }
}

package io.kumki.dcs.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** {@code HbaRulesIT} compares the meaning of such lines with a real server's. */
class HbaLineTest {

    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            textBlock =
                    """
                    local all all reject                      | reject | true  | false
                    host shop, all app,all ::/0 "reject"      | reject | true  | true
                    host all all 0.0.0.0 0 reject             | reject | true  | true
                    host "all" all all reject                 | reject | false | true
                    host all all reject md5                   | md5    | false | true
                    host all all 127.0.0.1 255.0.0.0 ident    | ident  | false | false
                    host all all 127.example.org ident        | ident  | false | true
                    host all all 0:0:0:0:0:0:0:1/128 ldap a=b | ldap   | false | false
                    """)
    void findsTheMethodAndTheReach(
            String text, String method, boolean everything, boolean otherMachines) {
        HbaLine line = HbaLine.of(text);

        assertThat(line.method()).isEqualTo(method);
        assertThat(line.coversEverything()).isEqualTo(everything);
        assertThat(line.isForOtherMachines()).isEqualTo(otherMachines);
    }

    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            textBlock =
                    """
                    include_dir rules        | true
                    host all a,@more all md5 | true
                    host all "@more" all md5 | false
                    included /^a@b$ app      | false
                    """)
    void knowsWhichLinesNeedAnotherFile(String text, boolean needs) {
        assertThat(HbaLine.of(text).readsOtherFile()).isEqualTo(needs);
    }
}

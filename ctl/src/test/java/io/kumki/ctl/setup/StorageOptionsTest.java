package io.kumki.ctl.setup;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class StorageOptionsTest {

    @ParameterizedTest
    @ValueSource(
            strings = {
                "repo1-type=s3\nrepo1-s3-key=a#b;c=$d'e",
                "\uFEFF[global] # ours\r\nrepo1-type = s3\r\n\r\n\trepo1-s3-key\t=\ta#b;c=$d'e  \r\n",
                "; note\rrepo1-type='s3'\rrepo1-s3-key=\"a#b;c=$d'e\"\r",
                "# note\nrepo1-type=\"s3\" ; the store\nrepo1-s3-key=a#b;c=$d'e  # it's \"new\"\n"
            })
    void theWayOfWritingDoesNotMatter(String text) {
        StorageOptions options = StorageOptions.parse(text, "s3.conf");

        assertThat(options.values())
                .isEqualTo(Map.of("repo1-type", "s3", "repo1-s3-key", "a#b;c=$d'e"));
        assertThat(StorageOptions.parse(options.text(), "copy")).isEqualTo(options);
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "repo1-s3-key=\"SECRET",
                "repo1-s3-key=SECRET\"",
                "repo1-s3-key=\u201CSECRET\u201D",
                "repo1-s3-key=SECRET\u00A0",
                "repo1-s3-key=SEC\u200BRET",
                "repo1-s3-key= # SECRET",
                "repo1-s3-key=",
                "repo1-s3-key: SECRET",
                "repo1-s3-key: SECRET==",
                "SECRET",
                "repo1-cipher-pass=SECRET",
                "repo1-s3-bucket=SECRET",
                "repo1-type=S3"
            })
    void aMistakeNamesItsLineButNoSecret(String line) {
        assertThatThrownBy(() -> StorageOptions.parse("repo1-s3-bucket=b\n" + line, "s3.conf"))
                .hasMessageStartingWith("s3.conf: line 2")
                .hasMessageNotContaining("SECRET");
    }

    @Test
    void aMisspelledOptionIsNamed() {
        assertThatThrownBy(() -> StorageOptions.parse("repo1-s3-regoin=eu", "s3.conf"))
                .hasMessageContainingAll("line 1", "'repo1-s3-regoin'", "mean repo1-s3-region?");
        assertThatThrownBy(() -> StorageOptions.parse("repo1-storage-verify-tsl=n", "s3.conf"))
                .hasMessageContaining("mean repo1-storage-verify-tls?");
    }
}

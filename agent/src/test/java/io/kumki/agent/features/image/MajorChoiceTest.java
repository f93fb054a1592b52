package io.kumki.agent.features.image;

import static org.assertj.core.api.Assertions.assertThat;

import io.kumki.agent.config.ImageSetup;
import io.kumki.agent.config.source.LocalConfig;
import java.nio.file.Path;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** An image with PostgreSQL 15 and 17, on volumes of several versions. */
class MajorChoiceTest {

    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            textBlock =
                    """
                    0  | PG_VERSION=15.4-1.pgdg120+1            | 0 NEVER          | /15/bin
                    0  | PG_VERSION=16                          | refused          | only the versions [15, 17]
                    0  | UPGRADE_ONLY=true                      | 0 ALWAYS         | /17/bin
                    15 | AUTO_UPGRADE=false                     | refused          | Set AUTO_UPGRADE=true
                    15 | PG_VERSION=17                          | refused          | or PG_VERSION=15
                    15 | AUTO_UPGRADE=true;PG_VERSION=15        | 0 NEVER          | /15/bin
                    15 | AUTO_UPGRADE=true;PG_VERSION=16        | refused          | OLD_MAJORS
                    15 | AUTO_UPGRADE=true                      | 17 NEVER         | /17/bin
                    15 | AUTO_UPGRADE=true;START_POSTGRES=false | 17 AFTER_UPGRADE | /17/bin
                    15 | UPGRADE_ONLY=true;START_POSTGRES=true  | 17 ALWAYS        | START_POSTGRES is ignored
                    15 | MEMBER;AUTO_UPGRADE=true               | 0 NEVER          | kumkictl upgrade --to 17
                    17 | AUTO_UPGRADE=true;PG_VERSION=15        | 0 NEVER          | be downgraded
                    17 | UPGRADE_ONLY=true;PG_VERSION=15        | refused          | be downgraded
                    17 | AUTO_UPGRADE=maybe;PG_VERSION=18       | 0 NEVER          | PG_VERSION is ignored
                    """)
    void decides(int data, String variables, String outcome, String text, @TempDir Path root)
            throws Exception {
        FakeContainer container = FakeContainer.in(root);
        container.write("15/bin/postgres", "");
        container.write("17/bin/postgres", "");
        if (data != 0) {
            container.write("var/lib/postgresql/data/PG_VERSION", data + "\n");
        }
        String all =
                "KUMKI_IMAGE_BIN_DIR=~/17/bin;" + variables.replace("MEMBER", FakeContainer.MEMBER);

        LocalConfig config = container.load(all);

        ImageSetup.Upgrade upgrade = config.image().orElseThrow().upgrade();
        assertThat(
                        config.problems().isEmpty()
                                ? upgrade.to().orElse(0) + " " + upgrade.exit()
                                : "refused")
                .isEqualTo(outcome);
        assertThat(container.dryRun(all)).contains(text);
    }
}

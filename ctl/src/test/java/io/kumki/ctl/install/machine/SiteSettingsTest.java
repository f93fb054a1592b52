package io.kumki.ctl.install.machine;

import static org.assertj.core.api.Assertions.assertThat;

import io.kumki.ctl.console.Console;
import io.kumki.ctl.output.OperatorYaml;
import io.kumki.ctl.setup.Bundle;
import io.kumki.ctl.setup.Clients;
import io.kumki.ctl.setup.ClusterDirectory;
import io.kumki.ctl.setup.DataPlaces;
import io.kumki.ctl.setup.Defaults;
import io.kumki.ctl.setup.Description;
import io.kumki.ctl.setup.EtcdAccount;
import io.kumki.ctl.setup.Layout;
import io.kumki.ctl.setup.Machine;
import io.kumki.ctl.setup.Pooling;
import io.kumki.ctl.setup.Revision;
import io.kumki.ctl.setup.StorageOptions;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.OutputStream;
import java.io.PrintStream;
import java.io.Reader;
import java.nio.file.Path;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** What a newer bundle changes in the dynamic configuration. */
class SiteSettingsTest {

    private static final Layout ONE_SITE =
            Layout.founding(
                    List.of(Machine.parse("a=10.0.0.1@x"), Machine.parse("b=10.0.0.2@x")),
                    Optional.of(Machine.parse("w=10.0.0.3@z")),
                    List.of(),
                    List.of());
    private static final Layout TWO_SITES = ONE_SITE.adding(Machine.parse("c=10.0.0.4@y"));

    private final Path home;

    SiteSettingsTest(@TempDir Path home) {
        this.home = home;
    }

    @Test
    void aSecondSiteMakesCommitsRemote() throws IOException {
        assertThat(change(ONE_SITE, TWO_SITES).updated(Map.of("synchronous_mode", true)))
                .containsEntry("synchronous_cross_site", "prefer_remote");
    }

    @Test
    void theOperatorsChoiceAndAsynchronousReplicationStay() throws IOException {
        SiteSettings settings = change(ONE_SITE, TWO_SITES);
        Map<String, Object> chosen =
                Map.of("synchronous_mode", true, "synchronous_cross_site", "any");

        assertThat(settings.updated(chosen)).isEqualTo(chosen);
        assertThat(settings.updated(Map.of("ttl", 30))).isEqualTo(Map.of("ttl", 30));
    }

    @Test
    void aNewWitnessReplacesOnlyTheOldOnesEntry() throws IOException {
        SiteSettings settings =
                change(
                        TWO_SITES,
                        TWO_SITES.replacingByWitness("w", Machine.parse("v=10.0.0.5@010")));

        assertThat(
                        OperatorYaml.flow(
                                settings.updated(
                                        Map.of(
                                                "synchronous_mode",
                                                true,
                                                "etcd_sites",
                                                Map.of("w", "z", "10.9.9.9", "q")))))
                .isEqualTo("{etcd_sites: {10.9.9.9: q, v: '010'}, synchronous_mode: true}");
    }

    @Test
    void theKeyGoesWithTheWitness() throws IOException {
        assertThat(
                        change(TWO_SITES, TWO_SITES.removing("w"))
                                .updated(Map.of("etcd_sites", Map.of("w", "z"))))
                .isEmpty();
    }

    @Test
    void aRecoveryDropsTheEntriesOfTheLostServers() throws IOException {
        SiteSettings settings = change(TWO_SITES, TWO_SITES);

        settings.noteArrival(
                new InstallRequest(
                        Optional.empty(),
                        Optional.empty(),
                        Optional.empty(),
                        InstallRequest.Occasion.RECOVERY,
                        Optional.empty(),
                        Optional.empty(),
                        Optional.empty()));

        assertThat(settings.updated(Map.of("etcd_sites", Map.of("lost", "q"))))
                .isEqualTo(Map.of("etcd_sites", Map.of("w", "z")));
    }

    @Test
    void aRenewalNeedsNoEtcd() throws IOException {
        assertThat(change(TWO_SITES, TWO_SITES).isPending()).isFalse();
    }

    private SiteSettings change(Layout before, Layout after) throws IOException {
        Description cluster =
                new Description(
                        "shop",
                        after,
                        new Clients(
                                List.of(),
                                List.of(),
                                "shop",
                                "app",
                                Optional.empty(),
                                Optional.empty()),
                        new Description.Options(
                                Optional.empty(),
                                false,
                                false,
                                Pooling.NONE,
                                Defaults.STANDARD,
                                Optional.empty(),
                                new DataPlaces(Optional.empty(), Optional.empty()),
                                new EtcdAccount(Optional.empty(), Optional.empty()),
                                false),
                        Revision.first());
        Bundle bundle =
                new ClusterDirectory(home.resolve("shop"))
                        .create(
                                cluster,
                                new ClusterDirectory.Given(
                                        StorageOptions.NONE,
                                        Optional.empty(),
                                        Optional.empty(),
                                        Optional.empty()),
                                Instant.now())
                        .getFirst();
        PrintStream out = new PrintStream(OutputStream.nullOutputStream());
        SiteSettings settings =
                new SiteSettings(
                        new InstalledFiles(home),
                        bundle,
                        new Console(new BufferedReader(Reader.nullReader()), out, out, false));
        settings.note(before);
        return settings;
    }
}

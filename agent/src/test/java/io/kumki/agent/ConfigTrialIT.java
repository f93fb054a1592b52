package io.kumki.agent;

import static org.assertj.core.api.Assertions.assertThat;

import io.kumki.agent.config.source.LocalConfigLoader;
import io.kumki.agent.features.image.ImageConventions;
import io.kumki.agent.start.ConfigTrial;
import io.kumki.common.tls.TestKeys;
import io.kumki.config.Problem;
import io.kumki.dcs.etcd.EtcdProcess;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** {@code --validate-config} with an etcd that wants client certificates. */
@Tag("release")
class ConfigTrialIT {

    @TempDir private Path home;

    @Test
    void namesAForeignKeyMissingTlsAndAnExamplePassword() throws Exception {
        TestKeys keys = new TestKeys(home).certificate("node", "node", "-newkey", "rsa:2048");
        try (EtcdProcess etcd =
                EtcdProcess.Version.INSTALLED.singleWithTls(
                        "--cert-file=" + keys.file("node.crt"),
                        "--key-file=" + keys.file("node.key"),
                        "--client-cert-auth",
                        "--trusted-ca-file=" + keys.file("ca.crt"))) {
            String host = "host: '" + etcd.endpoints().getFirst().getAuthority() + "'";

            ConfigTrial good =
                    trial(
                            "node.key",
                            host
                                    + ", protocol: https, cacert: HOME/ca.crt, cert: HOME/node.crt, key: HOME/node.key");
            assertThat(good.mistakes()).isEmpty();
            assertThat(good.warnings())
                    .anyMatch(text ->
                            text.startsWith(
                                    "postgresql.authentication.superuser.password is an example"))
                    .noneMatch(text -> text.contains("etcd3"));

            assertThat(trial("ca.key", host).mistakes())
                    .map(Problem::path)
                    .containsExactly("restapi.keyfile", "etcd3.protocol");
        }
    }

    private ConfigTrial trial(String restKey, String etcd) throws Exception {
        Path file =
                Files.writeString(
                        home.resolve("kumki.yml"),
                        """
                        scope: shop
                        name: pg-1
                        restapi: {listen: '127.0.0.2:8008', connect_address: '127.0.0.2:8008', certfile: HOME/node.crt, keyfile: HOME/%s}
                        etcd3: {%s}
                        postgresql:
                          listen: 127.0.0.2:5432
                          connect_address: 127.0.0.2:5432
                          data_dir: HOME/data
                          authentication:
                            superuser: {username: postgres, password: SUPERUSER-PASSWORD}
                            replication: {username: replicator, password: own}
                        """
                                .formatted(restKey, etcd)
                                .replace("HOME", home.toString()));
        return new ConfigTrial(
                new LocalConfigLoader(Optional.of(file), Map.of(), new ImageConventions(Map.of()))
                        .load(),
                List.of(),
                Stores::tryEtcd);
    }
}

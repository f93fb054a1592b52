package io.kumki.agent.features.image;

import io.kumki.agent.config.ImageSetup;
import io.kumki.agent.config.NodeConfig;
import io.kumki.agent.config.PostgresConfig;
import io.kumki.agent.config.RefusedConfigException;
import io.kumki.common.files.AtomicFiles;
import io.kumki.config.environment.ImageFiles;
import io.kumki.dcs.json.JsonText;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;

/** Prepares a container's volume after the agent has locked it. Calls block. */
public final class ImageVolume {

    private ImageVolume() {}

    /**
     * @throws RefusedConfigException if a member's volume would start without etcd
     */
    public static void prepare(NodeConfig node, PostgresConfig postgres)
            throws IOException, RefusedConfigException {
        Path state = Path.of(ImageFiles.STATE);
        Files.createDirectories(state, AtomicFiles.PRIVATE_DIRECTORY);
        Membership membership = new Membership(postgres.files().dataDir(), state);
        Map<String, Object> client = new TreeMap<>(Map.of("scope", node.scope()));
        if (node.standalone()) {
            membership.startAsSingle();
            client.put(ImageFiles.STORE_KEY, ImageFiles.STORE);
        } else {
            membership.startAsMember(node.scope());
            Files.deleteIfExists(Path.of(ImageFiles.STORE));
        }
        node.citus()
                .ifPresent(citus ->
                        client.put(
                                "citus",
                                new TreeMap<>(
                                        Map.of(
                                                "group",
                                                citus.group(),
                                                "database",
                                                citus.database()))));
        AtomicFiles.replace(
                Path.of(ImageFiles.CLIENT_DEFAULTS),
                JsonText.writeSpaced(client) + "\n",
                AtomicFiles.Access.OWNER);
        if (node.image().filter(ImageSetup::managesRoles).isPresent()) {
            // After a failed start the agent falls back to this copy, which may admit more clients.
            Files.deleteIfExists(postgres.files().dataDir().resolve("pg_hba.conf.backup"));
        }
        Optional<Path> certificates = node.image().flatMap(ImageSetup::certificateDirectory);
        if (certificates.isPresent()) {
            Tls.ensureCertificate(certificates.get(), postgres.listen().connectHost());
        }
    }
}

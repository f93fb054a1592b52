package io.kumki.agent.config;

import io.kumki.config.EtcdSettings;
import io.kumki.config.Section;
import io.kumki.dcs.cluster.Site;
import io.kumki.dcs.cluster.Tags;
import io.kumki.restapi.RestConfig;
import java.util.Map;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * The local configuration of one node, checked and typed. Its text shows no secret.
 *
 * @param scope the cluster's name
 * @param namespace path prefix in the store, without slashes around it
 * @param copyOf the scope of a cluster whose data may start here as a new cluster
 * @param site its zone or data centre
 * @param tags those that are published
 * @param threadPoolSize parallel requests to other members
 * @param postgresql the local {@code postgresql} section as written; {@code EffectiveConfig} reads
 *     it together with the dynamic one
 * @param image present in the container image
 * @param declinesBackups whether {@code backup.enabled} is false, and not just missing
 */
public record NodeConfig(
        String scope,
        String namespace,
        String name,
        Optional<String> copyOf,
        Optional<Site> site,
        LogSettings log,
        RestConfig rest,
        CtlSettings ctl,
        EtcdSettings etcd,
        BootstrapConfig bootstrap,
        Tags tags,
        WatchdogSettings watchdog,
        LeaseGuardMode leaseGuard,
        Optional<CitusSettings> citus,
        int threadPoolSize,
        Map<String, @Nullable Object> postgresql,
        Optional<ImageSetup> image,
        Optional<PoolerSettings> pooler,
        Optional<SliceSettings> slices,
        Optional<BackupSettings> backup,
        boolean declinesBackups,
        Optional<DumpSettings> dumps) {

    // not the compact form: it loses the annotation on the map's values for other modules
    public NodeConfig(
            String scope,
            String namespace,
            String name,
            Optional<String> copyOf,
            Optional<Site> site,
            LogSettings log,
            RestConfig rest,
            CtlSettings ctl,
            EtcdSettings etcd,
            BootstrapConfig bootstrap,
            Tags tags,
            WatchdogSettings watchdog,
            LeaseGuardMode leaseGuard,
            Optional<CitusSettings> citus,
            int threadPoolSize,
            Map<String, @Nullable Object> postgresql,
            Optional<ImageSetup> image,
            Optional<PoolerSettings> pooler,
            Optional<SliceSettings> slices,
            Optional<BackupSettings> backup,
            boolean declinesBackups,
            Optional<DumpSettings> dumps) {
        this.pooler = pooler;
        this.slices = slices;
        this.backup = backup;
        this.declinesBackups = declinesBackups;
        this.dumps = dumps;
        this.image = image;
        this.scope = scope;
        this.namespace = namespace;
        this.name = name;
        this.copyOf = copyOf;
        this.site = site;
        this.log = log;
        this.rest = rest;
        this.ctl = ctl;
        this.etcd = etcd;
        this.bootstrap = bootstrap;
        this.tags = tags;
        this.watchdog = watchdog;
        this.leaseGuard = leaseGuard;
        this.citus = citus;
        this.threadPoolSize = threadPoolSize;
        this.postgresql = Section.of(postgresql).values();
    }

    /** Whether this is one server without etcd; then {@link #etcd} has no endpoint. */
    public boolean standalone() {
        return image.filter(ImageSetup::standalone).isPresent();
    }

    @Override
    public String toString() {
        return "NodeConfig[scope="
                + scope
                + ", namespace="
                + namespace
                + ", name="
                + name
                + ", rest="
                + rest
                + ", etcd="
                + etcd
                + ", tags="
                + tags
                + ", postgresql="
                + postgresql.keySet()
                + "]";
    }
}

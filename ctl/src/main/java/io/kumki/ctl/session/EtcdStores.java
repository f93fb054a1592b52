package io.kumki.ctl.session;

import io.kumki.config.environment.ImageFiles;
import io.kumki.ctl.config.EtcdSection;
import io.kumki.ctl.console.CtlException;
import io.kumki.dcs.OperatorStore;
import io.kumki.dcs.etcd.ClusterPath;
import io.kumki.dcs.etcd.EtcdClusterStore;
import io.kumki.dcs.etcd.EtcdConfig;
import io.kumki.dcs.etcd.FileClusterStore;
import io.vertx.core.Vertx;
import io.vertx.core.VertxOptions;
import io.vertx.core.file.FileSystemOptions;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalInt;
import org.jspecify.annotations.Nullable;

/**
 * Opens clusters in etcd; the event loop behind them starts with the first one. The threads are
 * those of one short command: {@link #close} ends them without waiting.
 */
public final class EtcdStores implements StoreOpener, AutoCloseable {

    private @Nullable Vertx vertx;

    @Override
    public OperatorStore open(
            Map<String, @Nullable Object> etcd3,
            String namespace,
            String scope,
            OptionalInt group) {
        if (etcd3.get(ImageFiles.STORE_KEY) instanceof String file) {
            return FileClusterStore.open(
                    eventLoop(), Path.of(file), ClusterPath.of(namespace, scope), System::nanoTime);
        }
        EtcdConfig config = EtcdSection.parse(etcd3);
        Optional<String> groupName =
                group.isPresent() ? Optional.of("" + group.getAsInt()) : Optional.empty();
        try {
            return EtcdClusterStore.open(
                    eventLoop(),
                    config,
                    new ClusterPath(namespace, scope, groupName),
                    System::nanoTime);
        } catch (IllegalArgumentException e) {
            throw new CtlException(String.valueOf(e.getMessage()), e);
        }
    }

    private Vertx eventLoop() {
        Vertx known = vertx;
        if (known == null) {
            known =
                    Vertx.vertx(
                            new VertxOptions()
                                    .setEventLoopPoolSize(1)
                                    // loading classes on a busy machine would count as a blocked
                                    // thread
                                    .setMaxEventLoopExecuteTime(Duration.ofMinutes(1).toNanos())
                                    .setWorkerPoolSize(1)
                                    .setInternalBlockingPoolSize(1)
                                    .setFileSystemOptions(
                                            new FileSystemOptions()
                                                    .setFileCachingEnabled(false)
                                                    .setClassPathResolvingEnabled(false)));
            vertx = known;
        }
        return known;
    }

    @Override
    public void close() {
        if (vertx != null) {
            vertx.close();
        }
    }
}

package io.kumki.dcs.etcd;

import java.util.List;
import java.util.logging.Level;
import java.util.logging.Logger;

/**
 * Silences gRPC's log. The store reports an outage once, while each channel would report it twice a
 * second.
 */
final class GrpcLogging {

    /**
     * A strong reference, because java.util.logging drops unreferenced loggers and their levels.
     */
    private static final List<Logger> QUIET =
            List.of(Logger.getLogger("io.grpc"), Logger.getLogger("io.etcd.jetcd"));

    private GrpcLogging() {}

    static void quiet() {
        QUIET.forEach(logger -> {
            if (logger.getLevel() == null) { // an explicit setting wins
                logger.setLevel(Level.SEVERE);
            }
        });
    }
}

package io.kumki.agent.config;

import io.kumki.common.sql.Sql;
import io.kumki.dcs.cluster.ClusterSettings;
import io.kumki.dcs.cluster.HbaRules;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.SortedMap;
import java.util.TreeMap;

/**
 * What the container image's conventions add to a configuration, beyond its keys.
 *
 * @param standalone one server without etcd
 * @param baseParameters server parameters that the dynamic and the local configuration override
 * @param clusterParameters controlled parameters that variables ask for
 * @param managesRoles the image wrote {@code pg_hba.conf}, so the agent can log in without a
 *     password and keep the roles' passwords as configured
 * @param restrictsClients variables limit the networks or require TLS
 * @param hbaFrame empty if local rules or variables override the cluster's rules
 * @param certificateDirectory where a self-signed certificate is created if there is none
 * @param everyStart the command that the leader runs once after each start; empty for none
 */
public record ImageSetup(
        boolean standalone,
        SortedMap<String, Sourced> baseParameters,
        SortedMap<String, Sourced> clusterParameters,
        boolean managesRoles,
        boolean restrictsClients,
        Optional<HbaFrame> hbaFrame,
        Optional<Path> certificateDirectory,
        List<String> everyStart,
        Upgrade upgrade) {

    /** The origin of the TLS that the image offers unasked. */
    public static final String OFFERED_TLS = "the image offers TLS";

    /** If the user sets any of these, the image offers none. */
    public static final List<String> OWN_TLS =
            List.of("ssl", "ssl_cert_file", "ssl_key_file", "ssl_ca_file", "hba_file");

    public ImageSetup {
        baseParameters = Collections.unmodifiableSortedMap(new TreeMap<>(baseParameters));
        clusterParameters = Collections.unmodifiableSortedMap(new TreeMap<>(clusterParameters));
        everyStart = List.copyOf(everyStart);
    }

    /** Present if the cluster's {@code pg_hba} may replace the image's under these settings. */
    public Optional<HbaFrame> hbaFrameUnder(ClusterSettings settings) {
        return hbaFrame.filter(_ -> settings.dynamicPgHba());
    }

    /**
     * The image's rules that stay around those of the cluster.
     *
     * @param replicator the replication role, which gets a rule if the cluster's don't admit it
     */
    public record HbaFrame(List<String> before, List<String> after, String replicator) {
        public List<String> around(List<String> rules) {
            List<String> all = new ArrayList<>(before);
            if (HbaRules.configured(rules).locksOutReplication(Optional.of(replicator))) {
                all.add("host replication " + Sql.identifier(replicator) + " all scram-sha-256");
            }
            all.addAll(rules);
            all.addAll(after);
            return all;
        }
    }

    /**
     * What happens to the volume before the agent starts.
     *
     * @param to the major version that the data is upgraded to; empty if it stays
     */
    public record Upgrade(OptionalInt to, Exit exit) {

        public static final Upgrade NONE = new Upgrade(OptionalInt.empty(), Exit.NEVER);

        /** When the container exits instead of starting the agent. */
        public enum Exit {
            NEVER,
            AFTER_UPGRADE,
            ALWAYS
        }
    }

    /** A value and the variable, file or limit that it comes from. */
    public record Sourced(String value, String origin) {

        /** Without the value, which may be a secret. */
        @Override
        public String toString() {
            return origin;
        }
    }
}

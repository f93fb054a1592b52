package io.kumki.agent.config.merge;

import io.kumki.agent.config.PostgresConfig;
import io.kumki.dcs.cluster.HbaRules;
import io.kumki.dcs.cluster.HbaRules.Transport;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/** Names the cluster's roles that the configured {@code pg_hba} rules don't admit. */
final class LockedOutRoles {

    private LockedOutRoles() {}

    static List<ConfigWarning> of(PostgresConfig config) {
        if (config.pgHba().isEmpty() || config.parameters().containsKey("hba_file")) {
            return List.of(); // the server may use other rules
        }
        HbaRules rules = HbaRules.configured(config.pgHba());
        String database = config.listen().database();
        Transport local = config.sockets().superuser() ? Transport.TCP_OR_SOCKET : Transport.TCP;
        List<ConfigWarning> warnings = new ArrayList<>();
        config.superuser()
                .username()
                .filter(role -> rules.locksOut(Optional.of(database), Optional.of(role), local))
                .map(role -> warning(role, database, "the agent can't check its server"))
                .ifPresent(warnings::add);
        config.replication()
                .username()
                .filter(role -> rules.locksOutReplication(Optional.of(role)))
                .map(role -> warning(role, "replication", "standbys can't connect to this member"))
                .ifPresent(warnings::add);
        config.rewind()
                .username()
                .filter(_ -> config.rejoin().usePgRewind())
                .filter(role ->
                        rules.locksOut(Optional.of(database), Optional.of(role), Transport.TCP))
                .map(role -> warning(role, database, "pg_rewind can't connect to this member"))
                .ifPresent(warnings::add);
        return warnings;
    }

    private static ConfigWarning warning(String role, String database, String consequence) {
        String rule = "host " + database + " " + role + " NETWORK scram-sha-256";
        return new ConfigWarning.Access(
                "pg_hba: no rule admits the role %s, so %s; add one such as '%s'"
                        .formatted(role, consequence, rule));
    }
}

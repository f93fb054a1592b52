package io.kumki.agent.config.merge;

import io.kumki.agent.config.PostgresConfig;
import io.kumki.config.Section;
import io.kumki.dcs.cluster.HbaRules;
import io.kumki.dcs.cluster.HbaRules.Transport;
import io.kumki.dcs.cluster.ServerRole;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/** Names the cluster's roles that the configured {@code pg_hba} rules don't admit. */
final class LockedOutRoles {

    private LockedOutRoles() {}

    /**
     * @param section from which {@code config} was made for a server in {@code serverRole}
     */
    static List<ConfigWarning> of(PostgresConfig config, ServerRole serverRole, Section section) {
        List<ConfigWarning> warnings = new ArrayList<>();
        for (String list : List.of("pg_hba", "pg_ident")) {
            if ((list.equals("pg_hba") ? config.pgHba() : config.pgIdent()).isEmpty()
                    && PostgresMerge.ROLES.stream()
                            .anyMatch(any -> !section.texts(list + "_" + any).isEmpty())) {
                warnings.add(
                        new ConfigWarning.Access(
                                "%1$s: the role %2$s has no list, so a member keeps that of its previous role. Set postgresql.%1$s or postgresql.%1$s_%2$s"
                                        .formatted(list, serverRole)));
            }
        }
        if (config.pgHba().isEmpty() || config.parameters().containsKey("hba_file")) {
            return warnings; // the server may use other rules
        }
        String key = section.has("pg_hba_" + serverRole) ? "pg_hba_" + serverRole : "pg_hba";
        HbaRules rules = HbaRules.configured(config.pgHba());
        String database = config.listen().database();
        Transport local = config.sockets().superuser() ? Transport.TCP_OR_SOCKET : Transport.TCP;
        config.superuser()
                .username()
                .filter(role -> rules.locksOut(Optional.of(database), Optional.of(role), local))
                .map(role -> warning(key, role, database, "the agent can't check its server"))
                .ifPresent(warnings::add);
        config.replication()
                .username()
                .filter(role -> rules.locksOutReplication(Optional.of(role)))
                .map(role ->
                        warning(key, role, "replication", "standbys can't connect to this member"))
                .ifPresent(warnings::add);
        config.rewind()
                .username()
                .filter(_ -> config.rejoin().usePgRewind() && !serverRole.is(ServerRole.REPLICA))
                .filter(role ->
                        rules.locksOut(Optional.of(database), Optional.of(role), Transport.TCP))
                .map(role -> warning(key, role, database, "pg_rewind can't connect to this member"))
                .ifPresent(warnings::add);
        return warnings;
    }

    private static ConfigWarning warning(
            String key, String role, String database, String consequence) {
        String rule = "host " + database + " " + role + " NETWORK scram-sha-256";
        return new ConfigWarning.Access(
                "%s: no rule admits the role %s, so %s; add one such as '%s'"
                        .formatted(key, role, consequence, rule));
    }
}

package io.kumki.agent.features.image;

import io.kumki.agent.config.ImageSetup;
import io.kumki.common.sql.Sql;
import io.kumki.dcs.cluster.ClusterSetting;
import io.kumki.dcs.cluster.IpNetwork;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Writes {@code pg_hba} from the access variables, unless the user has rules of their own.
 *
 * <p>Members' addresses aren't known in advance. So if clients are restricted, members use the
 * replication role for everything, and only that role is exempt.
 */
final class ImageAccessRules {

    private static final String HBA = "postgresql.pg_hba";
    private static final String REWIND = "postgresql.authentication.rewind";
    private static final String SOCKET = "local all all peer map=kumki";
    private static final String SCRAM = "scram-sha-256";

    /** The rules in the image's own file. */
    private static final List<String> STANDARD =
            List.of(
                    "local all all peer",
                    "host all all all " + SCRAM,
                    "host replication all all " + SCRAM);

    private final Draft draft;
    private final Parameters parameters;
    private boolean managed;
    private boolean restricted;
    private Optional<ImageSetup.HbaFrame> frame = Optional.empty();

    ImageAccessRules(Draft draft, Parameters parameters) {
        this.draft = draft;
        this.parameters = parameters;
    }

    /** Whether the rules are the image's. */
    boolean managed() {
        return managed;
    }

    /** Whether the variables admit fewer clients than the standard rules. */
    boolean restricted() {
        return restricted;
    }

    Optional<ImageSetup.HbaFrame> frame() {
        return frame;
    }

    void apply(Modes modes) {
        if (modes.standalone()) {
            protectRestApi(modes);
        }
        writeRules(modes);
    }

    /** A member without the section {@code bootstrap} must never create a cluster. */
    private void turnOnInNewCluster(ClusterSetting setting) {
        if (draft.at("bootstrap") != null) {
            draft.setDefault("bootstrap.dcs." + setting.key(), true);
        }
    }

    /** A client that may change the configuration can run commands in the container. */
    private void protectRestApi(Modes modes) {
        if (restAccessIsSet()) {
            return;
        }
        // kumkictl uses the member's published address, also inside the container
        draft.setDefault("restapi.allowlist_include_members", true);
        // With an entry, an agent that starts without etcd would refuse POST /failsafe.
        if (modes.standalone()) {
            draft.setDefault("restapi.allowlist", List.of("127.0.0.1", "::1"));
        }
    }

    private boolean restAccessIsSet() {
        return Stream.of("allowlist", "allowlist_include_members", "authentication")
                        .anyMatch(key -> draft.at("restapi." + key) != null)
                || !draft.text("restapi.verify_client").orElse("none").equals("none");
    }

    private void writeRules(Modes modes) {
        String origin =
                draft.names(
                        Variable.EXTERNAL_ACCESS_ENABLE,
                        Variable.EXTERNAL_ACCESS_METHOD,
                        Variable.ALLOW_IP_RANGE,
                        Variable.FORCE_SSL);
        managed =
                STANDARD.equals(draft.at(HBA))
                        && parameters.value("hba_file").isEmpty()
                        && parameters.value("ident_file").isEmpty();
        if (!managed) {
            if (!origin.isEmpty()) {
                draft.refuse(
                        origin,
                        "can't be combined with your own pg_hba, hba_file or ident_file; use only one of the two ways");
            }
            if (draft.isTrue(Variable.RESET_PASSWORD)) {
                draft.refuse(
                        Variable.RESET_PASSWORD,
                        "needs the image's pg_hba rules; change the password with ALTER ROLE instead");
            }
            return;
        }
        boolean tls = draft.isTrue(Variable.FORCE_SSL);
        boolean certificates = tls && draft.get(Variable.SSL_CA_FILE).isPresent();
        String type = tls ? "hostssl" : "host";
        String method =
                draft.choice(Variable.EXTERNAL_ACCESS_METHOD, List.of(SCRAM, "md5", "password"))
                        .orElse(SCRAM);
        List<String> networks = networks();
        restricted = tls || !networks.contains("all");
        List<String> rules = new ArrayList<>(List.of(SOCKET));
        rules.addAll(loopback("all", method));
        if (!modes.standalone() && (certificates || !networks.contains("all"))) {
            allow(rules, type, memberRoles(origin), "all " + method);
            protectRestApi(modes);
        }
        for (String network : networks) {
            allow(
                    rules,
                    type,
                    "all",
                    network + " " + method + (certificates ? " clientcert=verify-ca" : ""));
        }
        if (draft.at("citus") != null && (networks.isEmpty() || certificates)) {
            draft.refuse(
                    origin,
                    "Citus nodes connect to each other as ordinary clients, without certificates; restrict access with ALLOW_IP_RANGE and include their network");
        }
        draft.set(HBA, rules, origin.isEmpty() ? Draft.IMAGE : origin);
        mapLocalUser();
        turnOnInNewCluster(ClusterSetting.DYNAMIC_PG_HBA);
        if (!certificates && networks.contains("all")) {
            List<String> before = new ArrayList<>(List.of(SOCKET));
            before.addAll(loopback(ownRoles(), method));
            if (tls) {
                allow(before, "hostnossl", "all", "all reject");
            }
            frame =
                    Optional.of(
                            new ImageSetup.HbaFrame(
                                    before, loopback("all", method), Identity.replicator(draft)));
        }
    }

    /** The roles of the agent, the pooler and the chart's exporter. */
    private String ownRoles() {
        return Stream.of(
                        Identity.superuser(draft),
                        Identity.replicator(draft),
                        rewindRole(),
                        "kumki_pooler",
                        "kumki_exporter")
                .distinct()
                .map(Sql::identifier)
                .collect(Collectors.joining(","));
    }

    private String rewindRole() {
        return draft.text(REWIND + ".username").orElse(Identity.superuser(draft));
    }

    private static List<String> loopback(String roles, String method) {
        List<String> rules = new ArrayList<>();
        allow(rules, "host", roles, "127.0.0.1/32 " + method);
        allow(rules, "host", roles, "::1/128 " + method);
        return rules;
    }

    private static void allow(List<String> rules, String type, String roles, String rest) {
        rules.add(String.join(" ", type, "all", roles, rest));
        rules.add(String.join(" ", type, "replication", roles, rest));
    }

    private List<String> networks() {
        if (!draft.flag(Variable.EXTERNAL_ACCESS_ENABLE).orElse(true)) {
            draft.ignore("EXTERNAL_ACCESS_ENABLE is false", Variable.ALLOW_IP_RANGE);
            return List.of();
        }
        List<String> networks = draft.list(Variable.ALLOW_IP_RANGE);
        for (String network : networks) {
            boolean valid =
                    network.contains("/")
                            ? IpNetwork.parse(network).isPresent()
                            : List.of("all", "samenet", "samehost").contains(network);
            if (!valid) {
                draft.refuse(
                        Variable.ALLOW_IP_RANGE,
                        "must list networks such as 10.0.0.0/8 or 10.0.0.5/32, or samenet");
            }
        }
        return networks.isEmpty() ? List.of("all") : networks;
    }

    private String memberRoles(String origin) {
        Object replication = draft.at(Identity.REPLICATION);
        if (draft.at(REWIND) == null && replication != null) {
            draft.set(REWIND, replication, origin);
        }
        return Stream.of(Identity.replicator(draft), rewindRole())
                .distinct()
                .map(Sql::identifier)
                .collect(Collectors.joining(","));
    }

    /** The container's user owns the data files, so it may log in as any role. */
    private void mapLocalUser() {
        List<Object> lines = new ArrayList<>();
        if (draft.at("postgresql.pg_ident") instanceof List<?> own) {
            lines.addAll(own);
        }
        String user = Sql.identifier(System.getProperty("user.name"));
        lines.add("kumki " + user + " " + Sql.identifier(Identity.superuser(draft)));
        lines.add("kumki " + user + " all"); // a keyword since PostgreSQL 16
        lines.add("kumki /^(.*)$ \\1");
        draft.set("postgresql.pg_ident", lines, Draft.IMAGE);
        draft.setDefault("postgresql.use_unix_socket", true);
    }
}

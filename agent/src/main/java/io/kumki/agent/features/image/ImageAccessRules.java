package io.kumki.agent.features.image;

import io.kumki.common.sql.Sql;
import io.kumki.dcs.cluster.IpNetwork;
import java.util.ArrayList;
import java.util.List;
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

    void apply(Modes modes) {
        if (modes.standalone()) {
            protectRestApi(modes);
        }
        writeRules(modes);
    }

    /** A client that may change the configuration can run commands in the container. */
    private void protectRestApi(Modes modes) {
        if (Stream.of("allowlist", "allowlist_include_members", "authentication")
                        .anyMatch(key -> draft.at("restapi." + key) != null)
                || !draft.text("restapi.verify_client").orElse("none").equals("none")) {
            return;
        }
        // kumkictl uses the member's published address, also inside the container
        draft.setDefault("restapi.allowlist_include_members", true);
        // In a cluster, any entry would block the members' POST /failsafe.
        if (modes.standalone()) {
            draft.setDefault("restapi.allowlist", List.of("127.0.0.1", "::1"));
        }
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
        List<String> rules = new ArrayList<>(List.of("local all all peer map=kumki"));
        allow(rules, "host", "all", "127.0.0.1/32 " + method);
        allow(rules, "host", "all", "::1/128 " + method);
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
        String rewind = draft.text(REWIND + ".username").orElse(Identity.superuser(draft));
        return Stream.of(Identity.replicator(draft), rewind)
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

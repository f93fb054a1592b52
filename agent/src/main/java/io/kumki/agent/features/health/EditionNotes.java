package io.kumki.agent.features.health;

import io.kumki.agent.config.ImageSetup;
import io.kumki.agent.config.NodeConfig;
import io.kumki.agent.config.PostgresConfig;
import io.kumki.dcs.cluster.ChangedDefault;
import io.kumki.dcs.cluster.ClusterSettings;
import io.kumki.dcs.cluster.Edition;
import io.kumki.dcs.cluster.LenientValues;
import io.kumki.health.Finding;
import io.kumki.health.Finding.Check;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * Names the safer defaults of later editions that this member lacks. A default of the cluster's own
 * edition gets no note, because the operator has turned it off.
 *
 * @param installed the {@code cluster.yml} of the bundle that {@code kumkictl install} has used
 */
record EditionNotes(
        NodeConfig node,
        PostgresConfig postgres,
        ClusterSettings settings,
        Optional<String> installed) {

    private static final String PAGE = "docs/reference/editions.md";

    /** Blocks. */
    static List<Finding> of(
            NodeConfig node,
            PostgresConfig postgres,
            ClusterSettings settings,
            Optional<Path> configFile) {
        Optional<Path> record =
                configFile
                        .map(file -> file.resolveSibling("installed/cluster.yml"))
                        .filter(Files::exists);
        try {
            Optional<String> installed =
                    record.isPresent()
                            ? Optional.of(Files.readString(record.get()))
                            : Optional.empty();
            return new EditionNotes(node, postgres, settings, installed).findings();
        } catch (IOException e) {
            return List.of(
                    Check.settings
                            .note(
                                    "the cluster's edition wasn't checked: " + e,
                                    "Let the agent read " + record.orElseThrow() + ".")
                            .openly("the cluster's edition wasn't checked"));
        }
    }

    List<Finding> findings() {
        return Stream.of(ChangedDefault.values())
                .filter(change -> edition(change).filter(own -> own.has(change)).isEmpty())
                .filter(this::concernsThisMember)
                .flatMap(change -> lack(change).map(lack -> note(change, lack)).stream())
                .toList();
    }

    /** The clients' files follow the bundle. Empty if an earlier release has recorded none. */
    private Optional<Edition> edition(ChangedDefault change) {
        return change == ChangedDefault.LOCAL_HAPROXY
                        || change == ChangedDefault.STRINGS_FOR_LONG_WORK
                ? installed.flatMap(Edition::inBundle)
                : settings.edition();
    }

    private boolean concernsThisMember(ChangedDefault change) {
        return switch (change.maker()) {
            case INIT -> installed.isPresent();
            case IMAGE, COMPOSE, CHART -> node.image().isPresent();
        };
    }

    private record Lack(String problem, String remedy) {}

    private static Finding note(ChangedDefault change, Lack lack) {
        return Check.settings
                .note(
                        "unlike in edition " + change.since() + ", " + lack.problem(),
                        lack.remedy() + " See " + PAGE + ".")
                .withCode("older_default")
                .openly("a later edition has a safer default");
    }

    private Optional<Lack> lack(ChangedDefault change) {
        return switch (change) {
            // these are no safer than what they replace
            case SHARED_ACCESS_RULES, QUOTES_IN_STORAGE_FILE, STRINGS_WITH_LIMITS ->
                    Optional.empty();
            // a member can't tell compose from other containers, so the note on the REST API names
            // it
            case PROTECTED_COMPOSE -> Optional.empty();
            // a member can't see these, and Helm's notes name them
            case VERSION_AS_TAG, GROWING_VOLUMES, ASSIGNED_USER_IDS -> Optional.empty();
            case TUNING ->
                    when(
                            !postgres.parameters().containsKey("max_slot_wal_keep_size"),
                            "PostgreSQL isn't sized for the machine, and a slot can fill the disk",
                            "Set max_slot_wal_keep_size and the memory parameters with kumkictl edit-config -p.");
            case LOG_FILES ->
                    when(
                            !LenientValues.bool(postgres.parameters().get("logging_collector"))
                                    .orElse(false),
                            "PostgreSQL writes no log files",
                            "Set logging_collector to on, and delete old files regularly.");
            case VERIFIED_BACKUPS ->
                    when(
                            node.backup()
                                    .filter(backup -> backup.verify().interval().isEmpty())
                                    .isPresent(),
                            "no backup is verified on a schedule",
                            "Set backup.verify.interval_hours to 168 in kumki.yml.");
            case STRINGS_FOR_LONG_WORK ->
                    when(
                            edition(change).equals(Optional.of(Edition.V0_5)),
                            "the POOLER and DIRECT connection strings can end long work",
                            "Use the HAPROXY or BATCH strings. Then set haproxy_address in cluster.yml, and raise its edition to '0.6'.");
            case LOCAL_HAPROXY ->
                    when(
                            edition(change).isPresent()
                                    && !installed.orElse("").contains("\nhaproxy_address:"),
                            "HAProxy's ports 5000 and 5001 may listen on all addresses",
                            "Set haproxy_address in cluster.yml, and renew the certificates.");
            case STALL_LIMIT ->
                    when(
                            !settings.fastFailover()
                                    && settings.primaryStallTimeout().isZero()
                                    && settings.defaultStallTimeout().isZero(),
                            "a primary with a hung disk hands over only after primary_start_timeout",
                            "Run kumkictl edit-config -s default_stall_timeout=30.");
            case DYNAMIC_ACCESS_RULES ->
                    when(
                            !settings.dynamicPgHba()
                                    && node.image().flatMap(ImageSetup::hbaFrame).isPresent(),
                            "the image ignores pg_hba of the dynamic configuration",
                            "Check those rules, and run kumkictl edit-config -s dynamic_pg_hba=true.");
            case REST_FOR_MEMBERS ->
                    when(
                            !settings.restMembersOnly()
                                    && node.rest().isUnprotected()
                                    && node.citus().isEmpty(),
                            "the REST API takes changes from clients that aren't members",
                            "Run kumkictl edit-config -s rest_members_only=true. In compose, prepare --new-defaults also adds TLS, passwords, fast failover and backups.");
        };
    }

    private static Optional<Lack> when(boolean lacks, String problem, String remedy) {
        return lacks ? Optional.of(new Lack(problem, remedy)) : Optional.empty();
    }
}

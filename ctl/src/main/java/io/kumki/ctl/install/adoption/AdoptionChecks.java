package io.kumki.ctl.install.adoption;

import io.kumki.ctl.install.system.DebianServer;
import io.kumki.ctl.setup.Bundle;
import io.kumki.ctl.setup.Passwords;
import io.kumki.dcs.cluster.HbaLine;
import io.kumki.dcs.cluster.MemberName;
import io.kumki.dcs.cluster.SlotNames;
import java.util.ArrayList;
import java.util.List;

/** Finds all reasons why a server can't become a member as it is. Nothing here changes it. */
final class AdoptionChecks {

    /** Each of these settings names a file that only this machine has. */
    private static final List<String> OWN_FILES =
            List.of(
                    "ssl_ca_file",
                    "ssl_crl_file",
                    "ssl_crl_dir",
                    "ssl_dh_params_file",
                    "krb_server_keyfile");

    private final ExistingServer server;
    private final Bundle bundle;
    private final List<String> obstacles = new ArrayList<>();

    private AdoptionChecks(ExistingServer server, Bundle bundle) {
        this.server = server;
        this.bundle = bundle;
    }

    /** Each obstacle comes with its remedy. */
    static List<String> obstacles(ExistingServer server, Bundle bundle) {
        if (server.isStandby()) {
            return List.of("It is a standby. Adopt its primary, or promote it first");
        }
        AdoptionChecks checks = new AdoptionChecks(server, bundle);
        checks.settings();
        checks.roles();
        checks.rules();
        checks.objects();
        return checks.obstacles;
    }

    private void settings() {
        any(
                server.texts("mistakes"),
                "These settings are wrong, or wait for a restart: %s. Correct them, or restart the server");
        if (bundle.cluster().options().backups().isPresent()) {
            any(
                    given(List.of("archive_command", "archive_library")),
                    "%s is set, but the cluster's backups need the archiver. Remove the setting and reload, or run kumkictl init with --no-backups");
        }
        any(
                given(List.of("synchronous_standby_names")),
                "%s is set, but the agent chooses the synchronous standbys. Remove the setting and reload");
        any(
                given(OWN_FILES),
                "The other machines lack the files of %s. Remove the setting and reload, or keep it: "
                        + DebianServer.BY_HAND);
    }

    private void roles() {
        List<String> md5 = server.texts("md5Roles");
        any(
                md5,
                "These roles have md5 passwords, which the cluster's rules refuse: %s. Enter the same passwords again in psql, with SET password_encryption = 'scram-sha-256' and \\password ROLE");
        if (server.hasPassword("postgres")
                && !md5.contains("postgres")
                && !hasBundlesPassword("postgres", Passwords.Use.superuser)) {
            obstacles.add(
                    "The role postgres has a password that differs from the bundle's. Write it into secrets/passwords.yml as superuser, and run kumkictl certificates renew. If nothing uses it, run: ALTER ROLE postgres PASSWORD NULL");
        }
        // with the bundle's password, a role is from an interrupted installation
        List<String> taken = new ArrayList<>(List.of("replicator", "rewinder", "kumki_pooler"));
        taken.removeIf(role -> !server.hasRole(role));
        if (hasBundlesPassword("replicator", Passwords.Use.replication)) {
            taken.remove("replicator");
        }
        if (hasBundlesPassword("rewinder", Passwords.Use.rewind)) {
            taken.remove("rewinder");
        }
        any(
                taken,
                "The cluster needs the names of these roles: %s. Rename each with ALTER ROLE NAME RENAME TO OTHER");
    }

    private void rules() {
        List<HbaLine> rules = HbaLine.parse(server.text("accessFile"));
        List<HbaLine> all = new ArrayList<>(rules);
        all.addAll(HbaLine.parse(server.text("identFile")));
        if (all.stream().anyMatch(HbaLine::readsOtherFile)) {
            obstacles.add(
                    "pg_hba.conf or pg_ident.conf reads another file with include or @, which the other machines lack. Write its content in that place");
        }
        if (rules.stream().anyMatch(HbaLine::hasSecret)) {
            obstacles.add(
                    "pg_hba.conf has ldapbindpasswd or radiussecrets, which the dynamic configuration would show. "
                            + DebianServer.BY_HAND);
        }
        if (!server.setting("listen_addresses")
                .orElse("")
                .matches("(.*[, ])?(\\*|0\\.0\\.0\\.0)([, ].*)?")) {
            any(
                    rules.stream()
                            .filter(rule ->
                                    rule.isForOtherMachines()
                                            && rule.method().matches("trust|ident"))
                            .toList(),
                    "A member listens on all addresses, so more machines could log in without a password: %s. Remove that from pg_hba.conf");
        }
        any(
                bundle.cluster().hasIpv6() ? List.of() : server.texts("ipv6Clients"),
                "The members would listen only on IPv4, but these clients use IPv6: %s. Add their network to clients in cluster.yml");
    }

    private void objects() {
        any(
                server.texts("tablespaces"),
                "The other machines lack the directories of these tablespaces: %s. Move their objects to pg_default and drop them, or keep them: "
                        + DebianServer.BY_HAND);
        List<String> members =
                bundle.cluster().layout().machines().stream()
                        .map(machine -> SlotNames.of(new MemberName(machine.name())))
                        .toList();
        any(
                server.texts("slots").stream().filter(members::contains).toList(),
                "The members need the names of these slots: %s. Drop each with pg_drop_replication_slot");
    }

    private boolean hasBundlesPassword(String role, Passwords.Use use) {
        return server.accepts(role, bundle.passwords().of(use));
    }

    private List<String> given(List<String> names) {
        return names.stream().filter(name -> server.setting(name).isPresent()).toList();
    }

    /** The text has {@code %s} where the findings go. */
    private void any(List<?> found, String text) {
        if (!found.isEmpty()) {
            obstacles.add(
                    text.replace(
                            "%s",
                            String.join(
                                    ", ",
                                    found.stream()
                                            .map(item -> item.toString().replaceAll("\\p{C}", "?"))
                                            .toList())));
        }
    }
}

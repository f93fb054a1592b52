package io.kumki.ctl.setup;

import io.kumki.dcs.cluster.Edition;
import io.kumki.dcs.cluster.Site;
import java.util.List;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Reads and writes {@code cluster.yml}. */
public final class DescriptionFile {

    public static final String NAME = "cluster.yml";

    private static final List<String> KEYS =
            List.of(
                    "name",
                    "machines",
                    "witness",
                    "retired",
                    "members_networks",
                    "external_etcd",
                    "clients",
                    "client_names",
                    "haproxy_address",
                    "max_read_lag",
                    "database",
                    "role",
                    "backups",
                    "rest_certificates",
                    "fast_failover",
                    "edition",
                    "overrides",
                    "adopt",
                    "data_dir",
                    "wal_dir",
                    "etcd_user",
                    "etcd_namespace",
                    "company_ca",
                    "id",
                    "revision",
                    "ca_step");

    private static final String ABOUT_EDITION =
            "# The cluster's defaults. Read docs/reference/editions.md before you change them.";

    /** A comment in the file of 0.5.0, which has the same {@code edition: 2} as that of 0.6.0. */
    private static final String ONLY_BEFORE_0_6 = "# You may edit the next four.";

    private DescriptionFile() {}

    /** Throws a {@link CtlException} that names {@code file} and the mistake. */
    public static Description parse(String text, String file) {
        return YamlFields.read(text, file, KEYS, fields -> description(fields, text));
    }

    /** False for the file of an earlier release, whose edition {@link #parse} only guesses. */
    static boolean recordsEdition(String text, String file) {
        return YamlFields.read(text, file, KEYS, DescriptionFile::recordsEdition);
    }

    private static boolean recordsEdition(YamlFields fields) {
        return fields.has("edition") && !fields.word("edition").matches("[12]");
    }

    private static Edition edition(YamlFields fields, String text) {
        // without this line, a newer cluster would silently get the oldest defaults
        if (recordsEdition(fields) || (text.contains(ABOUT_EDITION) && !fields.has("edition"))) {
            return Defaults.edition("edition", fields.word("edition"));
        }
        if (!fields.has("edition") || fields.word("edition").equals("1")) {
            return Edition.V0_4;
        }
        return Edition.inBundle(text)
                .filter(named -> named != Edition.V0_4)
                .orElse(text.contains(ONLY_BEFORE_0_6) ? Edition.V0_5 : Edition.V0_6);
    }

    private static Defaults defaults(YamlFields fields, String text) {
        SortedMap<Defaults.Choice, String> overrides = new TreeMap<>();
        if (fields.has("overrides")) {
            YamlFields given = fields.mapping("overrides", Defaults.Choice.KEYS);
            Stream.of(Defaults.Choice.values())
                    .filter(choice -> given.has(choice.name()))
                    .forEach(choice -> overrides.put(choice, given.text(choice.name())));
        }
        return new Defaults(edition(fields, text), overrides);
    }

    private static Description description(YamlFields fields, String text) {
        return new Description(
                fields.text("name"),
                new Layout(
                        fields.list("machines").stream().map(DescriptionFile::machine).toList(),
                        fields.has("witness")
                                ? Optional.of(
                                        witness(
                                                fields.mapping(
                                                        "witness",
                                                        List.of(
                                                                "name", "address", "added",
                                                                "site"))))
                                : Optional.empty(),
                        fields.texts("retired").stream().map(Machine::parse).toList(),
                        fields.texts("members_networks"),
                        fields.texts("external_etcd")),
                new Clients(
                        fields.texts("clients"),
                        fields.texts("client_names"),
                        fields.text("database"),
                        fields.text("role"),
                        fields.optionalText("haproxy_address"),
                        fields.optionalText("max_read_lag")),
                new Description.Options(
                        fields.textOrFalse("backups"),
                        fields.flag("rest_certificates"),
                        fields.flag("fast_failover"),
                        defaults(fields, text),
                        fields.optionalText("adopt").map(value -> Adoption.parse("adopt", value)),
                        new DataPlaces(
                                fields.optionalText("data_dir"), fields.optionalText("wal_dir")),
                        new EtcdAccount(
                                fields.optionalText("etcd_user"),
                                fields.optionalText("etcd_namespace")),
                        fields.flag("company_ca")),
                new Revision(fields.text("id"), fields.count("revision"), fields.count("ca_step")));
    }

    private static Machine machine(@Nullable Object item) {
        YamlFields fields =
                new YamlFields(item, List.of("name", "address", "etcd", "added", "group", "site"));
        return new Machine(
                fields.text("name"),
                fields.text("address"),
                fields.flag("etcd"),
                fields.flag("added"),
                fields.has("group") ? OptionalInt.of(fields.count("group")) : OptionalInt.empty(),
                site(fields));
    }

    private static Machine witness(YamlFields fields) {
        return new Machine(
                fields.text("name"),
                fields.text("address"),
                true,
                fields.flag("added"),
                OptionalInt.empty(),
                site(fields));
    }

    private static Optional<Site> site(YamlFields fields) {
        return fields.has("site")
                ? Optional.of(SiteLayout.parse(fields.text("name"), fields.text("site")))
                : Optional.empty();
    }

    /** For the operator's directory. */
    static String text(Description cluster) {
        Defaults defaults = cluster.options().defaults();
        String overrides =
                defaults.overrides().entrySet().stream()
                        .map(one -> "\n  " + one.getKey() + ": " + Template.quoted(one.getValue()))
                        .collect(Collectors.joining());
        return text(
                cluster,
                cluster.clients().maxReadLag(),
                "\n\n%s\nedition: '%s'".formatted(ABOUT_EDITION, defaults.edition())
                        + (overrides.isEmpty() ? "" : "\noverrides:" + overrides));
    }

    /**
     * For a bundle, which a machine with an earlier release must accept. Only HAProxy needs the
     * limit of the lag.
     */
    public static String forMachine(Description cluster) {
        return text(cluster, Optional.empty(), "\n" + cluster.edition().bundleLine());
    }

    private static String text(Description cluster, Optional<String> maxReadLag, String defaults) {
        Layout layout = cluster.layout();
        return new Template(NAME)
                .with("name", cluster.name())
                .with(
                        "machines",
                        layout.machines().stream()
                                        .map(DescriptionFile::line)
                                        .collect(Collectors.joining())
                                + layout.witness().map(DescriptionFile::witnessLine).orElse(""))
                .with("retired", Template.list(layout.retired()))
                .with("members_networks", Template.list(layout.networks()))
                .with("external_etcd", Template.list(layout.externalEtcd()))
                .with("clients", Template.list(cluster.clients().networks()))
                .with("client_names", Template.list(cluster.clients().names()))
                .with(
                        "haproxy_address",
                        cluster.clients()
                                .haproxy()
                                .map(address ->
                                        "\n# The address that HAProxy listens on:\nhaproxy_address: "
                                                + host(address))
                                .orElse(""))
                .with(
                        "max_read_lag",
                        maxReadLag
                                .map(lag ->
                                        "\n# A standby that is further behind gets no new connections from HAProxy:\nmax_read_lag: "
                                                + lag)
                                .orElse(""))
                .with("database", cluster.clients().database())
                .with("role", cluster.clients().role())
                .with("backups", cluster.options().backups().orElse("false"))
                .with("rest_certificates", cluster.options().restCertificates())
                .with("fast_failover", cluster.options().fastFailover())
                .with(
                        "origin",
                        newerOptions(cluster.options()) + adoption(cluster.options()) + defaults)
                .with("id", cluster.revision().id())
                .with("revision", cluster.revision().number())
                .with("ca_step", cluster.revision().caStep())
                .text();
    }

    /** An earlier release refuses these keys, so they appear only where they are used. */
    private static String newerOptions(Description.Options options) {
        return Template.line("data_dir", options.volumes().data())
                + Template.line("wal_dir", options.volumes().wal())
                + Template.line("etcd_user", options.etcd().user())
                + Template.line("etcd_namespace", options.etcd().namespace())
                + (options.companyCa() ? "\ncompany_ca: true" : "");
    }

    private static String host(String address) {
        return MemberNetworks.isIpv6(address) ? Template.quoted(address) : address;
    }

    private static String adoption(Description.Options options) {
        return options.adoption()
                .map(adoption ->
                        "\n# The machine whose server the cluster began with, and its version then.\nadopt: '"
                                + adoption
                                + "'")
                .orElse("");
    }

    /** A release without Citus or sites refuses their keys, and so the whole bundle. */
    private static String line(Machine machine) {
        String group = machine.group().isPresent() ? ", group: " + machine.group().getAsInt() : "";
        return "  - {name: '%s', address: %s, etcd: %s, added: %s%s%s}\n"
                .formatted(
                        machine.name(),
                        host(machine.address()),
                        machine.etcd(),
                        machine.added(),
                        group,
                        siteEntry(machine));
    }

    private static String witnessLine(Machine witness) {
        return "witness: {name: '%s', address: %s, added: %s%s}\n"
                .formatted(
                        witness.name(),
                        host(witness.address()),
                        witness.added(),
                        siteEntry(witness));
    }

    private static String siteEntry(Machine machine) {
        return machine.site().map(site -> ", site: " + Template.quoted(site.value())).orElse("");
    }
}

package io.kumki.ctl.setup;

import io.kumki.ctl.console.CtlException;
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

    /** Kumki 0.7.0 and earlier refuse this key, and would misread the file without it. */
    static final int FORMAT = 3;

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
                    "pooler",
                    "format",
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

    private DescriptionFile() {}

    /** Throws a {@link CtlException} that names {@code file} and the mistake. */
    public static Description parse(String text, String file) {
        return YamlFields.readTree(
                text,
                file,
                tree -> description(new YamlFields(FormatUpgrade.upgraded(tree, text), KEYS)));
    }

    private static Defaults defaults(YamlFields fields) {
        SortedMap<Defaults.Choice, String> overrides = new TreeMap<>();
        if (fields.has("overrides")) {
            YamlFields given = fields.mapping("overrides", Defaults.Choice.KEYS);
            Stream.of(Defaults.Choice.values())
                    .filter(choice -> given.has(choice.name()))
                    .forEach(choice -> overrides.put(choice, given.text(choice.name())));
        }
        return new Defaults(overrides);
    }

    private static Description description(YamlFields fields) {
        if (fields.count("format") != FORMAT) {
            throw new CtlException(
                    "format is %d, but must be %d. A later format needs a newer Kumki"
                            .formatted(fields.count("format"), FORMAT));
        }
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
                        !fields.has("fast_failover") || fields.flag("fast_failover"),
                        Pooling.parse("pooler", fields.word("pooler")),
                        defaults(fields),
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

    /** For the operator's directory, the bundles and each machine's record. */
    public static String text(Description cluster) {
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
                        cluster.clients()
                                .maxReadLag()
                                .map(lag ->
                                        "\n# A standby that is further behind gets no new connections from HAProxy:\nmax_read_lag: "
                                                + lag)
                                .orElse(""))
                .with("database", cluster.clients().database())
                .with("role", cluster.clients().role())
                .with("backups", cluster.options().backups().orElse("false"))
                .with("rest_certificates", cluster.options().restCertificates())
                .with("fast_failover", cluster.options().fastFailover())
                .with("pooler", cluster.options().pooling())
                .with("origin", rareOptions(cluster.options()) + adoption(cluster.options()))
                .with("overrides", overrides(cluster.options().defaults()))
                .with("format", FORMAT)
                .with("id", cluster.revision().id())
                .with("revision", cluster.revision().number())
                .with("ca_step", cluster.revision().caStep())
                .text();
    }

    private static String overrides(Defaults defaults) {
        return defaults.overrides().isEmpty()
                ? ""
                : "\n# Addresses and time limits for the files in clients (docs/reference/machines.md):\noverrides:"
                        + defaults.overrides().entrySet().stream()
                                .map(one ->
                                        Template.line(
                                                "  " + one.getKey(), Optional.of(one.getValue())))
                                .collect(Collectors.joining());
    }

    /** These keys appear only where they are used. */
    private static String rareOptions(Description.Options options) {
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

package io.kumki.ctl.setup;

import io.kumki.ctl.console.CtlException;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * A cluster as {@code cluster.yml} describes it. It has no secrets, and all its values are valid.
 */
public record Description(
        String name, Layout layout, Clients clients, Options options, Revision revision) {

    /**
     * The choices that apply at a machine's first installation.
     *
     * @param backups the path of pgBackRest's repository; empty for no backups
     * @param restCertificates whether changes through the REST API need a client certificate
     * @param adoption empty if the cluster begins with an empty database
     * @param companyCa whether PostgreSQL and the poolers have certificates from the company's CA
     */
    public record Options(
            Optional<String> backups,
            boolean restCertificates,
            boolean fastFailover,
            Pooling pooling,
            Defaults defaults,
            Optional<Adoption> adoption,
            DataPlaces volumes,
            EtcdAccount etcd,
            boolean companyCa) {
        public Options {
            backups = backups.map(path -> Path.of(Syntax.PATH.check("backups", path)).toString());
            volumes.requireApartFrom(backups);
        }
    }

    public Description {
        Syntax.NAME.check("the cluster's name", name);
        if (options.adoption().isPresent()
                && layout.machines().stream().noneMatch(options.adoption().get()::isOn)) {
            throw new CtlException(
                    "adopt is %s, but must name one of the cluster's first machines: %s"
                            .formatted(options.adoption().get(), layout.machines()));
        }
        if (options.etcd().user().isPresent() && layout.externalEtcd().isEmpty()) {
            throw new CtlException(
                    "etcd_user (--etcd-user) is %s, but the machines' own etcd has no users. Leave it out, or name your etcd with --etcd"
                            .formatted(options.etcd().user().get()));
        }
        if (layout.citus() && options.adoption().isPresent()) {
            throw new CtlException(
                    "a Citus cluster can't adopt a running server. Leave out --adopt and load a dump, or see \"Make an existing cluster the coordinator\" in docs/start/citus.md");
        }
    }

    /** Whether a member or a client may use IPv6. */
    public boolean hasIpv6() {
        return Stream.of(layout.networks(), clients.networks(), clients.haproxy().stream().toList())
                .flatMap(List::stream)
                .anyMatch(MemberNetworks::isIpv6);
    }

    /** How applications name HAProxy. Many companies' CAs sign no addresses. */
    String haproxyHost() {
        return options.companyCa() && !clients.names().isEmpty()
                ? clients.names().getFirst()
                : clients.haproxyHost();
    }

    /** The files with which PostgreSQL and the poolers are verified. */
    public Credentials.Names serverFiles() {
        return options.companyCa() ? Credentials.Names.COMPANY : Credentials.Names.NODE;
    }

    /** Whether the clients' files lead to poolers. */
    public boolean hasPoolers() {
        return options.pooling() != Pooling.NONE;
    }

    /** The adoption is forgotten together with its machine. */
    public Description with(Layout changed) {
        Optional<Adoption> adoption =
                options.adoption().filter(one -> changed.machines().stream().anyMatch(one::isOn));
        return new Description(
                name, changed, clients, options(options.defaults(), adoption), revision);
    }

    Description with(Defaults defaults) {
        return new Description(
                name, layout, clients, options(defaults, options.adoption()), revision);
    }

    private Options options(Defaults defaults, Optional<Adoption> adoption) {
        return new Options(
                options.backups(),
                options.restCertificates(),
                options.fastFailover(),
                options.pooling(),
                defaults,
                adoption,
                options.volumes(),
                options.etcd(),
                options.companyCa());
    }

    public Description withClientNetworks(List<String> networks) {
        return new Description(
                name,
                layout,
                new Clients(
                        networks,
                        clients.names(),
                        clients.database(),
                        clients.role(),
                        clients.haproxy(),
                        clients.maxReadLag()),
                options,
                revision);
    }

    public Description atCaStep(int step) {
        return with(new Revision(revision.id(), revision.number(), step));
    }

    Description nextRevision() {
        return with(new Revision(revision.id(), revision.number() + 1, revision.caStep()));
    }

    private Description with(Revision other) {
        return new Description(name, layout, clients, options, other);
    }
}
